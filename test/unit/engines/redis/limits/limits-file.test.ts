import { readFile, readdir, writeFile } from 'node:fs/promises';
import { expect } from 'chai';
import fc from 'fast-check';
import { serverId } from '../../../../../sentinel/index.js';
import { createLimitsFile, formatLimits, parseLimits } from '../../../../../src/engines/redis/limits/limits-file.js';
import { nodeFileSystem } from '../../../../../src/platform/files/file-system.js';
import { listLog } from '../../../../kit/list-log.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

const SERVER = serverId('10.0.0.5:6379');
const LIMITS = { min_replicas_to_write: 3, min_replicas_max_lag: 7 };

describe('the limits file', () => {
  const at = useTempDirectory();
  let lines: string[];

  beforeEach(async () => {
    lines = [];
  });

  const open = (fs = nodeFileSystem) => createLimitsFile({ directory: at(), fs, log: listLog(lines) });

  it('survives a restart, and does not exist before the first write', async () => {
    const first = await open();
    expect(first.own.of(SERVER)).to.equal(null);
    expect(await readdir(at())).to.deep.equal([]);
    await first.own.save(SERVER, LIMITS);
    await first.settled();
    expect(await readdir(at())).to.deep.equal(['limits.json']);
    expect((await open()).own.of(SERVER)).to.deep.equal(LIMITS);
    expect(lines).to.deep.equal([]);
  });

  it("distinguishes the operator's limits from those that Quorate has set", async () => {
    const first = await open();
    await first.given.save(SERVER, LIMITS);
    expect(first.own.of(SERVER)).to.equal(null);
    const second = await open();
    expect([second.own.of(SERVER), second.given.of(SERVER)]).to.deep.equal([null, LIMITS]);
  });

  it('is written only when a value has changed', async () => {
    let writes = 0;
    const counting = {
      ...nodeFileSystem,
      writeDurably: async (file: string, text: string) => {
        writes += 1;
        await nodeFileSystem.writeDurably(file, text);
      },
    };
    const file = await open(counting);
    await file.own.save(SERVER, LIMITS);
    await file.own.save(SERVER, { ...LIMITS });
    expect(writes).to.equal(1);
    await file.own.save(SERVER, { ...LIMITS, min_replicas_max_lag: 8 });
    expect(writes).to.equal(2);
    const servers = Array.from({ length: 1000 }, (_, port) => serverId(`10.0.0.6:${port + 1}`));
    await Promise.all(servers.map((server) => file.own.save(server, LIMITS)));
    expect(writes, 'a thousand servers at once').to.equal(4);
    const { own } = await open();
    expect(servers.filter((server) => own.of(server) === null)).to.deep.equal([]);
  });

  it('reports a failed write, keeps the values in memory, and tries again', async () => {
    let isFull = true;
    const filling = {
      ...nodeFileSystem,
      writeDurably: (file: string, text: string) =>
        isFull ? Promise.reject(new Error('full')) : nodeFileSystem.writeDurably(file, text),
    };
    const file = await open(filling);
    const failure = await file.own.save(SERVER, LIMITS).catch((error: unknown) => error);
    expect(failure).to.have.property('code', 'E_STATE_WRITE');
    expect(file.own.of(SERVER)).to.deep.equal(LIMITS);
    isFull = false;
    await file.own.save(SERVER, LIMITS);
    expect((await open()).own.of(SERVER)).to.deep.equal(LIMITS);
  });

  const BAD = [
    '',
    'x',
    '{}',
    '[]',
    'null',
    '{"format":"quorate-limits","version":2,"servers":[],"given":[]}',
    '{"format":"quorate-limits","version":1,"servers":[{"server":"10.0.0.5:6379","min_replicas_to_write":-1,"min_replicas_max_lag":7}],"given":[]}',
  ];
  for (const text of BAD) {
    it(`is reported in the log and replaced if its content is "${text || 'nothing'}"`, async () => {
      await writeFile(at('limits.json'), text);
      const file = await open();
      expect(file.own.of(SERVER)).to.equal(null);
      expect(lines).to.deep.equal(['warn: cannot read the saved write limits']);
      await file.own.save(SERVER, LIMITS);
      expect((await open()).own.of(SERVER)).to.deep.equal(LIMITS);
    });
  }

  it('is human-readable', async () => {
    const file = await open();
    await file.own.save(SERVER, LIMITS);
    const text = await readFile(at('limits.json'), 'utf8');
    expect(text).to.include('"min_replicas_to_write": 3').and.to.include('"min_replicas_max_lag": 7');
  });

  it('survives a round trip', () => {
    const limit = fc.integer({ min: 0, max: 2_147_483_647 });
    const entry = fc.tuple(
      fc.nat(65_535).map((port) => serverId(`10.0.0.5:${port}`)),
      fc
        .tuple(limit, limit)
        .map(([min_replicas_to_write, min_replicas_max_lag]) => ({ min_replicas_to_write, min_replicas_max_lag })),
    );
    fc.assert(
      fc.property(fc.array(entry), fc.array(entry), (own, given) => {
        const limits = { own: new Map(own), given: new Map(given) };
        expect(parseLimits(formatLimits(limits))).to.deep.equal(limits);
      }),
    );
  });

  it('is rejected if it is truncated at any point', () => {
    const whole = formatLimits({ own: new Map([[SERVER, LIMITS]]), given: new Map() }).trimEnd();
    for (let length = 0; length < whole.length; length += 1) {
      expect(() => parseLimits(whole.slice(0, length)), String(length)).to.throw();
    }
  });
});

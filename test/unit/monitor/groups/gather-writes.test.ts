import { expect } from 'chai';
import type { Position, ServerId, ServerReport } from '../../../../sentinel/index.js';
import { gatherWrites, standingOf } from '../../../../src/monitor/groups/gather-writes.js';
import type { EngineServer } from '../../../../src/engines/contract/engine.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { S, at, reportOf } from '../../../kit/worlds/lab.js';

/** A position in a lineage that forked from h0 at 200. */
const forked = (offset: number, lineage = 'h1'): Position => at(offset, lineage, { lineage: 'h0', forkOffset: 200 });

describe('a successor compared with a witness', () => {
  for (const [what, own, other, highWaterMark, standing] of [
    ['is at the same position', at(100), at(100), null, 'covers'],
    ['is behind', at(100), at(101), null, 'behind'],
    ['has moved on to the next lineage', forked(300), at(200), null, 'covers'],
    ['has not reached the next lineage', at(150), forked(300), forked(250), 'behind'],
    ['has not reached the point where the next lineage has just started', at(150), forked(200), null, 'behind'],
    ['is missing only writes that an earlier master never replicated', forked(300), at(900), forked(250), 'covers'],
    ['is missing the same writes, but the failed master is unknown', forked(300), at(900), null, 'apart'],
    ['is that former master itself', at(900), forked(300), forked(250), 'apart'],
    ['is that former master, and the high-water mark is from before the fork', at(900), forked(300), at(200), 'apart'],
    ['is missing writes that the witness had before it forked', at(150), forked(300, 'h2'), at(400), 'apart'],
    ['has unrelated data', at(900, 'other'), at(100), at(100), 'apart'],
  ] as const) {
    it(`is "${standing}" if it ${what}`, () => {
      expect(standingOf(own, other, highWaterMark)).to.equal(standing);
    });
  }
});

const FENCED = { epoch: 2, isFenceConfirmed: () => true };

/** An offset; `silent` responds at the probe timeout, `empty` immediately but without data. */
type Other = number | 'silent' | 'empty';

/** Server 1 is the successor, at offset 100. At each probe it receives 10 bytes from the server that it follows. */
async function gather(offsets: readonly Other[], witnesses: number, isFed = true) {
  const timers = createManualTimers();
  const answer = (offset: number | null) => reportOf('replica', { position: offset === null ? null : at(offset) });
  const followed: ServerId[] = [];
  let own = 100;
  const server = {
    server: S(1),
    probe: () => Promise.resolve(answer((own += isFed && followed.length > 0 ? 10 : 0))),
    follow: (master: ServerId) => Promise.resolve({ isDone: followed.push(master) > 0, position: null }),
  } as unknown as EngineServer;
  const others = offsets.map((offset, place) => {
    const probe = (timeoutMs: number) =>
      offset === 'silent'
        ? new Promise((resolve) => void timers.after(timeoutMs, () => resolve({ kind: 'silent' })))
        : Promise.resolve(answer(offset === 'empty' ? null : offset));
    return { server: S(2 + place), probe } as unknown as EngineServer;
  });
  const work = gatherWrites({
    ...FENCED,
    server,
    others: () => others,
    witnesses,
    master: null,
    highWaterMark: null,
    timeoutMs: 100,
    timers,
  });
  const lack = await outcomeOf(work, timers);
  return { lack, followed, own, tookMs: timers.nowMs() };
}

async function outcomeOf(work: Promise<string | null>, timers: ReturnType<typeof createManualTimers>) {
  for (;;) {
    const lack = await Promise.race([work, new Promise<undefined>((resolve) => void setImmediate(resolve, undefined))]);
    if (lack !== undefined) return lack;
    timers.advance(5);
  }
}

describe('while the failed master may still run', () => {
  /** The successor stays at offset 100. The other server returns these reports, and repeats the last one. */
  function isCovered(n: number, reports: readonly Partial<ServerReport>[]): Promise<boolean> {
    const [timers, left] = [createManualTimers(), [...reports]];
    const reporting = (server: ServerId, next: () => Partial<ServerReport> | undefined) =>
      ({
        server,
        probe: () => Promise.resolve(reportOf('replica', { position: at(100), ...next() })),
        follow: () => Promise.resolve({ isDone: true, position: null }),
      }) as unknown as EngineServer;
    const other = reporting(S(n), () => (left.length > 1 ? left.shift() : left[0]));
    const servers = { server: reporting(S(6), () => ({})), others: () => [other], master: S(5), highWaterMark: null };
    const unfenced = { epoch: 2, isFenceConfirmed: () => false };
    const work = gatherWrites({ ...servers, ...unfenced, witnesses: 1, timeoutMs: 100, timers });
    return outcomeOf(work, timers).then((lack) => lack === null);
  }

  const master = { role: 'master', upstream: null } as const;
  for (const [what, n, reports, counts] of [
    ['a replica that still acknowledges', 7, [{}], false],
    ['a replica that was detached for an earlier failover', 7, [{ detachedInEpoch: 1 }], false],
    ['a replica that is detached a moment later', 7, [{}, { detachedInEpoch: 2 }], true],
    ['a position from before the detachment', 7, [{}, { detachedInEpoch: 2, position: at(101) }], false],
    ['the failed master while it is unfenced', 5, [{ ...master, isFenced: false }], false],
    ['the failed master while its fence state is unknown', 5, [master], false],
    ['the failed master once it is fenced', 5, [{ ...master, isFenced: true }], true],
  ] as const) {
    it(`${what} ${counts ? 'counts' : 'does not count'} as a witness`, async () => {
      expect(await isCovered(n, reports)).to.equal(counts);
    });
  }
});

describe('a successor on a lineage that no monitor has seen on the failed master', () => {
  const fixed = (n: number, position: Position) =>
    ({ server: S(n), probe: () => Promise.resolve(reportOf('replica', { position })) }) as unknown as EngineServer;

  // Replicas follow server 5.
  for (const [what, master, other, highWaterMark, isCovered] of [
    ['does not need writes that the previous master never replicated', 5, at(900), at(200), true],
    ['needs those writes if it does not follow the failed master', 6, at(900), at(200), false],
    ['needs those writes if the failed master was seen beyond the fork', 5, at(900), at(201), false],
    ['needs the writes of another new lineage', 5, forked(900, 'h2'), forked(250, 'h2'), false],
  ] as const) {
    it(what, async () => {
      const servers = { ...FENCED, server: fixed(1, forked(300)), others: () => [fixed(2, other)], master: S(master) };
      const lack = await gatherWrites({
        ...servers,
        witnesses: 1,
        highWaterMark,
        timeoutMs: 100,
        timers: createManualTimers(),
      });
      expect(lack === null).to.equal(isCovered);
    });
  }
});

describe('gathering writes', () => {
  it('does not wait for the failed master if a witness is not ahead', async () => {
    expect(await gather(['silent', 100], 1)).to.deep.include({ lack: null, followed: [], tookMs: 0 });
  });

  it('lets the successor follow a witness until it has all its writes', async () => {
    expect(await gather(['silent', 130], 1)).to.deep.include({ lack: null, followed: [S(3)], own: 130 });
  });

  it('takes the writes of as many witnesses as are needed', async () => {
    expect(await gather([120, 'silent', 150, 900], 2)).to.deep.include({
      lack: null,
      followed: [S(2), S(4)],
      own: 150,
    });
  });

  it('counts neither an unresponsive server nor one without data', async () => {
    const { lack } = await gather(['silent', 'empty', 90], 2);
    expect(lack).to.include(
      `${S(1)} may be missing acknowledged writes: it has caught up with 1 of 2 required witnesses`,
    );
  });

  it('times out if the writes do not arrive', async () => {
    const { lack, tookMs } = await gather([130], 1, false);
    expect([lack?.includes('may be missing'), tookMs]).to.deep.equal([true, 100]);
  });
});

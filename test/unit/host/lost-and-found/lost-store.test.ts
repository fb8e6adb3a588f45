import { readdirSync, readFileSync, writeFileSync, mkdirSync } from 'node:fs';
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { expect } from 'chai';
import {
  createLostStore,
  NoSpaceError,
  type LostStoreOptions,
} from '../../../../src/host/lost-and-found/lost-store.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { manifestOf } from './sample-manifest.js';

const NOW = Date.parse('2027-01-15T08:00:00.000Z');
const DAY = 86_400_000;

describe('the lost-and-found store', () => {
  const at = useTempDirectory();
  let directory: string;
  let now: number;
  /** How far the clock has been adjusted. */
  let setMs: number;
  let freeBytes: number;
  let log: LostStoreOptions['log'] & { readonly lines: object[] };

  beforeEach(() => {
    directory = at('lost-and-found');
    now = NOW;
    setMs = 0;
    freeBytes = Number.MAX_SAFE_INTEGER;
    const lines: object[] = [];
    const write = (fields: object): void => void lines.push(fields);
    log = { lines, info: write, warn: write };
  });

  const open = (change: Partial<LostStoreOptions> = {}) =>
    createLostStore({
      directory,
      maxBytes: 1_000_000,
      nowUnixMs: () => now,
      nowMs: () => now - setMs,
      log,
      freeBytes: async () => freeBytes,
      ...change,
    });

  /** Saves one file with this number of bytes. */
  async function save(store: ReturnType<typeof open>, bytes: number, server = '10.0.0.5:6379'): Promise<string> {
    const { id, draft } = await store.begin('telemetry', server);
    const sink = await draft.open('dump.rdb');
    await sink.write(Buffer.alloc(bytes, 'x'));
    await sink.close();
    const times = { taken_at: new Date(now).toISOString(), expires_at: new Date(now + 30 * DAY).toISOString() };
    await draft.commit(manifestOf(id, { ...times, server, files: draft.files() }));
    await draft.discard();
    return id;
  }

  it('is empty, and creates no files, before the first entry', async () => {
    expect(await open().list('telemetry')).to.deep.equal([]);
    expect(await open().drop('telemetry', '..')).to.equal(false);
    await open().sweep({ isStart: true });
    expect(() => readdirSync(directory)).to.throw('ENOENT');
  });

  it('saves files with their sizes and checksums, and lists them newest first, even after a restart', async () => {
    await save(open(), 10);
    now += 1000;
    const id = await save(open(), 20, '[fd00::5]:6379');
    expect(id).to.equal('20270115T080001000Z-fd00-5-6379');
    const [newest, ...others] = await open().list('telemetry');
    expect(newest).to.deep.include({ id, server: '[fd00::5]:6379' });
    const content = readFileSync(join(directory, 'telemetry', id, 'dump.rdb'));
    expect(newest?.files).to.deep.equal([
      { name: 'dump.rdb', bytes: 20, sha256: createHash('sha256').update(content).digest('hex') },
    ]);
    expect(others).to.have.length(1);
    expect(await open().list('other')).to.deep.equal([]);
  });

  it('hides an unfinished entry, and removes it at the next start', async () => {
    const { draft } = await open().begin('telemetry', '10.0.0.5:6379');
    await (await draft.open('dump.rdb')).write(Buffer.from('x'));
    expect(await open().list('telemetry')).to.deep.equal([]);
    await open().sweep({ isStart: false });
    expect(readdirSync(join(directory, 'telemetry'))).to.have.length(1);
    await open().sweep({ isStart: true });
    expect(readdirSync(join(directory, 'telemetry'))).to.deep.equal([]);
    await draft.discard();
  });

  it('discards a draft with its files', async () => {
    const { draft } = await open().begin('telemetry', '10.0.0.5:6379');
    await (await draft.open('dump.rdb')).write(Buffer.from('x'));
    await draft.discard();
    expect(readdirSync(join(directory, 'telemetry'))).to.deep.equal([]);
  });

  it('drops only existing entries, and never other files', async () => {
    const id = await save(open(), 10);
    for (const name of ['..', '.', '', 'telemetry', `${id}/dump.rdb`]) {
      expect(await open().drop('telemetry', name), name).to.equal(false);
    }
    expect(await open().drop('other', id)).to.equal(false);
    expect(await open().drop('telemetry', id)).to.equal(true);
    expect(await open().drop('telemetry', id)).to.equal(false);
    expect(readdirSync(join(directory, 'telemetry'))).to.deep.equal([]);
  });

  it('removes nothing early when the clock is adjusted', async () => {
    const store = open();
    await save(store, 10);
    now += 40 * DAY;
    setMs = 40 * DAY;
    await store.sweep({ isStart: false });
    expect(await store.list('telemetry')).to.have.length(1);
    now += 31 * DAY;
    await store.sweep({ isStart: false });
    expect(await store.list('telemetry')).to.have.length(0);
  });

  it('removes expired entries, and logs it', async () => {
    await save(open(), 10);
    now += 30 * DAY - 1;
    await open().sweep({ isStart: false });
    expect(await open().list('telemetry')).to.have.length(1);
    now += 1;
    await open().sweep({ isStart: false });
    expect(await open().list('telemetry')).to.deep.equal([]);
    expect(log.lines).to.have.length(1);
  });

  it('does not touch unrecognized files', async () => {
    await save(open(), 10);
    const foreign = join(directory, 'telemetry', 'notes');
    mkdirSync(foreign);
    writeFileSync(join(foreign, 'manifest.json'), '{"format": 2}');
    writeFileSync(join(directory, 'telemetry', 'readme'), 'mine');
    expect(await open().list('telemetry')).to.have.length(1);
    await open().sweep({ isStart: true });
    expect(readdirSync(join(directory, 'telemetry'))).to.include.members(['notes', 'readme']);
  });

  it('refuses an entry that is larger than max_bytes, or leaves too little space for the monitor itself', async () => {
    expect(await open({ maxBytes: 20_000_000 }).ensureSpace(20_000_000)).to.equal(null);
    expect(await open({ maxBytes: 20_000_000 }).ensureSpace(20_000_001)).to.contain('max_bytes allows 20 MB');
    freeBytes = 32 * 1024 * 1024 + 100;
    expect(await open().ensureSpace(100)).to.equal(null);
    expect(await open().ensureSpace(101)).to.contain(`are free in ${directory}`);
  });

  it('frees space by evicting copies that are not known to contain diverged writes, and logs it', async () => {
    const id = await save(open({ maxBytes: 20_000_000 }), 15_000_000);
    expect(await open({ maxBytes: 20_000_000 }).ensureSpace(10_000_000)).to.equal(null);
    expect(await open().list('telemetry')).to.deep.equal([]);
    expect(log.lines).to.deep.equal([{ group: 'telemetry', id, server: '10.0.0.5:6379' }]);
  });

  it('aborts a copy when the disk fills up', async () => {
    const { draft } = await open({ maxBytes: 100_000_000 }).begin('telemetry', '10.0.0.5:6379');
    const sink = await draft.open('dump.rdb');
    const chunk = Buffer.alloc(4 * 1024 * 1024);
    await sink.write(chunk);
    freeBytes = 0;
    let failure: unknown;
    for (let n = 0; n < 3 && failure === undefined; n++)
      failure = await sink.write(chunk).catch((error: unknown) => error);
    expect(failure).to.be.instanceOf(NoSpaceError);
    expect(draft.bytes()).to.be.at.most(12 * 1024 * 1024);
    await draft.discard();
  });
});

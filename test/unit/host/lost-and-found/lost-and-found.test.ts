import { readdirSync } from 'node:fs';
import { expect } from 'chai';
import type { EngineServer, FenceResult } from '../../../../src/engines/contract/engine.js';
import type { CopyRequest, CopyResult } from '../../../../src/engines/contract/diverged-writes.js';
import { createLostStore } from '../../../../src/host/lost-and-found/lost-store.js';
import { LostAndFound } from '../../../../src/host/lost-and-found/lost-and-found.js';
import type { Timers } from '../../../../src/platform/timers.js';
import { M, S, at, reportOf } from '../../../kit/worlds/lab.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const NOW = Date.parse('2027-01-15T08:00:00.000Z');
const FENCED: FenceResult = { isDone: true, position: null, warning: null };
const REFERENCE = at(2000, 'h1', { lineage: 'h0', forkOffset: 1000 });
const SILENT: EngineServer['probe'] = async () => ({ kind: 'silent' });
const LINKED = { isLinked: true, downMs: 0, isSyncing: false };
const COPIED: CopyResult = {
  kind: 'copied',
  found: { position: at(1017), fork: { lineage: 'h0', offset: 1000, bytes: 17 }, writes: 1, remarks: [] },
};

describe('saving the diverged writes of a server', () => {
  const path = useTempDirectory();
  let now: number;
  let freeBytes: number;
  let lostAndFound: LostAndFound;
  /** The monitor on the host of the new master. */
  let elsewhere: LostAndFound;
  /** Time advances as soon as the code waits. */
  const timers: Timers = {
    nowMs: () => now,
    after: (ms, run) => {
      now += ms;
      queueMicrotask(run);
      return () => undefined;
    },
  };

  beforeEach(() => {
    now = NOW;
    freeBytes = Number.MAX_SAFE_INTEGER;
    const log = { info: () => undefined, warn: () => undefined };
    const nowUnixMs = () => now;
    const space = { maxBytes: 10 ** 9, freeBytes: async () => freeBytes };
    const store = createLostStore({ directory: path(), nowUnixMs, nowMs: () => now, log, ...space });
    const options = { store, group: 'telemetry', retentionMs: 3_600_000, timers, nowUnixMs, log };
    lostAndFound = new LostAndFound({ ...options, monitor: M(5) });
    elsewhere = new LostAndFound({ ...options, monitor: M(6) });
  });

  const save = (
    copy: Copy,
    { fenced = FENCED, isBlocked = false, by = lostAndFound, probe = SILENT }: Surroundings = {},
  ) =>
    by.save({
      server: { ...plainServer(fenced), copyDivergedWrites: copy, probe },
      master: S(6),
      reference: REFERENCE,
      isBlocked,
      fenceTimeoutMs: 100,
      onProgress: () => undefined,
    });

  async function writeDump(order: CopyRequest, bytes = 4): Promise<CopyResult> {
    const sink = await order.open('dump.rdb');
    for (let left = bytes; left > 0; left -= 1024 * 1024) await sink.write(Buffer.alloc(Math.min(left, 1024 * 1024)));
    await sink.close();
    return COPIED;
  }

  it('reports what was saved, and where', async () => {
    lostAndFound.note(S(5), at(1005));
    now += 3000;
    lostAndFound.note(S(5), at(1017));
    const result = await save(writeDump);
    const [entry] = await lostAndFound.list();
    expect(result).to.deep.equal({
      isDone: true,
      position: at(1017),
      text: `17 bytes (1 writes) that the master does not have, saved as ${entry?.id}`,
    });
    expect(entry).to.deep.include({ saved_by: M(5), server: S(5), fork: { lineage: 'h0', offset: 1000 } });
    expect(entry?.lost).to.deep.equal({ bytes: 17, writes: 1, seconds: 3 });
    expect(entry?.expires_at).to.equal('2027-01-15T09:00:03.000Z');
    expect(entry?.master).to.deep.equal({
      server: S(6),
      position: { lineage: 'h1', offset: 2000, parent: { lineage: 'h0', fork_offset: 1000 } },
    });
  });

  it('also reports the writes that it saw before the process restarted', async () => {
    lostAndFound.note(S(5), at(1009));
    const found = { position: at(0, 'fresh'), fork: null, writes: null, remarks: [] };
    await save(async (order) => ({ ...(await writeDump(order)), kind: 'copied', found }));
    expect((await lostAndFound.list())[0]?.lost).to.deep.equal({ bytes: 9, writes: null, seconds: 0 });
  });

  it('leaves no files if there is nothing to save, or after a failure', async () => {
    const nothing = await save(async (order) => {
      await writeDump(order);
      return { kind: 'nothing', why: 'only pings', position: null };
    });
    expect(nothing).to.deep.equal({ isDone: true, position: null });
    const failed = await save(async () => ({ kind: 'failed', reason: 'the server is busy' }));
    expect(failed).to.deep.equal({ isDone: false, reason: 'the server is busy' });
    const broken = await save(async (order) => {
      await (await order.open('dump.rdb')).write(Buffer.from('x'));
      throw new Error('EIO: the disk is broken');
    });
    expect(broken).to.deep.equal({ isDone: false, reason: 'EIO: the disk is broken' });
    expect(readdirSync(path('telemetry'))).to.deep.equal([]);
  });

  it('copies nothing from a server that may still accept writes', async () => {
    const refused = { isDone: false, reason: 'it answers nothing', server: 'silent' } as const;
    const result = await save(() => Promise.reject(new Error('it was copied')), { fenced: refused });
    expect(result).to.deep.equal({ isDone: false, reason: 'cannot fence the server: it answers nothing' });
  });

  it('copies from a server that denies the fence command, provided that its port is blocked', async () => {
    const fenced = { isDone: false, reason: 'it answers NOPERM', server: 'answers' } as const;
    const result = await save(writeDump, { fenced, isBlocked: true });
    expect([result.isDone, (await lostAndFound.list()).length]).to.deep.equal([true, 1]);
  });

  it('needs no free space if there is nothing to save', async () => {
    freeBytes = 0;
    const result = await save(async () => ({ kind: 'nothing', why: 'it holds no keys', position: null }));
    expect(result).to.deep.equal({ isDone: true, position: null });
    expect(await save(writeDump))
      .to.have.property('reason')
      .that.contains('are free in');
  });

  it('retries after running out of space only once more space is available', async () => {
    let copies = 0;
    const copy = (order: CopyRequest): Promise<CopyResult> => {
      copies += 1;
      return writeDump(order, 20 * 1024 * 1024);
    };
    freeBytes = 33 * 1024 * 1024;
    expect(await save(async (order) => copy({ ...order, open: emptying(order) }))).to.have.property('isDone', false);
    freeBytes = 33 * 1024 * 1024;
    expect(await save(copy))
      .to.have.property('reason')
      .that.contains('are free in');
    expect(copies).to.equal(1);
    freeBytes = 100 * 1024 * 1024;
    expect(await save(copy)).to.have.property('isDone', true);
    expect(copies).to.equal(2);
  });

  it('copies one server at a time', async () => {
    const running: number[] = [];
    let count = 0;
    const copy = async (order: CopyRequest): Promise<CopyResult> => {
      count += 1;
      running.push(count);
      await writeDump(order, 1024 * 1024);
      count -= 1;
      return COPIED;
    };
    await Promise.all([save(copy), save(copy).then(() => (now += 1000))]);
    expect(running).to.deep.equal([1, 1]);
  });

  it('stops in the middle of a copy when the monitor stops', async () => {
    const result = await save(async (order) => {
      lostAndFound.close();
      return writeDump(order);
    });
    expect(result).to.deep.equal({ isDone: false, reason: 'the monitor is stopping' });
  });

  it('removes expired entries while the servers are probed', async () => {
    await save(writeDump);
    now += 3_600_000;
    lostAndFound.note(S(5), at(1));
    expect(await lostAndFound.list()).to.deep.equal([]);
  });

  it('returns immediately for an engine that has no diverged writes to save', async () => {
    const server = plainServer(FENCED);
    const order = { master: S(6), reference: null, isBlocked: false, fenceTimeoutMs: 100, onProgress: () => undefined };
    expect(await lostAndFound.save({ server, ...order })).to.deep.equal({ isDone: true, position: null });
  });

  describe('by a monitor on another host', () => {
    /** The server has no stream of lost commands. `isUnderway` is true if another monitor is making a full copy. */
    const large =
      (isUnderway: () => boolean): Copy =>
      async (order) =>
        order.mayCopyAll ? writeDump(order) : { kind: 'large', isUnderway: isUnderway() };

    it('copies the lost part immediately', async () => {
      expect(await save(writeDump, { by: elsewhere })).to.have.property('isDone', true);
      expect(now).to.equal(NOW);
    });

    it('leaves a full copy to the local monitor, and makes it itself after ten seconds', async () => {
      const copy = large(() => false);
      await save(copy, { by: elsewhere });
      expect(now - NOW).to.be.within(10_000, 12_000);
      expect(await lostAndFound.list()).to.have.length(1);
    });

    it('waits as long as another monitor copies the data', async () => {
      const copy = large(() => now < NOW + 60_000);
      await save(copy, { by: elsewhere });
      expect(now - NOW).to.be.within(60_000, 62_000);
    });

    it('saves nothing if the local monitor has already done it', async () => {
      const copy: Copy = async (order) => {
        if (now > NOW + 5000) throw new Error('it was torn off its master');
        return large(() => true)(order);
      };
      const follower = reportOf('replica', { position: REFERENCE, upstream: { ...LINKED, master: S(6) } });
      const probe = async () => (now < NOW + 5000 ? reportOf('master') : follower);
      const result = await save(copy, { by: elsewhere, probe });
      expect(result).to.deep.equal({ isDone: true, position: REFERENCE });
      expect(await lostAndFound.list()).to.deep.equal([]);
    });
  });

  /** Another program fills the disk as soon as the copy has begun. */
  function emptying(order: CopyRequest): CopyRequest['open'] {
    return async (name) => {
      const sink = await order.open(name);
      await sink.write(Buffer.alloc(10));
      freeBytes = 0;
      return sink;
    };
  }
});

interface Surroundings {
  readonly fenced?: FenceResult;
  readonly isBlocked?: boolean;
  readonly by?: LostAndFound;
  readonly probe?: EngineServer['probe'];
}

type Copy = (order: CopyRequest) => Promise<CopyResult>;

function plainServer(fenced: FenceResult): EngineServer {
  const done = async () => ({ isDone: true, position: null }) as const;
  return {
    server: S(5),
    probe: SILENT,
    ping: async () => ({ kind: 'silent' }),
    promote: done,
    fence: async () => fenced,
    dismiss: done,
    unfence: done,
    follow: done,
    hold: done,
    resume: done,
    onConnectionLost: () => undefined,
    close: async () => undefined,
  };
}

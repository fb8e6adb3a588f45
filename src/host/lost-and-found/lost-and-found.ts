import { hostOf, type ActionResult, type MonitorId, type Position, type ServerId } from '../../../sentinel/index.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import { pause, type Timers } from '../../platform/timers.js';
import { Growth } from './growth.js';
import { saveDivergedWrites, type Extent, type KeepMeans, type KeepRequest, type Kept } from './diverged-writes.js';
import { NoRoom, type LostStore } from './lost-store.js';
import type { Manifest } from './manifest.js';

export interface LostAndFoundOptions {
  readonly store: LostStore;
  readonly group: string;
  readonly monitor: MonitorId;
  /** For how long a history is kept, in ms. */
  readonly keepMs: number;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** Most orders that may wait. More than one for each server is a defect. */
const MAX_WAITING = 64;
/** Interval at which expired histories are removed, in ms. */
const SWEEP_MS = 3_600_000;
/**
 * How long to wait for the monitor on the server's own host before all data are copied to this host, in ms. After a
 * network failure or a boot that monitor comes a little later than the server.
 */
const PATIENCE_MS = 10_000;
/** Interval at which this is checked, in ms. */
const LOOK_MS = 1000;
/** After a copy has failed for lack of room, the next one starts only with this much more room, in bytes. */
const MORE_BYTES = 8 * 1024 * 1024;

/** Saves the diverged writes of a group, one copy at a time: two would count the same free space twice. */
export class LostAndFound {
  readonly #options: LostAndFoundOptions;
  readonly #means: KeepMeans;
  /** Room that was not enough for a server, in bytes. */
  readonly #needed = new Map<ServerId, number>();
  readonly #inTurn = createMutex();
  #waiting = 0;
  #sweptAtMs;
  #isClosed = false;

  constructor(options: LostAndFoundOptions) {
    this.#options = options;
    this.#sweptAtMs = options.nowUnixMs();
    const growth = new Growth(options.nowUnixMs);
    this.#means = { ...options, growth, watchWrite: (written) => this.#watchWrite(written) };
  }

  /** Has no timeout. Saves one server after the other. Never rejects. */
  async keep(request: KeepRequest): Promise<ActionResult> {
    const isOwn = hostOf(request.server.server) === hostOf(this.#options.monitor);
    let mayCopyAll = isOwn;
    for (let waitedMs = 0; ; waitedMs += LOOK_MS) {
      const result = await this.#keepInTurn(() => this.#keep(request, { isOwn, mayCopyAll }));
      if (!('isUnderway' in result)) return result;
      mayCopyAll = waitedMs >= PATIENCE_MS && !result.isUnderway;
      await pause(this.#options.timers, LOOK_MS);
      if (this.#isClosed) return { isDone: false, reason: STOPPING };
      const seen = await request.server.probe(request.fenceTimeoutMs);
      // The monitor there has saved the data and let the server follow. Another action would only interrupt the
      // replication.
      if (seen.kind === 'answered' && seen.upstream?.master === request.master) {
        return { isDone: true, position: seen.position };
      }
    }
  }

  /** Records the position of a server after a probe. */
  note(server: ServerId, position: Position): void {
    this.#means.growth.note(server, position);
    if (this.#options.nowUnixMs() - this.#sweptAtMs >= SWEEP_MS) void this.#sweep();
  }

  async list(): Promise<readonly Manifest[]> {
    await this.#sweep();
    return this.#options.store.list(this.#options.group);
  }

  drop(id: string): Promise<boolean> {
    return this.#options.store.drop(this.#options.group, id);
  }

  /** Ends a running copy soon, unfinished. */
  close(): void {
    this.#isClosed = true;
  }

  async #keepInTurn(keep: () => Promise<Kept>): Promise<Kept> {
    if (this.#waiting >= MAX_WAITING) return { isDone: false, reason: 'too many histories wait to be kept' };
    this.#waiting += 1;
    try {
      return await this.#inTurn(keep);
    } catch (error) {
      return { isDone: false, reason: errorMessage(error) };
    } finally {
      this.#waiting -= 1;
    }
  }

  async #keep(request: KeepRequest, extent: Extent): Promise<Kept> {
    const { server, isBlocked, fenceTimeoutMs } = request;
    const { store, group } = this.#options;
    if (server.copyDivergedWrites === undefined) return { isDone: true, position: null };
    const fenced = await server.fence({ timeoutMs: fenceTimeoutMs });
    if (!fenced.isDone && !isBlocked)
      return { isDone: false, reason: `it cannot be made to refuse writes: ${fenced.reason}` };
    await this.#sweep();
    const known = await store.makeRoom(this.#needed.get(server.server) ?? 0);
    if (known !== null) return { isDone: false, reason: known };
    const { id, draft } = await store.begin(group, server.server);
    try {
      const kept = await saveDivergedWrites(this.#means, request, {
        id,
        draft,
        extent,
        fencedAt: fenced.isDone ? fenced.position : null,
      });
      this.#needed.delete(server.server);
      return kept;
    } catch (error) {
      if (isLackOfRoom(error)) this.#needed.set(server.server, draft.bytes() + MORE_BYTES);
      throw error;
    } finally {
      await draft.discard();
    }
  }

  /** Removes expired histories. A failure is logged, and an hour later there is another attempt. */
  async #sweep(): Promise<void> {
    const { store, log, nowUnixMs } = this.#options;
    this.#sweptAtMs = nowUnixMs();
    await store
      .sweep({ isStart: false })
      .catch((err: unknown) => log.warn({ err }, 'expired histories cannot be removed'));
  }

  async #watchWrite(written: Promise<void>): Promise<void> {
    await written;
    if (this.#isClosed) throw new Error(STOPPING);
  }
}

const STOPPING = 'the monitor is stopping';

function isLackOfRoom(error: unknown): boolean {
  return error instanceof NoRoom || errorCode(error) === 'ENOSPC';
}

// Saves the diverged writes of a group's former masters before they rejoin.

import { hostOf, type ActionResult, type MonitorId, type Position, type ServerId } from '../../../sentinel/index.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import { pause, type Timers } from '../../platform/timers.js';
import { Growth } from './growth.js';
import {
  saveDivergedWrites,
  type CopyScope,
  type SaveContext,
  type SaveRequest,
  type SaveResult,
} from './diverged-writes.js';
import { NoSpaceError, type LostStore } from './lost-store.js';
import type { Manifest } from './manifest.js';

export interface LostAndFoundOptions {
  readonly store: LostStore;
  readonly group: string;
  readonly monitor: MonitorId;
  readonly retentionMs: number;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

/** More than one waiting request per server indicates a bug. */
const MAX_WAITING = 64;
/** Interval at which expired entries are removed. */
const SWEEP_MS = 3_600_000;
/**
 * How long a remote monitor leaves a full copy to the local monitor, which returns slightly later than its server after
 * a partition or reboot.
 */
const LOCAL_MONITOR_WAIT_MS = 10_000;
const POLL_MS = 1000;
/** A copy that ran out of space is retried only when this much more is available. */
const MORE_BYTES = 8 * 1024 * 1024;

/** Runs one copy at a time, because concurrent copies would count the same free space twice. */
export class LostAndFound {
  readonly #options: LostAndFoundOptions;
  readonly #context: SaveContext;
  /** Bytes required before a server's copy is retried. */
  readonly #needed = new Map<ServerId, number>();
  readonly #mutex = createMutex();
  #waiting = 0;
  #sweptAtMs;
  #isClosed = false;

  constructor(options: LostAndFoundOptions) {
    this.#options = options;
    this.#sweptAtMs = options.nowUnixMs();
    const growth = new Growth(options.nowUnixMs);
    this.#context = { ...options, growth, checkWrite: (written) => this.#checkWrite(written) };
  }

  /** Has no timeout, and never rejects. */
  async save(request: SaveRequest): Promise<ActionResult> {
    const isLocal = hostOf(request.server.server) === hostOf(this.#options.monitor);
    let mayCopyAll = isLocal;
    for (let waitedMs = 0; ; waitedMs += POLL_MS) {
      const result = await this.#enqueue(() => this.#save(request, { isLocal, mayCopyAll }));
      if (!('isUnderway' in result)) return result;
      mayCopyAll = waitedMs >= LOCAL_MONITOR_WAIT_MS && !result.isUnderway;
      await pause(this.#options.timers, POLL_MS);
      if (this.#isClosed) return { isDone: false, reason: STOPPING };
      const seen = await request.server.probe(request.fenceTimeoutMs);
      // The local monitor has saved the data and demoted the server. Further action would only interrupt replication.
      if (seen.kind === 'answered' && seen.upstream?.master === request.master) {
        return { isDone: true, position: seen.position };
      }
    }
  }

  /** Records the position of a server after a probe. */
  note(server: ServerId, position: Position): void {
    this.#context.growth.note(server, position);
    if (this.#options.nowUnixMs() - this.#sweptAtMs >= SWEEP_MS) void this.#sweep();
  }

  async list(): Promise<readonly Manifest[]> {
    await this.#sweep();
    return this.#options.store.list(this.#options.group);
  }

  drop(id: string): Promise<boolean> {
    return this.#options.store.drop(this.#options.group, id);
  }

  /** Aborts a running copy at its next write. */
  close(): void {
    this.#isClosed = true;
  }

  async #enqueue(save: () => Promise<SaveResult>): Promise<SaveResult> {
    if (this.#waiting >= MAX_WAITING) return { isDone: false, reason: 'too many saves are queued' };
    this.#waiting += 1;
    try {
      return await this.#mutex(save);
    } catch (error) {
      return { isDone: false, reason: errorMessage(error) };
    } finally {
      this.#waiting -= 1;
    }
  }

  async #save(request: SaveRequest, scope: CopyScope): Promise<SaveResult> {
    const { server, isBlocked, fenceTimeoutMs } = request;
    const { store, group } = this.#options;
    if (server.copyDivergedWrites === undefined) return { isDone: true, position: null };
    const fenced = await server.fence({ timeoutMs: fenceTimeoutMs });
    if (!fenced.isDone && !isBlocked) return { isDone: false, reason: `cannot fence the server: ${fenced.reason}` };
    await this.#sweep();
    // The first attempt needs no space if it finds nothing to save.
    const needed = this.#needed.get(server.server);
    const known = needed === undefined ? null : await store.ensureSpace(needed);
    if (known !== null) return { isDone: false, reason: known };
    const { id, draft } = await store.begin(group, server.server);
    try {
      const saved = await saveDivergedWrites(this.#context, request, {
        id,
        draft,
        scope,
        fencedAt: fenced.isDone ? fenced.position : null,
      });
      this.#needed.delete(server.server);
      return saved;
    } catch (error) {
      if (isOutOfSpace(error)) this.#needed.set(server.server, draft.bytes() + MORE_BYTES);
      throw error;
    } finally {
      await draft.discard();
    }
  }

  /** Removes expired entries. A failure is logged, and retried at the next sweep. */
  async #sweep(): Promise<void> {
    const { store, log, nowUnixMs } = this.#options;
    this.#sweptAtMs = nowUnixMs();
    await store
      .sweep({ isStart: false })
      .catch((err: unknown) => log.warn({ err }, 'cannot remove expired lost-and-found entries'));
  }

  async #checkWrite(written: Promise<void>): Promise<void> {
    await written;
    if (this.#isClosed) throw new Error(STOPPING);
  }
}

const STOPPING = 'the monitor is stopping';

function isOutOfSpace(error: unknown): boolean {
  return error instanceof NoSpaceError || errorCode(error) === 'ENOSPC';
}

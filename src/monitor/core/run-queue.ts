// Runs the steps of all groups in short time slices, most urgent first. Timers and sockets are served between the
// slices, so the heartbeats that renew the leases never wait for a backlog.

import { PRIORITIES, type Load, type Priority } from '../../../sentinel/index.js';
import type { Timers } from '../../platform/timers.js';

export interface Task {
  run(): void;
}

export interface RunQueueOptions {
  readonly timers: Pick<Timers, 'nowMs'>;
  /** Runs the callback once the event loop has served its timers and sockets. */
  readonly defer: (run: () => void) => void;
  /** Called before tasks that have waited are run. */
  readonly onWaits: (waits: Waits) => void;
}

export type Waits = Omit<Load, 'lateMs'>;

/** A long backlog is worked off in longer slices, because each slice ends with messages to the peers and a flush. */
const SLICE_MS = { min: 4, max: 16, perBacklogMs: 0.05 };
/** A preempted process gets little done in a slice. One may last as long as the other work before it, up to this. */
const MAX_SHARED_SLICE_MS = 150;
/** How long a wait is remembered. */
const MEMORY_MS = 1000;
const ROUTINE = PRIORITIES.indexOf('routine');

export class RunQueue {
  readonly #options: RunQueueOptions;
  /** For each priority, its tasks and since when they have waited, oldest first. */
  readonly #queues = PRIORITIES.map(() => new Map<Task, number>());
  /** For each priority, its longest recent wait. */
  readonly #longest = PRIORITIES.map(() => ({ ms: 0, atMs: 0 }));
  /** Null between slices. */
  #sliceEndMs: number | null = null;
  /** When the last slice ended; null if it left no task waiting. */
  #yieldedAtMs: number | null = null;

  constructor(options: RunQueueOptions) {
    this.#options = options;
  }

  /** Runs the task at once unless the slice is used up or others wait. */
  submit(task: Task, priority: () => Priority): void {
    const nowMs = this.#options.timers.nowMs();
    if (nowMs < this.#openSlice(nowMs) && this.#isEmpty()) task.run();
    else this.enqueue(task, priority());
  }

  /** Runs the task once the sockets have been read. A task that waits already can only move up. */
  enqueue(task: Task, priority: Priority): void {
    const nowMs = this.#options.timers.nowMs();
    this.#openSlice(nowMs);
    const index = PRIORITIES.indexOf(priority);
    const present = this.#queues.findIndex((queue) => queue.has(task));
    if (present !== -1 && present <= index) return;
    this.#queues[present]?.delete(task);
    this.#queues[index]?.set(task, nowMs);
  }

  remove(task: Task): void {
    for (const queue of this.#queues) queue.delete(task);
  }

  waits(): Waits {
    const nowMs = this.#options.timers.nowMs();
    const all = this.#longest.map((longest, index) => {
      const [sinceMs = nowMs] = this.#queues[index]?.values() ?? [];
      if (nowMs - sinceMs >= longest.ms || nowMs - longest.atMs > MEMORY_MS)
        Object.assign(longest, { ms: nowMs - sinceMs, atMs: nowMs });
      return Math.round(longest.ms);
    });
    return { backlogMs: Math.max(...all.slice(0, ROUTINE)), postponedMs: all[ROUTINE] ?? 0 };
  }

  #openSlice(nowMs: number, lengthMs = SLICE_MS.min): number {
    if (this.#sliceEndMs === null) this.#options.defer(() => this.#runSlice());
    return (this.#sliceEndMs ??= nowMs + lengthMs);
  }

  #runSlice(): void {
    const { timers, onWaits } = this.#options;
    const nowMs = timers.nowMs();
    const yieldedMs = nowMs - (this.#yieldedAtMs ?? nowMs);
    [this.#sliceEndMs, this.#yieldedAtMs] = [null, null];
    if (this.#isEmpty()) return;
    const waits = this.waits();
    const maxMs = Math.max(SLICE_MS.max, Math.min(MAX_SHARED_SLICE_MS, yieldedMs));
    const lengthMs = Math.min(maxMs, Math.max(SLICE_MS.min, SLICE_MS.perBacklogMs * waits.backlogMs));
    const endMs = this.#openSlice(nowMs, lengthMs);
    onWaits(waits);
    while (this.#runFirst(this.#queues) && timers.nowMs() < endMs);
    // Routine probes find the next failure, so they never stop altogether.
    this.#runFirst(this.#queues.slice(ROUTINE));
    if (!this.#isEmpty()) this.#yieldedAtMs = timers.nowMs();
  }

  #isEmpty(): boolean {
    return this.#queues.every(({ size }) => size === 0);
  }

  #runFirst(queues: readonly Map<Task, number>[]): boolean {
    const queue = queues.find(({ size }) => size > 0);
    const [task] = queue?.keys() ?? [];
    if (task === undefined) return false;
    queue?.delete(task);
    task.run();
    return true;
  }
}

import type { Cancel, Timers } from '../../platform/timers.js';
import { Budgets } from './budgets.js';

/** Handles some requests of a client. Returns soon after `isOver` is true; returns true when there is more to do. */
export type Work = (shouldYield: () => boolean) => boolean;

/** Decides which client is served when. The same thread renews the master's lease and must never be late for that. */
export interface Scheduler {
  /**
   * Runs the work at once if there is time for this sender, else when its turn comes; repeats it until nothing is left.
   */
  schedule(sender: string, work: Work): void;
  /** Drops all waiting work. */
  close(): void;
}

export interface SchedulerOptions {
  readonly timers: Timers;
  /** Processor time of this process, in ms: what a sender uses up. */
  readonly processorMs: () => number;
  /** Called about once a second while a sender asks for more than its share. */
  readonly onThrottled: (sender: string) => void;
  /** A sender that has used less than this lately is modest. In ms of processor time; 0.25 by default. */
  readonly priorityMs?: number;
}

/**
 * Two budgets in ms of processor time: `most` at once, then `perMs` in each ms. Modest senders share one, all others
 * the second. So a flood cannot use up the time of modest senders.
 */
const SHARES = { priority: { max: 1, perMs: 0.3 }, bulk: { max: 1, perMs: 0.1 } };
/** A sender that uses no more than this is modest. */
const PRIORITY_THRESHOLD = { max: 0.25, perMs: 0.1 };
/** Interval between two rounds of serving the waiting senders. */
const ROUND_MS = 1;
/** Time for one client in the turn of its sender. */
const SLICE_MS = 0.25;
const REPORT_AFTER_MS = 1000;

/** The waiting work of one sender. */
interface Queue {
  readonly jobs: Work[];
  sinceMs: number;
}

/** Senders that share a budget, in the order in which they are served. */
interface Tier {
  readonly budget: Budgets;
  readonly queues: Map<string, Queue>;
}

export class FairScheduler implements Scheduler {
  readonly #options: SchedulerOptions;
  readonly #usage: Budgets;
  readonly #priority: Tier;
  readonly #bulk: Tier;
  #cancelRound: Cancel | null = null;

  constructor(options: SchedulerOptions) {
    this.#options = options;
    const nowMs = (): number => options.timers.nowMs();
    this.#usage = new Budgets({ ...PRIORITY_THRESHOLD, max: options.priorityMs ?? PRIORITY_THRESHOLD.max, nowMs });
    this.#priority = { budget: new Budgets({ ...SHARES.priority, nowMs }), queues: new Map() };
    this.#bulk = { budget: new Budgets({ ...SHARES.bulk, nowMs }), queues: new Map() };
  }

  schedule(sender: string, work: Work): void {
    const queue = this.#priority.queues.get(sender) ?? this.#bulk.queues.get(sender);
    if (queue !== undefined) {
      queue.jobs.push(work);
      return;
    }
    const tier = this.#usage.hasRoom(sender) ? this.#priority : this.#bulk;
    // A new sender does not overtake those that already wait.
    if (tier.queues.size > 0 || !tier.budget.hasRoom('')) return this.#enqueue(tier, sender, [work]);
    if (this.#runSlice(tier, sender, work)) this.#enqueue(this.#bulk, sender, [work]);
  }

  close(): void {
    this.#cancelRound?.();
    this.#priority.queues.clear();
    this.#bulk.queues.clear();
  }

  #enqueue({ queues }: Tier, sender: string, jobs: readonly Work[]): void {
    // Serving the sender may have brought more work from it.
    const queue = this.#priority.queues.get(sender) ?? queues.get(sender);
    if (queue !== undefined) queue.jobs.push(...jobs);
    else queues.set(sender, { jobs: [...jobs], sinceMs: this.#options.timers.nowMs() });
    this.#planRound();
  }

  #planRound(): void {
    this.#cancelRound ??= this.#options.timers.after(ROUND_MS, () => this.#round());
  }

  #runSlice({ budget }: Tier, sender: string, work: Work): boolean {
    const { processorMs, timers } = this.#options;
    const beganAtMs = timers.nowMs();
    const usedBeforeMs = processorMs();
    const hasMore = work(() => timers.nowMs() - beganAtMs >= SLICE_MS);
    const tookMs = processorMs() - usedBeforeMs;
    budget.spend('', tookMs);
    this.#usage.spend(sender, tookMs);
    return hasMore;
  }

  #round(): void {
    this.#cancelRound = null;
    for (const tier of [this.#priority, this.#bulk]) {
      // A sender that was moved to the end comes up again in this loop, until the budget is used up.
      for (const [sender, queue] of tier.queues) {
        if (!tier.budget.hasRoom('')) break;
        this.#serve(tier, sender, queue);
      }
    }
    if (this.#priority.queues.size + this.#bulk.queues.size > 0) this.#planRound();
  }

  /** One visit. A sender whose work is not done then waits behind all others. */
  #serve(tier: Tier, sender: string, queue: Queue): void {
    const work = queue.jobs.shift();
    const hasMore = work !== undefined && this.#runSlice(tier, sender, work);
    if (hasMore) queue.jobs.push(work);
    tier.queues.delete(sender);
    if (queue.jobs.length === 0) return;
    (hasMore ? this.#bulk : tier).queues.set(sender, queue);
    if (hasMore) this.#reportThrottling(sender, queue);
  }

  #reportThrottling(sender: string, queue: Queue): void {
    const { timers, onThrottled } = this.#options;
    const nowMs = timers.nowMs();
    if (nowMs - queue.sinceMs < REPORT_AFTER_MS) return;
    queue.sinceMs = nowMs;
    onThrottled(sender);
  }
}

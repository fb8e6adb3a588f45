// Fair scheduling of client requests on a bounded share of CPU time. The same thread renews the master's lease and must
// never be late for it. Senders are served round-robin in two tiers with separate budgets, so a flood in the bulk tier
// cannot starve the light users in the priority tier.

import type { Cancel, Timers } from '../../platform/timers.js';
import { Budgets } from './budgets.js';

/** Must return soon after `shouldYield` becomes true. Returns true if work remains. */
export type Work = (shouldYield: () => boolean) => boolean;

export interface Scheduler {
  /** Runs the work to completion in slices, starting synchronously if the budget allows. */
  schedule(sender: string, work: Work): void;
  /** Discards queued work. */
  close(): void;
}

export interface SchedulerOptions {
  readonly timers: Timers;
  /** The CPU clock against which senders are charged. */
  readonly processorMs: () => number;
  /** Called about once a second while a sender exceeds its share. */
  readonly onThrottled: (sender: string) => void;
  /** Senders below this recent CPU time get the priority tier. */
  readonly priorityMs?: number;
}

/** Each tier's burst size and sustained rate, in milliseconds of CPU time. */
const SHARES = { priority: { max: 1, perMs: 0.3 }, bulk: { max: 1, perMs: 0.1 } };
const PRIORITY_THRESHOLD = { max: 0.25, perMs: 0.1 };
const ROUND_MS = 1;
const SLICE_MS = 0.25;
const REPORT_AFTER_MS = 1000;

interface Queue {
  readonly jobs: Work[];
  sinceMs: number;
}

/** Senders that share a budget, in service order. */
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
    // A new sender must not overtake queued ones.
    if (tier.queues.size > 0 || !tier.budget.hasRoom('')) return this.#enqueue(tier, sender, [work]);
    if (this.#runSlice(tier, sender, work)) this.#enqueue(this.#bulk, sender, [work]);
  }

  close(): void {
    this.#cancelRound?.();
    this.#priority.queues.clear();
    this.#bulk.queues.clear();
  }

  #enqueue({ queues }: Tier, sender: string, jobs: readonly Work[]): void {
    // The slice that just ran may have queued more work for this sender.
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
      // Map iteration revisits re-inserted senders, so this cycles until the budget is spent.
      for (const [sender, queue] of tier.queues) {
        if (!tier.budget.hasRoom('')) break;
        this.#serve(tier, sender, queue);
      }
    }
    if (this.#priority.queues.size + this.#bulk.queues.size > 0) this.#planRound();
  }

  /** A sender whose job outlasts the slice moves to the back of the bulk tier. */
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

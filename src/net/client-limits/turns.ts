import type { Cancel, Timers } from '../../platform/timers.js';
import { createBudgets, type Budgets } from './budgets.js';

/** Handles some requests of a client. Returns soon after `isOver` is true; returns true when there is more to do. */
export type Work = (isOver: () => boolean) => boolean;

/** Decides which client is served when. The same thread renews the master's lease and must never be late for that. */
export interface Turns {
  /**
   * Runs the work at once if there is time for this sender, else when its turn comes; repeats it until nothing is left.
   */
  take(sender: string, work: Work): void;
  /** Drops all waiting work. */
  close(): void;
}

export interface TurnsOptions {
  readonly timers: Timers;
  /** Processor time of this process, in ms: what a sender uses up. */
  readonly processorMs: () => number;
  /** Called about once a second while a sender asks for more than its share. */
  readonly onGreedy: (sender: string) => void;
  /** A sender that has used less than this lately is modest. In ms of processor time; 0.25 by default. */
  readonly modestMs?: number;
}

/**
 * Two budgets in ms of processor time: `most` at once, then `perMs` in each ms. Modest senders share one, all others
 * the second. So a flood cannot use up the time of modest senders.
 */
const SHARES = { modest: { most: 1, perMs: 0.3 }, others: { most: 1, perMs: 0.1 } };
/** A sender that uses no more than this is modest. */
const MODEST = { most: 0.25, perMs: 0.1 };
/** Interval between two rounds of serving the waiting senders. */
const ROUND_MS = 1;
/** Time for one client in the turn of its sender. */
const VISIT_MS = 0.25;
const GREEDY_AFTER_MS = 1000;

/**
 * Senders wait in one of two circles, depending on the time that they used recently. The busiest senders wait longest.
 */
export function createTurns(options: TurnsOptions): Turns {
  return new FairTurns(options);
}

/** The waiting work of one sender. */
interface Line {
  readonly works: Work[];
  sinceMs: number;
}

/** Senders that share a budget, in the order in which they are served. */
interface Circle {
  readonly budget: Budgets;
  readonly lines: Map<string, Line>;
}

class FairTurns implements Turns {
  readonly #options: TurnsOptions;
  readonly #own: Budgets;
  readonly #modest: Circle;
  readonly #others: Circle;
  #cancelRound: Cancel | null = null;

  constructor(options: TurnsOptions) {
    this.#options = options;
    const nowMs = (): number => options.timers.nowMs();
    this.#own = createBudgets({ ...MODEST, most: options.modestMs ?? MODEST.most, nowMs });
    this.#modest = { budget: createBudgets({ ...SHARES.modest, nowMs }), lines: new Map() };
    this.#others = { budget: createBudgets({ ...SHARES.others, nowMs }), lines: new Map() };
  }

  take(sender: string, work: Work): void {
    const line = this.#modest.lines.get(sender) ?? this.#others.lines.get(sender);
    if (line !== undefined) {
      line.works.push(work);
      return;
    }
    const circle = this.#own.hasRoom(sender) ? this.#modest : this.#others;
    // A new sender does not overtake those that already wait.
    if (circle.lines.size > 0 || !circle.budget.hasRoom('')) return this.#enter(circle, sender, [work]);
    if (this.#visit(circle, sender, work)) this.#enter(this.#others, sender, [work]);
  }

  close(): void {
    this.#cancelRound?.();
    this.#modest.lines.clear();
    this.#others.lines.clear();
  }

  #enter({ lines }: Circle, sender: string, works: readonly Work[]): void {
    // Serving the sender may have brought more work from it.
    const line = this.#modest.lines.get(sender) ?? lines.get(sender);
    if (line !== undefined) line.works.push(...works);
    else lines.set(sender, { works: [...works], sinceMs: this.#options.timers.nowMs() });
    this.#planRound();
  }

  #planRound(): void {
    this.#cancelRound ??= this.#options.timers.after(ROUND_MS, () => this.#round());
  }

  #visit({ budget }: Circle, sender: string, work: Work): boolean {
    const { processorMs, timers } = this.#options;
    const beganAtMs = timers.nowMs();
    const usedBeforeMs = processorMs();
    const isMore = work(() => timers.nowMs() - beganAtMs >= VISIT_MS);
    const tookMs = processorMs() - usedBeforeMs;
    budget.spend('', tookMs);
    this.#own.spend(sender, tookMs);
    return isMore;
  }

  #round(): void {
    this.#cancelRound = null;
    for (const circle of [this.#modest, this.#others]) {
      // A sender that was moved to the end comes up again in this loop, until the budget is used up.
      for (const [sender, line] of circle.lines) {
        if (!circle.budget.hasRoom('')) break;
        this.#serve(circle, sender, line);
      }
    }
    if (this.#modest.lines.size + this.#others.lines.size > 0) this.#planRound();
  }

  /** One visit. A sender whose work is not done then waits behind all others. */
  #serve(circle: Circle, sender: string, line: Line): void {
    const work = line.works.shift();
    const isMore = work !== undefined && this.#visit(circle, sender, work);
    if (isMore) line.works.push(work);
    circle.lines.delete(sender);
    if (line.works.length === 0) return;
    (isMore ? this.#others : circle).lines.set(sender, line);
    if (isMore) this.#tellGreed(sender, line);
  }

  #tellGreed(sender: string, line: Line): void {
    const { timers, onGreedy } = this.#options;
    const nowMs = timers.nowMs();
    if (nowMs - line.sinceMs < GREEDY_AFTER_MS) return;
    line.sinceMs = nowMs;
    onGreedy(sender);
  }
}

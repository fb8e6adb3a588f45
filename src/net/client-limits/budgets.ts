// Per-sender rate limiting with leaky buckets.

interface BudgetsOptions {
  /** The burst size. */
  readonly max: number;
  /** The sustained rate. */
  readonly perMs: number;
  readonly nowMs: () => number;
}

/** Beyond this, the least recently active sender is forgotten. */
const MAX_SENDERS = 4096;

export class Budgets {
  readonly #options: BudgetsOptions;
  readonly #buckets = new Map<string, { readonly amount: number; readonly atMs: number }>();

  constructor(options: BudgetsOptions) {
    this.#options = options;
  }

  hasRoom(sender: string): boolean {
    return this.#level(sender) < this.#options.max;
  }

  /** May overdraw the budget, in which case the sender waits longer. */
  spend(sender: string, amount: number): void {
    const bucket = { amount: this.#level(sender) + amount, atMs: this.#options.nowMs() };
    this.#buckets.delete(sender);
    this.#buckets.set(sender, bucket);
    if (this.#buckets.size <= MAX_SENDERS) return;
    const [oldest] = this.#buckets.keys();
    if (oldest !== undefined) this.#buckets.delete(oldest);
  }

  #level(sender: string): number {
    const { nowMs, perMs } = this.#options;
    const bucket = this.#buckets.get(sender);
    return bucket === undefined ? 0 : Math.max(0, bucket.amount - (nowMs() - bucket.atMs) * perMs);
  }
}

/** How much of something each sender has used up lately. */
export interface Budgets {
  /** Whether the sender has used less than its budget. */
  hasRoom(sender: string): boolean;
  /** The amount may exceed the budget; the sender then waits longer. */
  spend(sender: string, amount: number): void;
}

export interface BudgetsOptions {
  /** How much a sender may use up at once. */
  readonly most: number;
  /** How much of the budget comes back per millisecond. */
  readonly perMs: number;
  readonly nowMs: () => number;
}

/** Number of senders that are remembered; the one that was quiet for longest is forgotten first. */
const MAX_SENDERS = 4096;

/** A leaky bucket for each sender. */
export function createBudgets({ most, perMs, nowMs }: BudgetsOptions): Budgets {
  const used = new Map<string, { readonly amount: number; readonly atMs: number }>();
  const usedNow = (sender: string): number => {
    const known = used.get(sender);
    return known === undefined ? 0 : Math.max(0, known.amount - (nowMs() - known.atMs) * perMs);
  };
  return {
    hasRoom: (sender) => usedNow(sender) < most,
    spend: (sender, amount) => {
      const next = { amount: usedNow(sender) + amount, atMs: nowMs() };
      used.delete(sender);
      used.set(sender, next);
      if (used.size <= MAX_SENDERS) return;
      const [quietest] = used.keys();
      if (quietest !== undefined) used.delete(quietest);
    },
  };
}

import type { FailoverBudget } from '../../../../sentinel/index.js';

/** One part of a failover. */
export interface BudgetDocument {
  readonly part: 'notice' | 'fence' | 'vote' | 'promote' | 'address';
  /** How long it may take now; null where the group has no such part. */
  readonly max_ms: number | null;
  /** How long it took the last time; null if that is not known. */
  readonly last_ms: number | null;
}

/** How long the parts of a past failover took, in ms; null where the events do not show it. */
export type FailoverTimes = { readonly [Part in keyof FailoverBudget]: number | null };

/** Makes the public list of all parts, in their order; pure. */
export function budgetDocuments(most: FailoverBudget, last: FailoverTimes | null): readonly BudgetDocument[] {
  return [
    { part: 'notice', max_ms: most.noticeMs, last_ms: last?.noticeMs ?? null },
    { part: 'fence', max_ms: most.fenceMs, last_ms: last?.fenceMs ?? null },
    { part: 'vote', max_ms: most.voteMs, last_ms: last?.voteMs ?? null },
    { part: 'promote', max_ms: most.promoteMs, last_ms: last?.promoteMs ?? null },
    { part: 'address', max_ms: most.addressMs, last_ms: last?.addressMs ?? null },
  ];
}

// The state of the virtual addresses on this host. The rules are in fencing/virtual-address.ts.

/**
 * What the local monitor knows of the virtual addresses of the group on its host: `unknown` until they were claimed or
 * released in this run, `free` when none of them is here. Times in ms.
 */
export interface VirtualAddressHold {
  readonly state: 'unknown' | 'claiming' | 'held' | 'releasing' | 'free';
  readonly sinceMs: number;
  /** The latest end of the claims so far. */
  readonly untilMs: number;
  /** No release is retried before this moment. */
  readonly retryAtMs: number;
  /** Why the last attempt failed; null if it did not. */
  readonly problem: string | null;
  /** Whether the shell was asked to prepare for a claim. */
  readonly isExpected: boolean;
  /** A problem on this host, even while the addresses are elsewhere; otherwise null. */
  readonly doubt: string | null;
  /** The latest change that somebody else made to them, and when it was seen; null if there was none in this run. */
  readonly incident: { readonly text: string; readonly atMs: number } | null;
}

/** The state at the start: `unknown`, or `free` in a group without virtual addresses. */
export function newVirtualAddressHold(hasVirtualAddress: boolean, now: number): VirtualAddressHold {
  const state = hasVirtualAddress ? 'unknown' : 'free';
  const nothing = {
    untilMs: Number.NEGATIVE_INFINITY,
    problem: null,
    isExpected: false,
    doubt: null,
    incident: null,
  };
  return { state, sinceMs: now, retryAtMs: now, ...nothing };
}

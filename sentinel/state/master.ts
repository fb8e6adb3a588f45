// The state of the master and of this host's part in it: its tenure, the local fence, and the virtual addresses.

import type { ActionResult } from '../model/action.js';
import type { Evidence } from '../model/message.js';
import { NEVER } from './timers.js';

/** The current master's record of health, which each new master begins anew. */
export class Tenure {
  /** The start of its uninterrupted availability; null while it is unavailable, or once that no longer matters. */
  healthySinceMs: number | null = null;
  /** Likewise, with all replicas connected. */
  replicatedSinceMs: number | null = null;
  /** Whether the failover to it was effective. */
  hasProvenStable = false;
  /** Whether the master before it was replaced while it did not respond on a running host. */
  followsBusyMaster = false;
  /** Its crashes since it was last healthy for `STABLE_MS`, or null. */
  crashes: Streak | null = null;
  /** Whether it has not come back from the last of them. */
  isCrashed = false;
  /** On its local monitor: the attempts to unfence it that have failed in a row; null without any. */
  unfenceFailures: Streak | null = null;
  /** On its local monitor: why it was last abandoned, and when; null if it never was. */
  abandonment: { readonly evidence: Evidence; readonly atMs: number } | null = null;
}

/** Consecutive failures of one kind. */
export interface Streak {
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

/** What the policy knows about the local server's fence, besides the kernel's `Fence`. */
export class Guard {
  /** The process of the server that this state belongs to. A new process must be fenced or unfenced again. */
  instance: string | null = null;
  /** The number of healthy replicas that the server was last told to require for writes; null if that is unknown. */
  minReplicas: number | null = null;
  /** How many of those were in a full sync then, and may not be required at present. */
  waivedReplicas = 0;
  /** When the unfenced server was last told another number. */
  adjustedAtMs = NEVER;
  /** How many fences of this process have failed in a row. */
  failures = 0;
  /** Why the server could not be unfenced when that was last tried; null if it could. */
  obstacle: Extract<ActionResult, { isDone: false }> | null = null;
  /** The last resort that a fence has taken against this process; null if none is in effect. */
  process: 'suspended' | 'killed' | null = null;
  /** Whether this monitor has led a failover in which every promotion failed, since it took that last resort. */
  hasFailoverFailed = false;
}

/**
 * What the local monitor knows of the virtual addresses of the group on its host: `unknown` until they were claimed or
 * released in this run, `free` when none of them is here. Times in ms.
 */
export class VirtualAddressHold {
  state: 'unknown' | 'claiming' | 'held' | 'releasing' | 'free' = 'unknown';
  /** The latest end of the claims so far. */
  untilMs = NEVER;
  /** No release is retried before this moment. */
  retryAtMs = NEVER;
  /** Why the last attempt failed; null if it did not. */
  problem: string | null = null;
  /** Whether the shell was asked to prepare for a claim. */
  isExpected = false;
  /** A problem on this host, even while the addresses are elsewhere; otherwise null. */
  doubt: string | null = null;
  /** The latest change that somebody else made to them, and when it was seen; null if there was none in this run. */
  incident: { readonly text: string; readonly atMs: number } | null = null;
}

/**
 * What the local monitor knows of the fence of its own server: `unknown` until it has fenced or opened the present process of
 * the server, `open` only under a lease. Times in ms.
 */
export interface Guard {
  readonly state: 'unknown' | 'fencing' | 'fenced' | 'opening' | 'open';
  readonly sinceMs: number;
  /** The process of the server that this state belongs to. A new process must be fenced or opened again. */
  readonly instance: string | null;
  /** The number of healthy replicas that the server was last told to require for writes; null when that is unknown. */
  readonly minReplicas: number | null;
  /** How many fences of this process have failed in a row. */
  readonly failures: number;
  /** Why the server could not be opened when that was last tried; null when it could. */
  readonly obstacle: Obstacle | null;
}

/** `isForbidden`: this user has no right to open it, and will be refused again. */
export interface Obstacle {
  readonly reason: string;
  readonly isForbidden: boolean;
}

/** The state before the local monitor has fenced or opened anything. */
export function newGuard(now: number): Guard {
  return { state: 'unknown', sinceMs: now, instance: null, minReplicas: null, failures: 0, obstacle: null };
}

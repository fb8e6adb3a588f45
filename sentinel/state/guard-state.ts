// The state of the local server's fence. The rules are in fencing/guard.ts and fencing/disarm.ts.

import type { Epoch } from '../model/ids.js';

/** `unknown` until the server's current process has been fenced or unfenced; `unfenced` only under a lease. */
export interface Guard {
  readonly state: 'unknown' | 'fencing' | 'fenced' | 'unfencing' | 'unfenced';
  readonly sinceMs: number;
  /** The process of the server that this state belongs to. A new process must be fenced or unfenced again. */
  readonly instance: string | null;
  /** The number of healthy replicas that the server was last told to require for writes; null if that is unknown. */
  readonly minReplicas: number | null;
  /** How many of those were in a full sync then, and may not be required at present. */
  readonly waivedReplicas: number;
  /** How many fences of this process have failed in a row. */
  readonly failures: number;
  /** Why the server could not be unfenced when that was last tried; null if it could. */
  readonly obstacle: Obstacle | null;
  /** The last resort that a fence has taken against this process; null if none is in effect. */
  readonly process: 'suspended' | 'killed' | null;
  /** Whether this monitor has led a failover in which every promotion failed, since it took that last resort. */
  readonly hasFailoverFailed: boolean;
}

/** Whether the local master may do without its watchdog. */
export interface Disarm {
  /** Whether an unfence has proven that the watchdog is armed, since this run last let the master do without it. */
  isArmed: boolean;
  /** This monitor is about to stop. */
  isStopping: boolean;
  /** The epoch in which this run has stored `isDisarmed` on a majority; null if it has not, or that has ended. */
  recordedInEpoch: Epoch | null;
}

/** `isForbidden`: permission was denied, so a retry will fail too. */
export interface Obstacle {
  readonly reason: string;
  readonly isForbidden: boolean;
}

export function newGuard(now: number): Guard {
  return {
    state: 'unknown',
    sinceMs: now,
    instance: null,
    minReplicas: null,
    waivedReplicas: 0,
    failures: 0,
    obstacle: null,
    process: null,
    hasFailoverFailed: false,
  };
}

/** The guard after a last resort has begun or, with null, ended. */
export function withLastResort(guard: Guard, process: Guard['process']): Guard {
  return { ...guard, process, hasFailoverFailed: false };
}

// What the policy knows about the local server's fence, besides the kernel's `Fence`. The rules are in fencing/guard.ts.

export interface Guard {
  /** The process of the server that this state belongs to. A new process must be fenced or unfenced again. */
  readonly instance: string | null;
  /** The number of healthy replicas that the server was last told to require for writes; null if that is unknown. */
  readonly minReplicas: number | null;
  /** How many of those were in a full sync then, and may not be required at present. */
  readonly waivedReplicas: number;
  /** When the unfenced server was last told another number. */
  readonly adjustedAtMs: number;
  /** How many fences of this process have failed in a row. */
  readonly failures: number;
  /** Why the server could not be unfenced when that was last tried; null if it could. */
  readonly obstacle: Obstacle | null;
  /** The last resort that a fence has taken against this process; null if none is in effect. */
  readonly process: 'suspended' | 'killed' | null;
  /** Whether this monitor has led a failover in which every promotion failed, since it took that last resort. */
  readonly hasFailoverFailed: boolean;
}

/** `isForbidden`: permission was denied, so a retry will fail too. */
export interface Obstacle {
  readonly reason: string;
  readonly isForbidden: boolean;
}

export function newGuard(): Guard {
  return {
    instance: null,
    minReplicas: null,
    waivedReplicas: 0,
    adjustedAtMs: Number.NEGATIVE_INFINITY,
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

// The changes that an operator can request.

import type { MonitorId, ServerId } from './ids.js';
import type { Pause, Restore, Value } from './group-state.js';

export type Change =
  /** Make this the order; its first server becomes master by a switchover. */
  | { readonly kind: 'order'; readonly order: readonly ServerId[] }
  /**
   * Move the master to the best replica: a switchover when it is healthy, a promotion when it is lost, unless
   * `isPlanned`.
   */
  | { readonly kind: 'failover'; readonly acceptLossBytes: number; readonly isPlanned?: true | undefined }
  /** Promote this server in place of a lost master, whatever data it has. */
  | { readonly kind: 'force'; readonly server: ServerId }
  /** Begin a restore, record its next step, or end it (null). */
  | { readonly kind: 'restore'; readonly restore: Restore | null }
  /** Continue without an absent majority, which the operator declares permanently lost. */
  | { readonly kind: 'reset' }
  /** Replace the group's value, if this is the next revision. In a group with a master, only its local monitor may. */
  | { readonly kind: 'store'; readonly value: Value }
  /** Pause automatic failover, or resume it (null). With `revision`, resume only after the removal that it names. */
  | { readonly kind: 'pause'; readonly pause: Pause | null; readonly revision?: number | undefined }
  /**
   * Add a host (its monitor and its server), or an arbiter (only a monitor). The server is placed before `before`, or
   * last.
   */
  | {
      readonly kind: 'add';
      readonly monitor: MonitorId | null;
      readonly server: ServerId | null;
      readonly before: ServerId | null;
    }
  | { readonly kind: 'remove'; readonly monitor: MonitorId | null; readonly server: ServerId | null };

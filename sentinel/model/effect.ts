// The effects that the core asks the shell to perform.

import type { DelegatedAction, Requester, ServerAction } from './action.js';
import type { GroupEvent } from './event.js';
import type { DurableRecord } from './group-state.js';
import type { MonitorId, ServerId } from './ids.js';
import type { Message } from './message.js';
import type { Outcome } from './request.js';

/** Effects start immediately, in order. Only promises wait for their record to reach the disk (pipeline.ts). */
export type Effect =
  | { readonly kind: 'persist'; readonly record: DurableRecord }
  | { readonly kind: 'send'; readonly to: MonitorId; readonly message: Message }
  /**
   * Probe a server now and report with `probed`. A `ping` only has to show that the process of the last report still
   * responds.
   */
  | {
      readonly kind: 'probe';
      readonly server: ServerId;
      readonly depth: 'ping' | 'report';
      readonly timeoutMs: number;
      readonly fullSync?: FullSyncRule | undefined;
    }
  /** Look at the process of the local server, which does not respond; report with `inspected`. */
  | { readonly kind: 'inspect'; readonly server: ServerId }
  /** Act on a server; report with `performed`. */
  | ServerAction
  /** Act on the local server, because the leader has asked for it (`actionRequest`); report with `performedFor`. */
  | { readonly kind: 'performFor'; readonly requester: Requester; readonly action: DelegatedAction }
  /**
   * Keep a link to the monitor from now on. A former member is contacted only periodically, to tell it that it was
   * removed.
   */
  | { readonly kind: 'link'; readonly peer: MonitorId; readonly isFormer: boolean }
  | { readonly kind: 'unlink'; readonly peer: MonitorId }
  /** Contact a disconnected voter, which may have forgotten this monitor. No result is reported. */
  | { readonly kind: 'contact'; readonly peer: MonitorId }
  /** Close the connections to a server that does not belong to the group any more. */
  | { readonly kind: 'detach'; readonly server: ServerId }
  /** The virtual addresses are likely to move here: make the preparations that need no lease. No result is reported. */
  | { readonly kind: 'prepareVirtualAddress' }
  /**
   * Hold the virtual addresses on this host until `untilMs` (on the monotonic clock) and no longer, even if this
   * process dies. A repeated claim prolongs that. Report with `virtualAddressMoved`.
   */
  | { readonly kind: 'claimVirtualAddress'; readonly untilMs: number; readonly timeoutMs: number }
  /**
   * Close the connections at the virtual addresses, remove the addresses from this host, and verify that. Report with
   * `virtualAddressMoved`.
   */
  | { readonly kind: 'releaseVirtualAddress'; readonly timeoutMs: number }
  | { readonly kind: 'event'; readonly event: GroupEvent }
  | { readonly kind: 'answer'; readonly id: string; readonly outcome: Outcome };

/**
 * The members that must get no full sync from a server, because it might overwrite writes that only they have. Without
 * a rule, a server that is in service serves everybody.
 */
export interface FullSyncRule {
  /** The server's lineage in its last report. For any other the rule says nothing, and nothing may change. */
  readonly lineage: string | null;
  readonly withheldFrom: readonly ServerId[];
  /**
   * Whether one of them could ask this server for a full sync at any moment. The engine must then make sure that it
   * cannot join the full sync of another client.
   */
  readonly needsBarrier: boolean;
  /** The other members. */
  readonly servedTo: readonly ServerId[];
  /**
   * How long a replica with an unknown address must have waited, in milliseconds. It may be a member of `withheldFrom`
   * that replicates through another network. Infinite while such a member is seen without a link.
   */
  readonly unknownWaitMs: number;
}

import type { AskedAction, Asker, ServerAction } from './action.js';
import type { GroupEvent } from './event.js';
import type { MonitorId, ServerId } from './ids.js';
import type { Message } from './message.js';
import type { DurableRecord } from './record.js';
import type { Outcome } from './outcome.js';

/**
 * Everything that the core can ask the shell to do. Effects begin at once, in their order. Only a promise to another
 * monitor waits until the record that it depends on is on disk (pipeline.ts).
 */
export type Effect =
  | { readonly kind: 'persist'; readonly record: DurableRecord }
  | { readonly kind: 'send'; readonly to: MonitorId; readonly message: Message }
  /**
   * Probe a server now and report with `probed`. A `pulse` only has to show that the process of the last report still
   * answers.
   */
  | {
      readonly kind: 'probe';
      readonly server: ServerId;
      readonly depth: 'pulse' | 'report';
      readonly timeoutMs: number;
    }
  /** Act on a server; report with `performed`. */
  | ServerAction
  /** Act on the server on this host, because the leader has asked for it (`act`); report with `performedFor`. */
  | { readonly kind: 'performFor'; readonly asker: Asker; readonly action: AskedAction }
  /**
   * Keep a link to the monitor from now on. A former member is contacted only from time to time, to tell it that it was
   * removed.
   */
  | { readonly kind: 'link'; readonly peer: MonitorId; readonly isFormer: boolean }
  | { readonly kind: 'unlink'; readonly peer: MonitorId }
  /** Call a voter that has no link, so that it hears of this monitor even if it has forgotten it. Nothing reports the end. */
  | { readonly kind: 'knock'; readonly peer: MonitorId }
  /** Close the connections to a server that does not belong to the group any more. */
  | { readonly kind: 'detach'; readonly server: ServerId }
  /**
   * The virtual addresses will probably come to this host: begin the preparations that are allowed without a lease. No
   * input reports the end.
   */
  | { readonly kind: 'prepareVirtualAddress' }
  /**
   * Hold the virtual addresses on this host until `untilMs` (on the clock of the steps) and no longer, even if this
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

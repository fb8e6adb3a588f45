import type { Action, ActionResult, Asker } from './action.js';
import type { MonitorId, ServerId } from './ids.js';
import type { Message } from './message.js';
import type { DurableRecord } from './record.js';
import type { ProbeResult } from './report.js';
import type { Change } from './request.js';

/** Everything that can happen to the core, besides the passing of time. */
export type Input =
  /** The answer to a `probe` effect; exactly one per effect, however late. */
  | { readonly kind: 'probed'; readonly server: ServerId; readonly result: ProbeResult }
  /** A peer's message, already checked for its shape by the shell. */
  | { readonly kind: 'received'; readonly from: MonitorId; readonly message: Message }
  /** The link to a peer came up, or went down. */
  | { readonly kind: 'linked'; readonly peer: MonitorId }
  /** `isClosed`: the other side closed the link, so its process has ended. Otherwise nothing was heard for too long. */
  | { readonly kind: 'unlinked'; readonly peer: MonitorId; readonly isClosed: boolean }
  /** A monitor with the secret of the cluster wants a link, and this monitor does not know it. */
  | { readonly kind: 'knocked'; readonly peer: MonitorId }
  /** How an action on a server ended; exactly one per effect of these kinds (see `Action`). */
  | { readonly kind: 'performed'; readonly action: Action; readonly server: ServerId; readonly result: ActionResult }
  /** How the action of a `performFor` effect ended; exactly one per effect. */
  | {
      readonly kind: 'performedFor';
      readonly asker: Asker;
      readonly server: ServerId;
      readonly result: ActionResult;
    }
  /** How much of a lineage is kept by now, in percent; null when that is unknown. */
  | { readonly kind: 'saveProgress'; readonly server: ServerId; readonly percent: number | null }
  /** An operator gives up a lineage that could not be kept. */
  | { readonly kind: 'divergedWritesDiscarded'; readonly server: ServerId }
  /** How a `claimVirtualAddress` or a `releaseVirtualAddress` ended; exactly one per effect. */
  | {
      readonly kind: 'virtualAddressMoved';
      readonly action: 'claimVirtualAddress' | 'releaseVirtualAddress';
      readonly result: VirtualAddressResult;
    }
  /** Another machine was seen to have a virtual address of this group. */
  | { readonly kind: 'addressConflict'; readonly text: string }
  /** A virtual address on this host was wrong, and has been repaired. */
  | { readonly kind: 'addressRepaired'; readonly text: string }
  /** Why the virtual addresses do not work on this host, or may not come to it; null when the problem is gone. */
  | { readonly kind: 'virtualAddressWarning'; readonly text: string | null }
  /** An operator asks for a change; answered by exactly one `answer` effect with the same id. */
  | { readonly kind: 'requested'; readonly id: string; readonly change: Change }
  /** The record of a `persist` effect is on disk. It includes all that the records before it held. */
  | { readonly kind: 'persisted'; readonly record: DurableRecord }
  /** A record could not be written: the promises that depend on it were not made. */
  | { readonly kind: 'persistFailed'; readonly reason: string }
  /** The server closed the connection that the probes use: the earliest sign that its process ended. */
  | { readonly kind: 'connectionLost'; readonly server: ServerId }
  /** An operator is about to restart this host, or has finished. */
  | { readonly kind: 'drained'; readonly isDrained: boolean }
  /** Somebody has set the clock of the host; see `unixOffsetMs` of the state. */
  | { readonly kind: 'clockSet'; readonly unixOffsetMs: number };

/** How a change of the virtual addresses ended; the reason is for an operator. */
export type VirtualAddressResult = { readonly isDone: true } | { readonly isDone: false; readonly reason: string };

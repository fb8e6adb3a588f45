// The inputs that the shell feeds to the core.

import type { Action, ActionResult, Requester } from './action.js';
import type { CoreConfig } from './config.js';
import type { DurableRecord } from './group-state.js';
import type { MonitorId, ServerId } from './ids.js';
import type { Message } from './message.js';
import type { ProbeResult, ProcessReport } from './report.js';
import type { Change } from './request.js';

export type Input =
  /** The response to a `probe` effect; exactly one per effect, however late. */
  | {
      readonly kind: 'probed';
      readonly server: ServerId;
      readonly result: ProbeResult;
      /** In a watched group: the problems of the cluster as a whole. */
      readonly findings?: readonly string[];
    }
  /** The response to an `inspect` effect. `process` is null if the engine controls no process. */
  | { readonly kind: 'inspected'; readonly server: ServerId; readonly process: ProcessReport | null }
  /** A peer's message, already validated against its schema. */
  | { readonly kind: 'received'; readonly from: MonitorId; readonly message: Message }
  /** The link to a peer came up, or went down. */
  | { readonly kind: 'linked'; readonly peer: MonitorId }
  /** `isClosed`: the peer closed the link, so its process has exited. Otherwise the link timed out. */
  | { readonly kind: 'unlinked'; readonly peer: MonitorId; readonly isClosed: boolean }
  /** An unknown monitor that has the cluster secret is trying to connect. */
  | { readonly kind: 'contacted'; readonly peer: MonitorId }
  /** The peer's monitor runs, but the two cannot be linked. Repeated about once a second. */
  | { readonly kind: 'refused'; readonly peer: MonitorId }
  /** A voter that cannot be linked has proven at this time that this host was removed. Null withdraws that. */
  | { readonly kind: 'removed'; readonly atUnixMs: number | null }
  /** How an action on a server ended; exactly one per effect of these kinds (see `Action`). */
  | { readonly kind: 'performed'; readonly action: Action; readonly server: ServerId; readonly result: ActionResult }
  /** How the action of a `performFor` effect ended; exactly one per effect. */
  | {
      readonly kind: 'performedFor';
      readonly requester: Requester;
      readonly server: ServerId;
      readonly result: ActionResult;
    }
  /** Progress in saving diverged writes; null if unknown. */
  | { readonly kind: 'saveProgress'; readonly server: ServerId; readonly percent: number | null }
  /** An operator has this monitor's server copy all data again. */
  | { readonly kind: 'reinitializing'; readonly server: ServerId }
  /** An operator discards diverged writes that could not be saved. */
  | { readonly kind: 'divergedWritesDiscarded'; readonly server: ServerId }
  /** How a `claimVirtualAddress` or a `releaseVirtualAddress` ended; exactly one per effect. */
  | {
      readonly kind: 'virtualAddressMoved';
      readonly action: 'claimVirtualAddress' | 'releaseVirtualAddress';
      readonly result: VirtualAddressResult;
    }
  /** Another machine was seen to have a virtual address of this group, or a wrong one on this host was repaired. */
  | { readonly kind: 'addressConflict'; readonly text: string }
  | { readonly kind: 'addressRepaired'; readonly text: string }
  /** Why the virtual addresses are unusable on this host; null when the problem is resolved. */
  | { readonly kind: 'virtualAddressWarning'; readonly text: string | null }
  /** These two become the events of the same names. */
  | { readonly kind: 'backupFailed'; readonly text: string }
  | { readonly kind: 'restartAttempted'; readonly server: ServerId; readonly text: string }
  /** An operator asks for a change; answered by exactly one `answer` effect with the same id. */
  | { readonly kind: 'requested'; readonly id: string; readonly change: Change }
  /** The record of a `persist` effect is on disk. It subsumes all earlier records. */
  | { readonly kind: 'persisted'; readonly record: DurableRecord }
  /** A record could not be written, so the promises that depend on it were dropped. */
  | { readonly kind: 'persistFailed'; readonly reason: string }
  /** The server closed the connection that the probes use: the earliest sign that its process exited. */
  | { readonly kind: 'connectionLost'; readonly server: ServerId }
  /** This host was drained or undrained. */
  | { readonly kind: 'drained'; readonly isDrained: boolean }
  /** This monitor is about to be restarted. Repeat it until `isReadyForRestart`. */
  | { readonly kind: 'restarting' }
  /** This monitor is about to stop. Wait for `isReadyToStop`. */
  | { readonly kind: 'stopping' }
  /** New settings. `hasNewAddresses`: the previous virtual addresses were released, and the group now has others or none. */
  | {
      readonly kind: 'reconfigured';
      readonly config: Omit<CoreConfig, 'unixOffsetMs'>;
      readonly hasNewAddresses?: true;
    }
  /** The host's clock was set; see `State.unixOffsetMs`. */
  | { readonly kind: 'clockSet'; readonly unixOffsetMs: number };

export type InputOf<Kind extends Input['kind']> = Extract<Input, { readonly kind: Kind }>;

/** `reason` is shown to the operator. */
export type VirtualAddressResult = { readonly isDone: true } | { readonly isDone: false; readonly reason: string };

/**
 * Whether handling the input needs no verdict or transition that an earlier input has made due. Such an input only
 * records a fact; at most it grants a lease, by rules that read the record itself.
 */
export function canShareStep(input: Input): boolean {
  if (input.kind === 'received') return FACTS.has(input.message.kind);
  return input.kind === 'probed' || input.kind === 'persisted' || input.kind === 'connectionLost';
}

const FACTS = new Set<Message['kind']>(['heartbeat', 'leased', 'vote', 'written']);

// The core's public interface. The shell imports nothing else from this folder.

export type { Action, ActionResult, DelegatedAction, LastResort, Requester, ServerAction } from './model/action.js';
export { withFetchedAncestry } from './model/action.js';
export type { GroupEvent, FailoverSummary, EventData, Removal } from './model/event.js';
export type { CoreConfig, LeaseLength } from './model/config.js';
export type { Backoff } from './detection/confirmation.js';
export type { Effect, FullSyncRule } from './model/effect.js';
export type { Exclusion } from './detection/selection.js';
export { detachmentHere, isFenceConfirmed } from './detection/witnesses.js';
export type { Detachment } from './detection/witnesses.js';
export { forkOf } from './model/position.js';
export type { Fork } from './model/position.js';
export { isAtWork } from './detection/activity.js';
export { smallGroup } from './model/config.js';
export { completed } from './model/position.js';
export { healthyReport, MAX_ANCESTORS, MAX_CONCERNS } from './model/report.js';
export { epoch, hostOf, monitorId, serverId } from './model/ids.js';
export type { Epoch, MonitorId, ServerId } from './model/ids.js';
export type { VirtualAddressResult, Input } from './model/input.js';
export type { VirtualAddressNote, Evidence, Heartbeat, SaveProgress, Message, View } from './model/message.js';
export type { FirstStart, Note } from './show/notes.js';
export { forecast } from './show/forecast.js';
export type { Forecast, ServerOutlook } from './show/forecast.js';
export type { FailoverBudget } from './show/forecast.js';
export type { HostLoss } from './show/forecast.js';
export type { GroupSnapshot, MonitorSnapshot, ServerSnapshot } from './show/snapshot.js';
export type { LeadershipState } from './state/leadership.js';
export type { PlainStatus, Status } from './show/status.js';
export { SAVE_RETRY_MS } from './repair/diverged-writes.js';
export { EMPTY_RECORD } from './model/record.js';
export type { DurableRecord } from './model/record.js';
export type {
  Ancestor,
  Concern,
  CopyProgress,
  Details,
  Fault,
  Position,
  ProbeResult,
  ServerReport,
  Activity,
  ProcessReport,
  Safeguards,
  Shortage,
  Upstream,
  WriteRefusal,
} from './model/report.js';
export type {
  ActionRefusal,
  ReplicaEligibility,
  MasterNotStopped,
  MuteCause,
  Outcome,
  RefusedVote,
  AbortCause,
  VoteRefusal,
} from './model/outcome.js';
export { majorityOf } from './model/quorum.js';
export type { VoterCount } from './model/quorum.js';
export type { Change } from './model/request.js';
export type { Rule } from './model/switchable-rules.js';
export { minReplicas } from './members/members.js';
export { followsFormerGroup, requiredReplicas } from './members/unmanaged-replicas.js';
export { MAX_VALUE_LENGTH, MAX_MEMBERS } from './model/group-state.js';
export { CLUSTER, clusterConfig } from './model/cluster.js';
export { levelsIn, supportsLevel } from './model/levels.js';
export type { Levels } from './model/levels.js';
export { foundingLevel } from './members/feature-level.js';
export { acknowledgementsOf } from './detection/acknowledgements.js';
export type { Pause, PauseNotice, Phase, GroupState, Restore, Value } from './model/group-state.js';
export { holdsLease, leaseEndMs, leaseInUse } from './lease/lease.js';
export { mayHaveUnfenced } from './lease/token.js';
export { waivedReplicas } from './fencing/waived-replicas.js';
export { finalWatchdogCommand, watchdogCommand } from './fencing/guard.js';
export { isReadyToStop } from './lease/disarm.js';
export { actionTimeoutMs, isOverloaded } from './members/pace.js';
export { endWrite, newPipeline, pushEffects, serversOf, votersOf } from './kernel/index.js';
export type { OutgoingEffect, Performer, Pipeline, WatchdogCommand } from './kernel/index.js';
export type { WriteStop } from './fencing/write-stop.js';
export { clientMasterOf } from './show/snapshot.js';
export { isLinkMessage } from './model/message.js';
export type { LinkMessage, Load } from './model/message.js';
export { isBusy } from './consensus/admission.js';
export { createLiveness } from './state/liveness-state.js';
export type { Liveness } from './state/liveness-state.js';
export { leave, livenessDeadline, stepLiveness } from './members/liveness.js';
export type { LivenessInput } from './members/liveness.js';
export { beginsBurst, fenceDeadline, PRIORITIES, priorityOf } from './priority.js';
export type { Priority } from './priority.js';
export { isReadyForRestart } from './lease/lease-length.js';
export { deadline } from './state/timers.js';
export { canShareStep } from './model/input.js';
export { create, inspect, renew, step, takeEffects, tick } from './core.js';
export { createWatch, leaveWatch, stepWatch } from './watching/watch.js';
export { watchSnapshot } from './watching/watch-snapshot.js';
export type { WatchEffect } from './watching/watch-state.js';
export { leavingServer } from './failover/data-quorum.js';
export { previewOf } from './failover/preview.js';
export type { Fate, Loss, Preview, PreviewedChange } from './failover/preview.js';
export { TRANSITIONS } from './failover/transitions.js';
export type { Transition } from './failover/transitions.js';
export { InvariantError } from './model/invariant.js';
export type { Start, State } from './state/state.js';

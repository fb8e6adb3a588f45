// The core's public interface. The shell imports nothing else from this folder.

export { withFetchedAncestry } from './model/action.js';
export type { Action, ActionResult, DelegatedAction, LastResort, Requester, ServerAction } from './model/action.js';
export { CLUSTER, clusterConfig, levelsIn, supportsLevel } from './model/cluster.js';
export { smallGroup, type CoreConfig, type LeaseLength, type Levels } from './model/config.js';
export type { Effect, FullSyncRule } from './model/effect.js';
export type { EventData, FailoverSummary, GroupEvent, Removal } from './model/event.js';
export { MAX_MEMBERS, MAX_VALUE_LENGTH } from './model/group-state.js';
export type { GroupState, Pause, PauseNotice, Phase, Restore, Value } from './model/group-state.js';
export { epoch, hostOf, monitorId, serverId, type Epoch, type MonitorId, type ServerId } from './model/ids.js';
export { canShareStep, type Input, type VirtualAddressResult } from './model/input.js';
export { InvariantError } from './model/invariant.js';
export { isLinkMessage } from './model/message.js';
export type {
  Evidence,
  Heartbeat,
  LinkMessage,
  Load,
  Message,
  SaveProgress,
  View,
  VirtualAddressNote,
} from './model/message.js';
export type {
  AbortCause,
  ActionRefusal,
  MasterNotStopped,
  MuteCause,
  Outcome,
  RefusedVote,
  ReplicaEligibility,
  VoteRefusal,
} from './model/outcome.js';
export { completed, forkOf, type Fork } from './model/position.js';
export { majorityOf, votesNeeded, type VoterCount } from './model/quorum.js';
export { EMPTY_RECORD, type DurableRecord } from './model/record.js';
export { MAX_ANCESTORS, MAX_CONCERNS, healthyReport } from './model/report.js';
export type {
  Activity,
  Ancestor,
  Concern,
  CopyProgress,
  Details,
  Fault,
  Position,
  ProbeResult,
  ProcessReport,
  Safeguards,
  ServerReport,
  Shortage,
  Upstream,
  WriteRefusal,
} from './model/report.js';
export type { Change } from './model/request.js';
export type { Rule } from './model/switchable-rules.js';
export { endWrite, newPipeline, pushEffects, serversOf, votersOf } from './kernel/index.js';
export type { OutgoingEffect, Performer, Pipeline, WatchdogCommand } from './kernel/index.js';
export type { LeadershipState } from './state/leadership.js';
export { createLiveness, type Liveness } from './state/liveness.js';
export type { Start, State } from './state/state.js';
export { deadline } from './state/timers.js';
export { foundingLevel } from './members/feature-level.js';
export { minReplicas } from './members/members.js';
export { leave, livenessDeadline, stepLiveness, type LivenessInput } from './links/liveness.js';
export { actionTimeoutMs, isOverloaded } from './links/pace.js';
export { isReadyToStop } from './lease/disarm.js';
export { isReadyForRestart } from './lease/lease-length.js';
export { holdsLease, leaseEndMs, leaseInUse } from './lease/lease.js';
export { mayHaveUnfenced } from './lease/token.js';
export { isAtWork } from './detection/activity.js';
export { acknowledgementsOf } from './synchronous/acknowledgements.js';
export { detachmentHere, isFenceConfirmed, type Detachment } from './synchronous/witnesses.js';
export type { Exclusion } from './successor/selection.js';
export type { Backoff } from './master/confirmation.js';
export { watchdogCommand } from './fencing/guard.js';
export { followsFormerGroup, requiredReplicas, waivedReplicas } from './fencing/replica-minimum.js';
export type { WriteStop } from './fencing/write-stop.js';
export { isBusy } from './consensus/admission.js';
export { forecast, type FailoverBudget, type Forecast, type HostLoss, type ServerOutlook } from './show/forecast.js';
export type { FirstStart, Note } from './show/notes.js';
export { clientMasterOf, type GroupSnapshot, type MonitorSnapshot, type ServerSnapshot } from './show/snapshot.js';
export type { PlainStatus, Status } from './show/status.js';
export { watchSnapshot } from './watching/watch-snapshot.js';
export type { WatchEffect } from './watching/watch-state.js';
export { createWatch, leaveWatch, stepWatch } from './watching/watch.js';
export { leavingServer } from './leader/data-quorum.js';
export { TRANSITIONS, type Transition } from './leader/transitions.js';
export { previewOf, type Fate, type Loss, type Preview, type PreviewedChange } from './requests/preview.js';
export { PRIORITIES, beginsBurst, fenceDeadline, priorityOf, type Priority } from './scheduling/priority.js';
export { create, inspect, renew, step, takeEffects, tick } from './core.js';

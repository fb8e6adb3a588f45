// The core's entry points. A deterministic state machine for one monitor and one group: inputs in, effects out.

import type { CoreConfig } from './model/config.js';
import type { Effect } from './model/effect.js';
import type { MonitorId } from './model/ids.js';
import { canShareStep, type Input, type InputOf } from './model/input.js';
import type { Message } from './model/message.js';
import { createKernel, isMember, kernel } from './kernel/index.js';
import { createLiveness } from './state/liveness.js';
import { emitEvent, PolicyState, type Start, type State } from './state/state.js';
import { maybeSavePause } from './maintenance/restrictions.js';
import { isUnsupported } from './members/feature-level.js';
import { admit, onContacted, onLinked, onRefused, onUnlinked, reconcileConnections } from './links/connections.js';
import { enrol, maybeHurry } from './links/liveness.js';
import { mayBeRenewed, onRestarting } from './lease/lease.js';
import { noteSpentGroupStates } from './lease/token.js';
import { onInspected } from './detection/activity.js';
import { evaluateMaster } from './detection/verdict.js';
import { evaluateTenure } from './master/tenure.js';
import { evaluateServers, onConnectionLost, onProbeResult, probeDue } from './probes/probe.js';
import { onGuarded, reconcileGuard } from './fencing/guard.js';
import { extendClaim, onVirtualAddressInput, reconcileVirtualAddress } from './fencing/virtual-address.js';
import { onDivergedWritesDiscarded, onReinitializing, onSaveProgress, onSaveResult } from './repair/diverged-writes.js';
import { correctServers } from './repair/reconcile.js';
import { noteProgress } from './consensus/admission.js';
import { answerDeferredVotes, onVote, onVoteRequest } from './consensus/election.js';
import { isImpossible } from './consensus/epoch-check.js';
import { maybeAdoptLostChange, maybeCatchUp, onGroupState, onWrite, onWritten } from './consensus/group-state-write.js';
import {
  followLinks,
  isHeartbeatDue,
  onHeartbeat,
  onNonMemberHeartbeat,
  reviewRenewals,
  sendHeartbeat,
} from './consensus/heartbeat.js';
import { maybeRecoverState, maybeRetryPersist, onPersisted, onPersistFailed } from './consensus/persistence.js';
import { maybeAnnounceMaster, reportLastingEvents } from './show/announcements.js';
import { snapshot, type GroupSnapshot } from './show/snapshot.js';
import { drive, onActionEnded } from './leader/drive.js';
import {
  delegateActions,
  expireAction,
  onActionReply,
  onActionRequest,
  onPerformedFor,
} from './leader/remote-actions.js';
import { fire } from './leader/transitions.js';
import { expireRequests, onForwardedResponse, onRequest, serveRequests } from './requests/queue.js';
import { isRoutine, isUndisturbed, reconcileSleep } from './scheduling/sleep.js';
import { maybeTilt } from './scheduling/tilt.js';
import { checkInvariants } from './invariant.js';
import { maybeAdoptLongerLease, onReconfigured } from './reconfigure.js';

export function create(config: CoreConfig, start: Start): State {
  const { liveness = createLiveness({ now: start.now, unixOffsetMs: config.unixOffsetMs }) } = start;
  const state: State = Object.assign(new PolicyState(config, start, liveness), createKernel(config, start));
  enrol(state);
  reconcileConnections(state);
  return state;
}

/**
 * Processes inputs in order. Effects accumulate until `takeEffects` is called. Inputs that arrived together cost less
 * in one call, because those that only record a fact share the phases of the input before them.
 */
export function step(state: State, inputs: Input | readonly Input[], now: number): void {
  passTime(state, now);
  const all = 'kind' in inputs ? [inputs] : inputs;
  let isNews = false;
  for (const [index, input] of all.entries()) {
    isNews ||= !isRoutine(state, input);
    onInput(state, input);
    const next = all[index + 1];
    if (next !== undefined && canShareStep(next)) continue;
    advance(state, isNews);
    isNews = false;
  }
}

/** Advances time. Must be called no later than `deadline(state)`. */
export function tick(state: State, now: number): void {
  passTime(state, now);
  advance(state, false);
}

/** Applies a renewal of this monitor's lease, without a step. It may have effects. */
export function renew(state: State): void {
  if (!mayBeRenewed(state)) return;
  followLinks(state);
  extendClaim(state);
}

/** Removes and returns the pending effects, in order. */
export function takeEffects(state: State): readonly Effect[] {
  const { effects } = state;
  state.effects = [];
  return effects;
}

/** `now` may be later than the last step, as after a suspension. */
export function inspect(state: State, now = state.now): GroupSnapshot {
  followLinks(state);
  return snapshot(now === state.now ? state : { ...state, now });
}

function passTime(state: State, now: number): void {
  const before = state.now;
  kernel.passTime(state, now);
  followLinks(state);
  maybeTilt(state, before);
  if (state.writing === null) state.pace.writingSinceMs = state.now;
}

/**
 * Does everything that is due after an input or a tick. Each phase reads what the earlier ones concluded, so a single
 * step can go from a failed probe to a vote request. Effects start in the order in which they are emitted, so this is
 * also the order in which the outside world sees them. A sleeping group only probes, unless it is disturbed.
 */
function advance(state: State, isNews: boolean): void {
  state.timers.clear();
  if (!isNews && isUndisturbed(state)) return probeDue(state);
  maintain(state);
  detectFailures(state);
  // Before deciding: a monitor cannot vote against its own master until it has fenced it and released the lease.
  enforceLease(state);
  decide(state);
  // And again, because a transition may have changed the master or the epoch, and with it the right to accept writes.
  enforceLease(state);
  applyDecisions(state);
  communicate(state);
  checkInvariants(state);
}

/** Comes first, because it settles whether this monitor may vote, and which periods, peers and servers count. */
function maintain(state: State): void {
  maybeRecoverState(state);
  noteSpentGroupStates(state);
  maybeRetryPersist(state);
  maybeSavePause(state);
  maybeAdoptLongerLease(state);
  reconcileConnections(state);
}

/** Each verdict builds on the one before: a crash loop, each server (sdown), and the quorum (odown). */
function detectFailures(state: State): void {
  evaluateTenure(state);
  evaluateServers(state);
  evaluateMaster(state);
}

/** Fences or unfences the local server. The virtual address follows the result. */
function enforceLease(state: State): void {
  reconcileGuard(state);
  reconcileVirtualAddress(state);
}

/** Timeouts, requests and deferred votes all affect which transition is due, so the state machine runs last. */
function decide(state: State): void {
  expireAction(state);
  serveRequests(state);
  answerDeferredVotes(state);
  drive(state);
}

/** Brings clients and servers in line with the group state. */
function applyDecisions(state: State): void {
  maybeAnnounceMaster(state);
  correctServers(state);
  // Rewrites the actions emitted so far, so no later phase may act on a server.
  delegateActions(state);
}

/** Comes last: a request that succeeded in this step does not expire, and one heartbeat carries all changes. */
function communicate(state: State): void {
  expireRequests(state);
  reportLastingEvents(state);
  reviewRenewals(state);
  maybeHurry(state);
  noteProgress(state);
  state.isHeartbeatDue = isHeartbeatDue(state);
  reconcileSleep(state);
  probeDue(state);
  if (state.isHeartbeatDue) sendHeartbeat(state);
}

function onInput(state: State, input: Input): void {
  switch (input.kind) {
    case 'probed':
      return onProbeResult(state, input.server, input.result);
    case 'inspected':
      return onInspected(state, input.server, input.process);
    case 'received':
      return onMessage(state, input.from, input.message);
    case 'linked':
      return onLinked(state, input.peer);
    case 'contacted':
      return onContacted(state, input.peer);
    case 'refused':
      return onRefused(state, input.peer);
    case 'removed':
      state.isHeartbeatDue = true;
      return kernel.noteRemoval(state, input.atUnixMs);
    case 'unlinked':
      return onUnlinked(state, input.peer, input.isClosed);
    case 'performed':
      return onPerformed(state, input);
    case 'performedFor':
      return onPerformedFor(state, input);
    case 'saveProgress':
      return onSaveProgress(state, input.server, input.percent);
    case 'reinitializing':
      return onReinitializing(state, input.server);
    case 'divergedWritesDiscarded':
      return onDivergedWritesDiscarded(state, input.server);
    case 'virtualAddressMoved':
    case 'virtualAddressWarning':
    case 'addressConflict':
    case 'addressRepaired':
      return onVirtualAddressInput(state, input);
    case 'backupFailed':
    case 'restartAttempted':
      return emitEvent(state, input);
    case 'requested':
      return onRequest(state, input.id, input.change, null);
    case 'persisted':
      return onPersisted(state, input.record);
    case 'persistFailed':
      return onPersistFailed(state, input.reason);
    case 'connectionLost':
      return onConnectionLost(state, input.server);
    case 'drained':
      state.isDrained = input.isDrained;
      state.isHeartbeatDue = true;
      return;
    case 'restarting':
      return onRestarting(state);
    case 'stopping':
      state.isStopping = true;
      return;
    case 'reconfigured':
      return onReconfigured(state, input);
    case 'clockSet':
      state.unixOffsetMs = input.unixOffsetMs;
      return;
  }
}

function onMessage(state: State, from: MonitorId, message: Message): void {
  if (isUnsupported(state, message)) return;
  if (message.kind === 'voteRequest' && !isMember(state, from)) maybeAdoptLostChange(state, from, message.groupState);
  if (isMember(state, from)) onMembersMessage(state, from, message);
  else if (message.kind === 'heartbeat') onNonMemberHeartbeat(state, from, message);
  else if (message.kind === 'groupState') maybeCatchUp(state, from, message.groupState);
}

function onMembersMessage(state: State, from: MonitorId, message: Message): void {
  switch (message.kind) {
    case 'heartbeat':
      return onHeartbeat(state, from, message);
    case 'groupState':
      return onGroupState(state, from, message.groupState);
    case 'invite':
      return admit(state, message.monitor);
    case 'leased':
      return kernel.onLeased(state, from, message);
    case 'release':
      return kernel.onRelease(state, from, message.seq);
    case 'voteRequest':
      return onVoteRequest(state, from, message);
    case 'vote':
      return onVote(state, from, message);
    case 'write':
      return onWrite(state, from, message.groupState);
    case 'written':
      if (onWritten(state, from, message) && !isImpossible(state, message.promised)) fire(state, { kind: 'deposed' });
      return;
    case 'actionRequest':
      return onActionRequest(state, from, message);
    case 'actionResult':
    case 'actionRefused':
      return onActionReply(state, from, message);
    case 'request':
      return onRequest(state, message.id, message.change, from);
    case 'response':
      return onForwardedResponse(state, message.id, message.outcome);
    // The sender only watches this group: its configuration differs.
    case 'observation':
    // These are for `stepLiveness`.
    case 'linkHeartbeat':
    case 'linkAck':
    case 'withdrawal':
      return;
  }
}

function onPerformed(state: State, { action, server, result }: InputOf<'performed'>): void {
  if (action === 'fence' || action === 'unfence' || action === 'wake') onGuarded(state, action, server, result);
  else if (action === 'saveDivergedWrites') onSaveResult(state, server, result);
  else onActionEnded(state, action, server, result);
}

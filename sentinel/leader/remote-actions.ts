// Delegates a leader's actions to each server's local monitor: every promotion, and the other actions for engines that
// can only be controlled locally.

import type { DelegatedAction, Requester } from '../model/action.js';
import { isRuleOn } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import { compareGroupStates } from '../model/group-state.js';
import type { MonitorId } from '../model/ids.js';
import type { InputOf } from '../model/input.js';
import type { ActionReply, ActionRequest } from '../model/message.js';
import type { ActionRefusal } from '../model/request.js';
import { isLocalServer, kernel, localMonitorOf, send } from '../kernel/index.js';
import type { Delegated } from '../state/leadership.js';
import { linkTo } from '../state/liveness.js';
import { emit, type State } from '../state/state.js';
import { isDue, startTimer } from '../state/timers.js';
import { isPresent, versionOf } from '../members/presence.js';
import { actionTimeoutMs, writeMs } from '../links/pace.js';
import { probeSoon } from '../probes/probe.js';
import { isImpossible } from '../consensus/epoch-check.js';
import { leadsEpoch } from '../consensus/heartbeat.js';
import { failAction, onActionEnded } from './drive.js';
import { isAwaited } from './underway.js';

/**
 * Rewrites each action on a remote server as a request to its local monitor. This is transparent to the rest of the
 * core.
 */
export function delegateActions(state: State): void {
  if (state.effects.some((effect) => isDelegated(state, effect)))
    state.effects = state.effects.flatMap((effect) => (isDelegated(state, effect) ? ask(state, effect) : effect));
  if (state.delegated !== null) maybeResendRequest(state, state.delegated);
}

function isDelegated(state: State, effect: Effect): effect is DelegatedAction {
  const isReconfiguration = effect.kind === 'follow' || effect.kind === 'hold' || effect.kind === 'resume';
  const isLocalOnly = effect.kind === 'promote' || (isReconfiguration && state.config.actsFrom === 'own-host');
  return isLocalOnly && !isLocalServer(state, effect.server);
}

/** Allows for clock drift: at least this fraction of a locally measured interval has elapsed on every other clock. */
const CLOCK_DRIFT_FACTOR = 0.9;

/** The request to the local monitor. If there is none, returns nothing, and an awaited action fails in the next step. */
function ask(state: State, action: DelegatedAction): readonly Effect[] {
  const [{ now }, { server }, epoch] = [state, action, leadsEpoch(state)];
  const [to, seq, withinMs] = [localMonitorOf(state, server), (state.actionSeq += 1), actionTimeoutMs(state, server)];
  const heard = to && latestHeard(state, to);
  const message =
    epoch === null || heard === null ? null : { kind: 'actionRequest' as const, epoch, seq, heard, withinMs, action };
  const sent = to && message && { to, message, atMs: now };
  if (isAwaited(state, action.kind, server))
    state.delegated = { action, sent, repeatAtMs: now + writeMs(state), untilMs: now + (sent ? 2 * withinMs : 1) };
  return sent === null ? [] : [{ kind: 'send', to: sent.to, message: sent.message }];
}

/** Reconnecting can lose a request or its reply, so the leader resends the request with its remaining time. */
function maybeResendRequest(state: State, delegated: Delegated): void {
  const { action, sent, untilMs } = delegated;
  startTimer(state, 'action', untilMs);
  if (sent === null || !isDue(state, 'action', delegated.repeatAtMs)) return;
  const { to, message, atMs } = sent;
  const isCurrent = message.epoch === leadsEpoch(state) && isAwaited(state, action.kind, action.server);
  const [heard, withinMs] = [latestHeard(state, to), Math.floor(atMs + message.withinMs - state.now)];
  delegated.repeatAtMs = state.now + writeMs(state);
  if (!isCurrent || heard === null || withinMs <= 0) return;
  const [{ groupState }, known] = [state.record, versionOf(state, to)];
  if (groupState && compareGroupStates(groupState, known) > 0) send(state, to, { kind: 'groupState', groupState });
  send(state, to, { ...message, heard, withinMs });
}

/** The local monitor's latest link heartbeat and a lower bound on its age; null if that monitor is absent. */
function latestHeard(state: State, localMonitor: MonitorId): ActionRequest['heard'] | null {
  const { heardSeq, heardAtMs } = linkTo(state.liveness, localMonitor);
  if (!isPresent(state, localMonitor) || !Number.isFinite(heardAtMs)) return null;
  return { seq: heardSeq, agoMs: Math.floor(CLOCK_DRIFT_FACTOR * (state.now - heardAtMs)) };
}

/** Fails the delegated action if its local monitor is absent, has exited or has timed out. */
export function expireAction(state: State): void {
  if (state.delegated === null) return;
  const { action, sent, untilMs } = state.delegated;
  if (state.now < untilMs && (sent === null || state.peers.get(sent.to)?.hasClosed === false)) return;
  state.delegated = null;
  const { kind, server } = action;
  if (sent === null) failAction(state, kind, server, { kind: 'localMonitorAbsent', server });
  else failAction(state, kind, server, { kind: 'localMonitorLate', localMonitor: sent.to });
}

/** Ends the delegated action. Numbers start again when a monitor restarts, but it then leads another epoch. */
export function onActionReply(state: State, from: MonitorId, reply: ActionReply): void {
  const { action, sent = null } = state.delegated ?? {};
  if (action === undefined || sent?.to !== from || !isSameRequest(sent.message, reply)) return;
  state.delegated = null;
  if (reply.kind === 'actionResult') return onActionEnded(state, action.kind, action.server, reply.result);
  failAction(state, action.kind, action.server, { kind: 'localMonitorRefused', refusal: reply.refusal });
}

function isSameRequest(a: Pick<Requester, 'epoch' | 'seq'>, b: Pick<Requester, 'epoch' | 'seq'>): boolean {
  return a.epoch === b.epoch && a.seq === b.seq;
}

/** Handles a leader's request to act on the local server. A duplicate gets the original reply. */
export function onActionRequest(state: State, from: MonitorId, request: ActionRequest): void {
  const [{ accepted, refused }, { epoch, seq, action }] = [state, request];
  if (accepted !== null && isSameRequest(accepted, request))
    return void (accepted.reply && send(state, from, accepted.reply));
  if (refused !== null && isSameRequest(refused, request)) return send(state, from, refused);
  const refusal = whyNot(state, request);
  if (refusal !== null) return send(state, from, (state.refused = { kind: 'actionRefused', epoch, seq, refusal }));
  if (lacksPlan(state, request)) return;
  state.accepted = { epoch, seq, reply: null };
  kernel.noteLeader(state, epoch);
  emit(state, { kind: 'performFor', requester: { monitor: from, epoch, seq }, action });
}

/**
 * Whether a promotion must wait for the leader to repeat it, with its plan. The successor would otherwise wait for the
 * number of replicas in an older group state, which may be lower than the guaranteed one.
 */
function lacksPlan({ config, record: { groupState } }: State, { epoch, action }: ActionRequest): boolean {
  if (action.kind !== 'promote' || config.acknowledgements === undefined) return false;
  return groupState === null || (!action.isReturn && groupState.epoch < epoch);
}

/** Sends the action's result to the leader. */
export function onPerformedFor(state: State, input: InputOf<'performedFor'>): void {
  const { requester, server, result } = input;
  const reply = { kind: 'actionResult', epoch: requester.epoch, seq: requester.seq, result } as const;
  if (state.accepted !== null && isSameRequest(state.accepted, requester)) state.accepted.reply = reply;
  send(state, requester.monitor, reply);
  probeSoon(state, server);
}

/** Why this monitor refuses the leader's request, or null. */
function whyNot(state: State, { epoch, heard, withinMs, action }: ActionRequest): ActionRefusal | null {
  const { config, now, liveness, pace, record } = state;
  if (!isLocalServer(state, action.server)) return { kind: 'notLocalMonitor', monitor: config.self };
  if (isImpossible(state, epoch)) return { kind: 'epochImpossible', epoch };
  if (epoch < record.promised && isRuleOn(config, 'latest-leader-acts'))
    return { kind: 'epochPromised', epoch: record.promised };
  // When the leader sent this, at least `agoMs` had passed since that heartbeat left.
  const sentAtMs = liveness.sent.get(heard.seq) ?? Number.NEGATIVE_INFINITY;
  const isInTime = sentAtMs > pace.suspendedAtMs && now <= sentAtMs + heard.agoMs + withinMs;
  return isInTime ? null : { kind: 'tooLate' };
}

// Delegates a leader's actions to each server's local monitor: every promotion, and the other actions for engines that
// can only be controlled locally.

import type { PendingAction } from '../state/leadership.js';
import { startTimer, isDue } from '../state/timers.js';
import { isLocalServer, localMonitorOf, send, kernel } from '../kernel/index.js';
import { isImpossible } from '../consensus/epoch-check.js';
import { leadsEpoch } from '../consensus/heartbeat.js';
import { probeSoon } from '../probes/probe.js';
import { isPresent } from '../members/members.js';
import { actionTimeoutMs, writeMs } from '../links/pace.js';
import type { DelegatedAction } from '../model/action.js';
import type { Effect } from '../model/effect.js';
import type { MonitorId } from '../model/ids.js';
import type { Input } from '../model/input.js';
import type { ActionRequest, Message } from '../model/message.js';
import type { ActionRefusal, AbortCause } from '../model/outcome.js';
import { compareGroupStates } from '../model/group-state.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { linkTo } from '../state/liveness.js';
import { endAction } from './drive.js';
import { awaitedAction } from './underway.js';
import { emit, type State } from '../state/state.js';

type Performed = Extract<Input, { readonly kind: 'performed' }>;

/**
 * Rewrites each action on a remote server as a request to its local monitor. This is transparent to the rest of the
 * core.
 */
export function delegateActions(state: State): void {
  if (state.effects.some((effect) => isDelegated(state, effect)))
    state.effects = state.effects.flatMap((effect) => (isDelegated(state, effect) ? ask(state, effect) : effect));
  maybeResendRequest(state);
  for (const { untilMs } of state.asked.open.values()) startTimer(state, 'action', untilMs);
}

function isDelegated(state: State, effect: Effect): effect is DelegatedAction {
  const isReconfiguration = effect.kind === 'follow' || effect.kind === 'hold' || effect.kind === 'resume';
  const isLocalOnly = effect.kind === 'promote' || (isReconfiguration && state.config.actsFrom === 'own-host');
  return isLocalOnly && !isLocalServer(state, effect.server);
}

/** Allows for clock drift: at least this fraction of a locally measured interval has elapsed on every other clock. */
const CLOCK_DRIFT_FACTOR = 0.9;

/** The request to the local monitor. If there is none, returns nothing, and the action fails in the next step. */
function ask(state: State, action: DelegatedAction): readonly Effect[] {
  const { asked, now } = state;
  const { kind, server } = action;
  const localMonitor = localMonitorOf(state, server);
  const epoch = leadsEpoch(state);
  const heard = localMonitor === null ? null : latestHeard(state, localMonitor);
  asked.seq += 1;
  if (localMonitor === null || epoch === null || heard === null) {
    asked.open.set(asked.seq, { action: kind, server, epoch, localMonitor: null, untilMs: now + 1 });
    return [];
  }
  const withinMs = actionTimeoutMs(state, server);
  const repeat = { action, atMs: now + writeMs(state), beginByMs: now + withinMs };
  asked.open.set(asked.seq, { action: kind, server, epoch, localMonitor, untilMs: now + 2 * withinMs, repeat });
  const message = { kind: 'actionRequest', epoch, seq: asked.seq, heard, withinMs, action } as const;
  return [{ kind: 'send', to: localMonitor, message }];
}

/**
 * Reconnecting can lose a request or its reply, so the leader resends the awaited request with its remaining time.
 * Earlier requests are not resent, because they would arrive out of order.
 */
function maybeResendRequest(state: State): void {
  const { asked, now } = state;
  const { seq } = asked;
  const { repeat, localMonitor = null, epoch = null } = asked.open.get(seq) ?? {};
  if (repeat === undefined || localMonitor === null || epoch === null || !isDue(state, 'action', repeat.atMs)) return;
  const { action } = repeat;
  const isAwaited = epoch === leadsEpoch(state) && awaitedAction(state)?.action === action.kind;
  const [heard, withinMs] = [latestHeard(state, localMonitor), Math.floor(repeat.beginByMs - now)];
  repeat.atMs = now + writeMs(state);
  if (!isAwaited || heard === null || withinMs <= 0) return;
  const { groupState } = state.record;
  const known = state.peers.get(localMonitor)?.heartbeat?.version ?? null;
  if (groupState !== null && compareGroupStates(groupState, known) > 0)
    send(state, localMonitor, { kind: 'groupState', groupState });
  send(state, localMonitor, { kind: 'actionRequest', epoch, seq, heard, withinMs, action });
}

/** The local monitor's latest link heartbeat and a lower bound on its age; null if that monitor is absent. */
function latestHeard(state: State, localMonitor: MonitorId): ActionRequest['heard'] | null {
  const { heardSeq, heardAtMs } = linkTo(state.liveness, localMonitor);
  if (!isPresent(state, localMonitor) || !Number.isFinite(heardAtMs)) return null;
  return { seq: heardSeq, agoMs: Math.floor(CLOCK_DRIFT_FACTOR * (state.now - heardAtMs)) };
}

/** Fails every action whose local monitor is absent, has exited or has timed out. */
export function expireActions(state: State): void {
  for (const [seq, { action, server, localMonitor, untilMs }] of state.asked.open) {
    const hasEnded = localMonitor !== null && state.peers.get(localMonitor)?.hasClosed !== false;
    if (state.now < untilMs && !hasEnded) continue;
    state.asked.open.delete(seq);
    const abortCause: AbortCause =
      localMonitor === null ? { kind: 'localMonitorAbsent', server } : { kind: 'localMonitorLate', localMonitor };
    endAction(state, { action, server }, { kind: 'failed', abortCause });
  }
}

/** Converts the reply to an action result; null if it is no longer awaited. */
export function onActionResult(
  state: State,
  from: MonitorId,
  { epoch, seq, result }: Extract<Message, { kind: 'actionResult' }>,
): Performed | null {
  const asked = takePendingAction(state, from, { epoch, seq });
  return asked === null ? null : { kind: 'performed', action: asked.action, server: asked.server, result };
}

export function onActionRefused(
  state: State,
  from: MonitorId,
  message: Extract<Message, { kind: 'actionRefused' }>,
): void {
  const asked = takePendingAction(state, from, message);
  const abortCause = { kind: 'localMonitorRefused', refusal: message.refusal } as const;
  if (asked !== null) endAction(state, asked, { kind: 'failed', abortCause });
}

/** Removes and returns the request that a reply belongs to, if it is still pending. */
function takePendingAction(
  state: State,
  from: MonitorId,
  { epoch, seq }: Pick<ActionRequest, 'epoch' | 'seq'>,
): PendingAction | null {
  const asked = state.asked.open.get(seq);
  // Sequence numbers reset when a monitor restarts, but it then leads a different epoch.
  if (asked === undefined || asked.localMonitor !== from || asked.epoch !== epoch) return null;
  state.asked.open.delete(seq);
  return asked;
}

/** Handles a leader's request to act on the local server. A duplicate gets the original reply. */
export function onActionRequest(state: State, from: MonitorId, act: ActionRequest): void {
  const { epoch, seq, action } = act;
  const known = state.asked.received.get(from);
  if (known?.epoch === epoch && known.seq === seq) {
    if (known.reply !== null) send(state, from, known.reply);
    return;
  }
  const refusal = whyNot(state, act);
  if (refusal === null && lacksPlan(state, act)) return;
  const reply = refusal && ({ kind: 'actionRefused', epoch, seq, refusal } as const);
  state.asked.received.set(from, { epoch, seq, reply });
  if (reply !== null) return send(state, from, reply);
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
export function onPerformedFor(state: State, input: Extract<Input, { readonly kind: 'performedFor' }>): void {
  const { requester, server, result } = input;
  const reply = { kind: 'actionResult', epoch: requester.epoch, seq: requester.seq, result } as const;
  const known = state.asked.received.get(requester.monitor);
  if (known?.epoch === requester.epoch && known.seq === requester.seq) known.reply = reply;
  send(state, requester.monitor, reply);
  probeSoon(state, server);
}

/** Why this monitor refuses the leader's request, or null. */
function whyNot(state: State, { epoch, heard, withinMs, action }: ActionRequest): ActionRefusal | null {
  const { config, now, liveness, pace, record } = state;
  if (!isLocalServer(state, action.server)) return { kind: 'notLocalMonitor', monitor: config.self };
  if (isImpossible(state, epoch)) return { kind: 'epochImpossible', epoch };
  if (epoch < record.promised && isRuleOn(config, 'latest-leader-acts')) {
    return { kind: 'epochPromised', epoch: record.promised };
  }
  // When the leader sent this, at least `agoMs` had passed since that heartbeat left.
  const sentAtMs = liveness.sent.get(heard.seq) ?? Number.NEGATIVE_INFINITY;
  const isInTime = sentAtMs > pace.suspendedAtMs && now <= sentAtMs + heard.agoMs + withinMs;
  return isInTime ? null : { kind: 'tooLate' };
}

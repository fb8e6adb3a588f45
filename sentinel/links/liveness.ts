// Schedules the heartbeats of the links (kernel/links.ts), and measures round trips and scheduling delay by them.

import type { MonitorId } from '../model/ids.js';
import type { InputOf } from '../model/input.js';
import type { LinkMessage, Load } from '../model/message.js';
import { measured, medianOf } from '../model/recent.js';
import { kernel } from '../kernel/index.js';
import { linkTo, shortestCadence, type Link, type Liveness, type LivenessEffect } from '../state/liveness.js';
import { masterHealth, type State } from '../state/state.js';
import { canLead } from '../members/members.js';
import { isOverloaded } from './pace.js';

export type LivenessInput =
  | InputOf<'linked' | 'unlinked'>
  | { readonly kind: 'received'; readonly from: MonitorId; readonly message: LinkMessage };

/**
 * Processes one input, or null if only time has passed, and returns the effects. The groups must get a `linked` or
 * `unlinked` too, and after this.
 */
export function stepLiveness(liveness: Liveness, input: LivenessInput | null, now: number): readonly LivenessEffect[] {
  passTime(liveness, now);
  if (input?.kind === 'received') onMessage(liveness, input.from, input.message);
  else if (input !== null) onLinkChanged(liveness, input.peer, input.kind === 'linked');
  const isDue = liveness.now >= liveness.sentAtMs + liveness.cadence.heartbeatMs - SLACK_MS;
  if (isDue || (input === null ? liveness.isHurried : input.kind === 'linked')) sendHeartbeat(liveness);
  const { effects } = liveness;
  liveness.effects = [];
  return effects;
}

/** Timers may fire this much early. */
const SLACK_MS = 2;
/** Ticks between the heartbeats measure the scheduling delay. */
const MAX_TICK_MS = 250;

/** When `stepLiveness` is due. A new group or new settings can bring that forward. */
export function livenessDeadline(liveness: Liveness): number {
  const [{ now, sentAtMs, dueAtMs }, { heartbeatMs }] = [liveness, liveness.cadence];
  const nextMs = Math.min(now + Math.min(MAX_TICK_MS, heartbeatMs / 2), Math.max(now, sentAtMs + heartbeatMs));
  liveness.dueAtMs = Math.min(dueAtMs, nextMs);
  return liveness.dueAtMs;
}

/** Records the group's intervals. Call it again when they change. */
export function enrol({ liveness, config, periods: { heartbeatMs, tiltTriggerMs } }: State): void {
  // A suspension is measured between two ticks, and peers must not mistake the interval for one.
  liveness.groups.set(config.group, { heartbeatMs: Math.min(heartbeatMs, tiltTriggerMs / 2), tiltTriggerMs });
  liveness.cadence = shortestCadence(liveness.groups.values());
}

/** An election may be coming, and its timeouts need current round-trip times. */
export function maybeHurry(state: State): void {
  if ((masterHealth(state)?.evidence ?? null) !== null && canLead(state)) state.liveness.isHurried = true;
}

/** Ends a group on a monitor that keeps running. Its peers would otherwise take it for asleep. */
export function leave(state: State): void {
  const { liveness, config } = state;
  kernel.leaveLinks(state);
  liveness.groups.delete(config.group);
  liveness.changes.delete(config.group);
  liveness.waiting.delete(config.group);
  liveness.cadence = shortestCadence(liveness.groups.values());
}

function onMessage(liveness: Liveness, from: MonitorId, message: LinkMessage): void {
  const { now } = liveness;
  const link = linkTo(liveness, from);
  if (now - link.activeAtMs > LONG_SILENCE_MS) {
    link.silence = { endMs: now, ms: now - link.activeAtMs };
    if (liveness.waiting.size > 0) liveness.effects.push({ kind: 'interrupted' });
  }
  link.activeAtMs = now;
  const { ack, isInterrupted, ackedAtMs } = kernel.onLinkMessage(liveness, from, message, now);
  if (isInterrupted) liveness.effects.push({ kind: 'interrupted' });
  if (ackedAtMs !== null) onAck(liveness, link, ackedAtMs);
  // An interrupted group may withdraw, and the peer must not see the count fall.
  if (ack !== null) liveness.effects.unshift({ kind: 'send', to: from, message: ack });
  if (message.kind !== 'linkHeartbeat') return;
  Object.assign(link, { heardSeq: message.seq, load: message.load });
  noteLoad(liveness, message.load);
}

/** Longer than any heartbeat interval. */
const LONG_SILENCE_MS = 2500;
/** If the network merely slows down, the silence is half the round trip. */
const QUEUED_FRACTION = 0.75;

function onAck(liveness: Liveness, link: Link, sentAtMs: number): void {
  noteRenewal(liveness, 'acknowledgement');
  const ms = liveness.now - sentAtMs;
  // A suspended or partitioned peer acknowledges queued heartbeats, which says nothing about network latency.
  const hasWaited = link.silence !== null && sentAtMs < link.silence.endMs && link.silence.ms > QUEUED_FRACTION * ms;
  // Nor does a heartbeat from before a reconnection, or before a stall of this process.
  const isCurrent = sentAtMs >= Math.max(link.changedAtMs, liveness.stall?.endMs ?? sentAtMs);
  if (isCurrent && !hasWaited) link.trips = measured(link.trips, ms);
}

function onLinkChanged(liveness: Liveness, peer: MonitorId, isUp: boolean): void {
  const { now } = liveness;
  Object.assign(linkTo(liveness, peer), { isUp, changedAtMs: now, activeAtMs: now, silence: null });
  kernel.resetLink(liveness, peer);
}

function sendHeartbeat(liveness: Liveness): void {
  const { now, load } = liveness;
  const seq = kernel.beginLinkHeartbeat(liveness, now);
  liveness.isHurried = false;
  for (const [to, { isUp, withdrawals }] of liveness.links) {
    if (isUp) liveness.effects.push({ kind: 'send', to, message: { kind: 'linkHeartbeat', seq, withdrawals, load } });
  }
  noteRenewal(liveness, 'heartbeat');
}

function noteRenewal(liveness: Liveness, cause: Liveness['latest']): void {
  liveness.latest = cause;
  liveness.effects.push({ kind: 'renewed' });
}

const PEAK_MS = 5000;
/** A monitor whose ticks are usually this late competes for a processor. */
const BUSY_LATE_MS = 20;

function noteLoad(liveness: Liveness, load: Load): void {
  if (load.lateMs >= BUSY_LATE_MS || isOverloaded(load)) liveness.busyAtMs = liveness.now;
}

/** Measures the scheduling delay. A monitor that is consistently late is starved of CPU. */
function passTime(liveness: Liveness, now: number): void {
  const { tiltTriggerMs } = liveness.cadence;
  const gapMs = now - liveness.now;
  liveness.now = Math.max(liveness.now, now);
  if (gapMs >= tiltTriggerMs) liveness.stall = { endMs: now, ms: gapMs };
  if (now < liveness.dueAtMs - SLACK_MS) return;
  const ms = Math.max(0, now - liveness.dueAtMs);
  liveness.dueAtMs = Number.POSITIVE_INFINITY;
  // A suspension is over by the time it is noticed, and does not predict the next delay.
  if (ms >= tiltTriggerMs) return;
  liveness.late = measured(liveness.late, ms);
  const lateMs = Math.round(medianOf(liveness.late));
  liveness.load = { ...liveness.load, lateMs };
  if (lateMs >= liveness.peak.ms || now - liveness.peak.atMs > PEAK_MS) liveness.peak = { ms: lateMs, atMs: now };
  noteLoad(liveness, liveness.load);
}

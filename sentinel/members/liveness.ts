// One heartbeat per link, whatever the number of groups. It repeats what each group last said to that peer, and so
// renews all leases, until a group withdraws. README.md has the safety argument.

import type { MonitorId } from '../model/ids.js';
import type { Input } from '../model/input.js';
import type { LinkMessage, Load } from '../model/message.js';
import { isRuleOn } from '../model/switchable-rules.js';
import {
  linkTo,
  type Cadence,
  type Link,
  type Liveness,
  type LivenessEffect,
  type Standing,
} from '../state/liveness-state.js';
import { measured, medianOf } from '../state/recent.js';
import { healthOf } from '../state/server-health.js';
import { canLead } from './members.js';
import { isOverloaded } from './pace.js';
import { send, type State } from '../state/state.js';

export type LivenessInput =
  | Extract<Input, { readonly kind: 'linked' | 'unlinked' }>
  | { readonly kind: 'received'; readonly from: MonitorId; readonly message: LinkMessage };

/**
 * Processes one input, or null if only time has passed, and returns the effects. The groups must get a `linked` or
 * `unlinked` too, and after this.
 */
export function stepLiveness(liveness: Liveness, input: LivenessInput | null, now: number): readonly LivenessEffect[] {
  passTime(liveness, now);
  if (input?.kind === 'received') onMessage(liveness, input.from, input.message);
  else if (input !== null) onLinkChanged(liveness, linkTo(liveness, input.peer), input.kind === 'linked');
  const isDue = liveness.now >= liveness.sentAtMs + heartbeatMsOf(liveness) - SLACK_MS;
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
  const heartbeatMs = heartbeatMsOf(liveness);
  const { now, sentAtMs, dueAtMs } = liveness;
  const nextMs = Math.min(now + Math.min(MAX_TICK_MS, heartbeatMs / 2), Math.max(now, sentAtMs + heartbeatMs));
  liveness.dueAtMs = Math.min(dueAtMs, nextMs);
  return liveness.dueAtMs;
}

/** Records the group's intervals. Call it again when they change. */
export function enrol({ liveness, config, periods: { heartbeatMs, tiltTriggerMs } }: State): void {
  const isNew = !liveness.groups.has(config.group);
  // A suspension is measured between two ticks, and peers must not mistake the interval for one.
  const cadence = { heartbeatMs: Math.min(heartbeatMs, tiltTriggerMs / 2), tiltTriggerMs };
  liveness.groups.set(config.group, cadence);
  liveness.cadence = isNew && liveness.cadence !== null ? shorter(liveness.cadence, cadence) : null;
}

/** An election may be coming, and its timeouts need current round-trip times. */
export function maybeHurry(state: State): void {
  const master = state.record.groupState?.master;
  if (master !== undefined && healthOf(state, master).evidence !== null && canLead(state))
    state.liveness.isHurried = true;
}

/** Ends a group on a monitor that keeps running. Its peers would otherwise take it for asleep. */
export function leave(state: State): void {
  const { liveness, config } = state;
  for (const peer of liveness.links.keys()) withdraw(state, peer);
  for (const { standings } of liveness.links.values()) standings.delete(config.group);
  liveness.groups.delete(config.group);
  liveness.changes.delete(config.group);
  liveness.waiting.delete(config.group);
  liveness.cadence = null;
}

/**
 * From now on the link repeats nothing that this group has said to the peer. Every later acknowledgement carries the
 * higher count, so the peer notices even if this message is lost.
 */
export function withdraw(state: State, peer: MonitorId): void {
  const link = linkTo(state.liveness, peer);
  if (isRuleOn(state.config, 'counted-withdrawals')) link.withdrawals += 1;
  send(state, peer, { kind: 'withdrawal', group: state.config.group, withdrawals: link.withdrawals });
  state.isHeartbeatDue = true;
}

/**
 * The standing of a message that the peer sent after this many withdrawals. Null if it may have withdrawn since: a
 * message can wait for its group's turn while later ones are processed.
 */
export function standingOf({ liveness, config: { group } }: State, peer: MonitorId, count: number): Standing | null {
  const { received, standings } = linkTo(liveness, peer);
  if (received === null || count < (received.byGroup.get(group) ?? received.first) || count > received.last)
    return null;
  const standing = standings.get(group) ?? { end: null };
  standings.set(group, standing);
  return standing;
}

function onMessage(liveness: Liveness, from: MonitorId, message: LinkMessage): void {
  const { now } = liveness;
  const link = linkTo(liveness, from);
  if (now - link.activeAtMs > LONG_SILENCE_MS) {
    link.silence = { endMs: now, ms: now - link.activeAtMs };
    if (liveness.waiting.size > 0) liveness.effects.push({ kind: 'interrupted' });
  }
  link.activeAtMs = now;
  checkCount(liveness, link, message);
  if (message.kind === 'linkAck') return onAck(liveness, link, message.seq);
  if (message.kind === 'withdrawal') return endStanding(link, message.group);
  Object.assign(link, { heardSeq: message.seq, heardAtMs: now, load: message.load });
  noteLoad(liveness, message.load);
  const ack = { kind: 'linkAck', seq: message.seq, withdrawals: link.withdrawals } as const;
  // An interrupted group may withdraw, and the peer must not see the count fall.
  liveness.effects.unshift({ kind: 'send', to: from, message: ack });
}

/** After a gap in the peer's withdrawals, any group may have been among them. */
function checkCount(liveness: Liveness, link: Link, message: LinkMessage): void {
  const { received } = link;
  const count = message.withdrawals;
  if (message.kind === 'withdrawal' && received !== null && count === received.last + 1) received.last = count;
  if (received?.last !== count) {
    if (link.standings.size > 0) liveness.effects.push({ kind: 'interrupted' });
    endStandings(link);
    // The count may even have fallen, if a replaced connection still delivers messages.
    link.ackedAtMs = Number.NEGATIVE_INFINITY;
    link.received = { first: count, last: count, byGroup: new Map() };
  }
  if (message.kind === 'withdrawal') link.received?.byGroup.set(message.group, count);
}

function endStandings(link: Link): void {
  for (const group of link.standings.keys()) endStanding(link, group);
}

function endStanding({ standings, heardAtMs, ackedAtMs }: Link, group: string): void {
  const standing = standings.get(group);
  if (standing !== undefined) standing.end = { heardAtMs, ackedAtMs };
  standings.delete(group);
}

/** Longer than any heartbeat interval. */
const LONG_SILENCE_MS = 2500;
/** If the network merely slows down, the silence is half the round trip. */
const QUEUED_FRACTION = 0.75;

function onAck(liveness: Liveness, link: Link, seq: number): void {
  const sentAtMs = liveness.sent.get(seq);
  if (sentAtMs === undefined || sentAtMs <= link.ackedAtMs) return;
  link.ackedAtMs = sentAtMs;
  noteRenewal(liveness, 'acknowledgement');
  const ms = liveness.now - sentAtMs;
  // A suspended or partitioned peer acknowledges queued heartbeats, which says nothing about network latency.
  const hasWaited = link.silence !== null && sentAtMs < link.silence.endMs && link.silence.ms > QUEUED_FRACTION * ms;
  // Nor does a heartbeat from before a reconnection, or before a stall of this process.
  const isCurrent = sentAtMs >= Math.max(link.changedAtMs, liveness.stall?.endMs ?? sentAtMs);
  if (isCurrent && !hasWaited) link.trips = measured(link.trips, ms);
}

function onLinkChanged({ now }: Liveness, link: Link, isUp: boolean): void {
  endStandings(link);
  Object.assign(link, { isUp, received: null, changedAtMs: now, activeAtMs: now, silence: null });
}

/** How long the send time of a heartbeat is retained, awaiting its acknowledgement. */
const ACK_TIMEOUT_MS = 20_000;

function sendHeartbeat(liveness: Liveness): void {
  const { sent, now, load } = liveness;
  const seq = (liveness.seq += 1);
  liveness.sentAtMs = now;
  liveness.isHurried = false;
  sent.set(seq, now);
  for (const [older, atMs] of sent) {
    if (now - atMs <= ACK_TIMEOUT_MS) break;
    sent.delete(older);
  }
  for (const [to, { isUp, withdrawals }] of liveness.links) {
    if (isUp) liveness.effects.push({ kind: 'send', to, message: { kind: 'linkHeartbeat', seq, withdrawals, load } });
  }
  // A sole voter needs no acknowledgement.
  noteRenewal(liveness, 'heartbeat');
}

function noteRenewal(liveness: Liveness, cause: Liveness['latest']): void {
  liveness.latest = cause;
  liveness.renewals += 1;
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
  const { tiltTriggerMs } = cadenceOf(liveness);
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

/** The interval of the link heartbeats. */
export function heartbeatMsOf(liveness: Liveness): number {
  return cadenceOf(liveness).heartbeatMs;
}

const LONGEST: Cadence = { heartbeatMs: 1000, tiltTriggerMs: 2000 };

function cadenceOf(liveness: Liveness): Cadence {
  return (liveness.cadence ??= [...liveness.groups.values()].reduce(shorter, LONGEST));
}

function shorter(a: Cadence, b: Cadence): Cadence {
  return {
    heartbeatMs: Math.min(a.heartbeatMs, b.heartbeatMs),
    tiltTriggerMs: Math.min(a.tiltTriggerMs, b.tiltTriggerMs),
  };
}

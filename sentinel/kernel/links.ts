// One heartbeat per link, whatever the number of groups. Its acknowledgement renews every grant that the voter has not
// withdrawn, and each message counts the withdrawals, so that a lost one is noticed.

import { isRuleOn } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import type { LinkMessage } from '../model/message.js';
import { send, type Kernel, type Link, type Links, type Standing } from './state.js';

/** Where a run starts to number its messages: in µs, faster than any run counts, so that no earlier run has got there. */
export function firstNumber(unixMs: number): number {
  return Math.round(1000 * unixMs);
}

export function createLinks(unixMs: number): Omit<Links, 'links'> {
  return { seq: firstNumber(unixMs), sentAtMs: Number.NEGATIVE_INFINITY, sent: new Map(), renewals: 0 };
}

/** The count differs between runs, so that a restart looks like a lost withdrawal. */
export function createLink(startedAtUnixMs: number): Link {
  const never = Number.NEGATIVE_INFINITY;
  const withdrawals = firstNumber(startedAtUnixMs);
  return { heardAtMs: never, ackedAtMs: never, withdrawals, received: null, standings: new Map() };
}

/** How long the send time of a heartbeat is retained, awaiting its acknowledgement. */
const ACK_TIMEOUT_MS = 20_000;

/** Returns the number of a heartbeat that is sent now, or later. */
export function beginHeartbeat(links: Links, now: number): number {
  links.seq += 1;
  links.sentAtMs = now;
  links.sent.set(links.seq, now);
  for (const [older, atMs] of links.sent) {
    if (now - atMs <= ACK_TIMEOUT_MS) break;
    links.sent.delete(older);
  }
  // A sole voter needs no acknowledgement.
  links.renewals += 1;
  return links.seq;
}

export interface LinkNews {
  /** The response to a heartbeat. */
  readonly ack: LinkMessage | null;
  /** Whether a withdrawal was lost, which has ended the renewals of all groups. */
  readonly isInterrupted: boolean;
  /** When the heartbeat was sent that has just been acknowledged for the first time; otherwise null. */
  readonly ackedAtMs: number | null;
}

export function onLinkMessage(links: Links, from: MonitorId, message: LinkMessage, now: number): LinkNews {
  const link = links.links.get(from);
  const news = { ack: null, isInterrupted: link !== undefined && checkCount(link, message), ackedAtMs: null };
  if (link === undefined) return news;
  if (message.kind === 'withdrawal') {
    endStanding(link, message.group);
    return news;
  }
  if (message.kind === 'linkHeartbeat') {
    link.heardAtMs = Math.max(link.heardAtMs, now);
    return { ...news, ack: { kind: 'linkAck', seq: message.seq, withdrawals: link.withdrawals } };
  }
  const sentAtMs = links.sent.get(message.seq);
  if (sentAtMs === undefined || sentAtMs <= link.ackedAtMs) return news;
  link.ackedAtMs = sentAtMs;
  links.renewals += 1;
  return { ...news, ackedAtMs: sentAtMs };
}

/** A connection has opened or closed. */
export function resetLink(links: Links, peer: MonitorId): void {
  const link = links.links.get(peer);
  if (link === undefined) return;
  endStandings(link);
  link.received = null;
}

/** From now on the link repeats nothing that this group has said to the peer. */
export function withdraw(kernel: Kernel, peer: MonitorId): void {
  const link = kernel.liveness.links.get(peer);
  if (link === undefined) return;
  if (isRuleOn(kernel.config, 'counted-withdrawals')) link.withdrawals += 1;
  send(kernel, peer, { kind: 'withdrawal', group: kernel.config.group, withdrawals: link.withdrawals });
  kernel.isHeartbeatDue = true;
}

/** Ends a group on a monitor that keeps running. */
export function leaveLinks(kernel: Kernel): void {
  for (const [peer, link] of kernel.liveness.links) {
    withdraw(kernel, peer);
    endStanding(link, kernel.config.group);
  }
}

/**
 * The standing of a message that the peer sent after this many withdrawals. Null if it may have withdrawn since: a
 * message can wait for its group's turn while later ones are processed.
 */
export function standingOf({ liveness, config: { group } }: Kernel, peer: MonitorId, count: number): Standing | null {
  const link = liveness.links.get(peer);
  if (link === undefined || link.received === null) return null;
  const { first, last, byGroup } = link.received;
  if (count < (byGroup.get(group) ?? first) || count > last) return null;
  const standing = link.standings.get(group) ?? { end: null };
  link.standings.set(group, standing);
  return standing;
}

/** After a gap in the peer's withdrawals, any group may have been among them. Returns whether that ended a standing. */
function checkCount(link: Link, message: LinkMessage): boolean {
  const { received } = link;
  const count = message.withdrawals;
  if (message.kind === 'withdrawal' && received !== null && count === received.last + 1) received.last = count;
  const isInterrupted = received?.last !== count && link.standings.size > 0;
  if (received?.last !== count) {
    endStandings(link);
    // The count may even have fallen, if a replaced connection still delivers messages.
    link.ackedAtMs = Number.NEGATIVE_INFINITY;
    link.received = { first: count, last: count, byGroup: new Map() };
  }
  if (message.kind === 'withdrawal') link.received?.byGroup.set(message.group, count);
  return isInterrupted;
}

function endStandings(link: Link): void {
  for (const group of link.standings.keys()) endStanding(link, group);
}

function endStanding({ standings, heardAtMs, ackedAtMs }: Link, group: string): void {
  const standing = standings.get(group);
  if (standing !== undefined) standing.end = { heardAtMs, ackedAtMs };
  standings.delete(group);
}

// What all groups of one monitor share: the heartbeats on its links, its scheduling delay, and the number of its groups.

import { clamp } from '../model/config.js';
import type { MonitorId } from '../model/ids.js';
import type { LinkMessage, Load } from '../model/message.js';
import type { Recent } from '../model/recent.js';
import { createLink, createLinks, type LinksView, type LinkView } from '../kernel/index.js';
import { NEVER } from './timers.js';

/** Times are monotonic ms. */
export interface Liveness extends Omit<LinksView, 'links'>, Shared {}

const NO_LOAD: Load = { lateMs: 0, backlogMs: 0, postponedMs: 0 };

class Shared {
  /** When this monitor was last known to be running. */
  now = 0;
  /** The running groups by name, and the shortest of their intervals. */
  readonly groups = new Map<string, Cadence>();
  cadence = shortestCadence([]);
  /** Since when each group has been between an election and a writable master. */
  readonly changes = new Map<string, number>();
  /** The groups that can only wait: for their turn to hold an election, or for a majority. */
  readonly waiting = new Set<string>();
  /** Whether the next tick sends a heartbeat before the interval has passed. */
  isHurried = false;
  readonly startedAtUnixMs: number = 0;
  /** The latest cause of a renewal. */
  latest: 'heartbeat' | 'acknowledgement' = 'heartbeat';
  /** When the next tick is due, and how late the latest ticks came. */
  dueAtMs = Number.POSITIVE_INFINITY;
  late: Recent = [];
  /** The highest median delay of the last seconds. */
  peak = { ms: 0, atMs: NEVER };
  /** When this monitor or a peer was last short of CPU time. */
  busyAtMs = NEVER;
  /** The latest suspension of this process; null if there was none. */
  stall: { readonly endMs: number; readonly ms: number } | null = null;
  load = NO_LOAD;
  readonly links = new Map<MonitorId, Link>();
  effects: LivenessEffect[] = [];
}

/** A group's intervals of the same names. */
export interface Cadence {
  readonly heartbeatMs: number;
  readonly tiltTriggerMs: number;
}

export function shortestCadence([...all]: Iterable<Cadence>): Cadence {
  const heartbeatMs = Math.min(1000, ...all.map((each) => each.heartbeatMs));
  return { heartbeatMs, tiltTriggerMs: Math.min(2000, ...all.map((each) => each.tiltTriggerMs)) };
}

export type LivenessEffect =
  | { readonly kind: 'send'; readonly to: MonitorId; readonly message: LinkMessage }
  /** Call `renew` for every group. */
  | { readonly kind: 'renewed' }
  /** A withdrawal was lost, or a silent peer is back: call `tick` for every group. */
  | { readonly kind: 'interrupted' };

/** What this monitor knows of a peer, whatever the group. It outlasts the connection. */
export interface Link extends LinkView {
  isUp: boolean;
  /** The number of the peer's latest heartbeat. */
  heardSeq: number;
  /** The latest round-trip times. */
  trips: Recent;
  /** When the link last came up or went down. */
  changedAtMs: number;
  /** When the peer last sent anything, or the link came up. */
  activeAtMs: number;
  /** The last long time without a message from it, and when that ended; null if this connection has had none. */
  silence: { readonly endMs: number; readonly ms: number } | null;
  load: Load;
}

export function createLiveness({ now, unixOffsetMs }: { now: number; unixOffsetMs: number }): Liveness {
  const startedAtUnixMs = Math.max(0, Math.round(now + unixOffsetMs));
  return Object.assign(new Shared(), createLinks(startedAtUnixMs), { now, startedAtUnixMs });
}

/** Creates the entry on first use. */
export function linkTo({ links, startedAtUnixMs, now }: Liveness, peer: MonitorId): Link {
  const known = links.get(peer);
  if (known !== undefined) return known;
  const times = { changedAtMs: now, activeAtMs: now, ...createLink(startedAtUnixMs) };
  const link: Link = { isUp: false, heardSeq: 0, trips: [], silence: null, load: NO_LOAD, ...times };
  links.set(peer, link);
  return link;
}

/** The longest that urgent steps wait, on this monitor or on a connected peer. */
export function longestBacklogMs({ load: own, links }: Liveness): number {
  let { backlogMs } = own;
  for (const { isUp, load } of links.values()) if (isUp) backlogMs = Math.max(backlogMs, load.backlogMs);
  return backlogMs;
}

/** The spacing of costly probes grows with the number of groups, so that their total cost stops growing. */
const SPACING_MS = { perGroup: 50, max: 10_000 };

/** The minimum interval between costly probes of one server that are not urgent. */
export function spacingMs({ groups }: Liveness, cost = 1): number {
  return Math.min(SPACING_MS.max, cost * SPACING_MS.perGroup * groups.size);
}

/** With this many other groups, waking them all at once keeps a monitor busy for a noticeable time. */
const CROWD = 20;

/**
 * How much a reaction costs because the monitor's other groups would react too: from 0 for a lone group to 1. It scales
 * intervals and allowances, and never changes a rule.
 */
export function crowding({ groups }: Liveness): number {
  return clamp((groups.size - 1) / CROWD, 0, 1);
}

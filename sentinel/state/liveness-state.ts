// What all groups of one monitor share: the heartbeats on its links, and its own scheduling delay. The rules are in
// members/liveness.ts.

import type { MonitorId } from '../model/ids.js';
import type { LinkMessage, Load } from '../model/message.js';
import type { Recent } from './recent.js';

/** Times are monotonic ms. */
export interface Liveness {
  /** When this monitor was last known to be running. */
  now: number;
  /** The running groups by name, and the shortest of their intervals; null after a change. */
  readonly groups: Map<string, Cadence>;
  cadence: Cadence | null;
  /** Since when each group has been between an election and a writable master. */
  readonly changes: Map<string, number>;
  /** The groups that can only wait: for their turn to hold an election, or for a majority. */
  readonly waiting: Set<string>;
  /** The number of the latest heartbeat, and when that was sent. It starts like `Pace.seq`. */
  seq: number;
  sentAtMs: number;
  /** The send times of recent heartbeats, by number. */
  readonly sent: Map<number, number>;
  /** Whether the next tick sends a heartbeat before the interval has passed. */
  isHurried: boolean;
  /** Where the counts of withdrawals begin. It differs between runs, so that a restart looks like a lost withdrawal. */
  readonly firstCount: number;
  /** Grows whenever a lease may have been renewed, and the latest cause of that. */
  renewals: number;
  latest: 'heartbeat' | 'acknowledgement';
  /** When the next tick is due, and how late the latest ticks came. */
  dueAtMs: number;
  late: Recent;
  /** The highest median delay of the last seconds. */
  peak: { readonly ms: number; readonly atMs: number };
  /** When this monitor or a peer was last short of CPU time. */
  busyAtMs: number;
  /** The latest suspension of this process; null if there was none. */
  stall: { readonly endMs: number; readonly ms: number } | null;
  load: Load;
  readonly links: Map<MonitorId, Link>;
  effects: LivenessEffect[];
}

/** A group's intervals of the same names. */
export interface Cadence {
  readonly heartbeatMs: number;
  readonly tiltTriggerMs: number;
}

export type LivenessEffect =
  | { readonly kind: 'send'; readonly to: MonitorId; readonly message: LinkMessage }
  /** Call `renew` for every group. */
  | { readonly kind: 'renewed' }
  /** A withdrawal was lost, or a silent peer is back: call `tick` for every group. */
  | { readonly kind: 'interrupted' };

/** What this monitor knows of a peer, whatever the group. It outlasts the connection. */
export interface Link {
  isUp: boolean;
  /** The peer's latest heartbeat, and when that was acknowledged. */
  heardSeq: number;
  heardAtMs: number;
  /** When the latest heartbeat that the peer has acknowledged was sent. */
  ackedAtMs: number;
  /** The latest round-trip times. */
  trips: Recent;
  /** When the link last came up or went down. */
  changedAtMs: number;
  /** When the peer last sent anything, or the link came up. */
  activeAtMs: number;
  /** The last long time without a message from it, and when that ended; null if this connection has had none. */
  silence: { readonly endMs: number; readonly ms: number } | null;
  load: Load;
  /** The count of withdrawals sent to the peer. */
  withdrawals: number;
  /** The peer's withdrawals that were received without a gap; null until it has reported its count. */
  received: { readonly first: number; last: number; readonly byGroup: Map<string, number> } | null;
  /** By group. */
  readonly standings: Map<string, Standing>;
}

/** While it lasts, the heartbeats and acknowledgements of a peer repeat its latest heartbeat and grant in one group. */
export interface Standing {
  /** The times of the link when it ended; null while it lasts. */
  end: Pick<Link, 'heardAtMs' | 'ackedAtMs'> | null;
}

const NO_LOAD: Load = { lateMs: 0, backlogMs: 0, postponedMs: 0 };

/** More withdrawals per ms than any run can send. */
const COUNTS_PER_MS = 1000;

export function createLiveness({ now, unixOffsetMs }: { now: number; unixOffsetMs: number }): Liveness {
  const unixMs = Math.max(0, Math.round(now + unixOffsetMs));
  return {
    now,
    groups: new Map(),
    cadence: null,
    changes: new Map(),
    waiting: new Set(),
    seq: unixMs,
    sentAtMs: Number.NEGATIVE_INFINITY,
    sent: new Map(),
    isHurried: false,
    firstCount: COUNTS_PER_MS * unixMs,
    renewals: 0,
    latest: 'heartbeat',
    dueAtMs: Number.POSITIVE_INFINITY,
    late: [],
    peak: { ms: 0, atMs: now },
    busyAtMs: Number.NEGATIVE_INFINITY,
    stall: null,
    load: NO_LOAD,
    links: new Map(),
    effects: [],
  };
}

/** Creates the entry on first use. */
export function linkTo({ links, firstCount, now }: Liveness, peer: MonitorId): Link {
  const known = links.get(peer);
  if (known !== undefined) return known;
  const link: Link = {
    isUp: false,
    heardSeq: 0,
    heardAtMs: Number.NEGATIVE_INFINITY,
    ackedAtMs: Number.NEGATIVE_INFINITY,
    trips: [],
    changedAtMs: now,
    activeAtMs: now,
    silence: null,
    load: NO_LOAD,
    withdrawals: firstCount,
    received: null,
    standings: new Map(),
  };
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
export function spacingMs({ groups }: Liveness): number {
  return Math.min(SPACING_MS.max, SPACING_MS.perGroup * groups.size);
}

/** The minimum interval between reports of one server whose group is at rest. */
export function reportSpacingMs(liveness: Liveness): number {
  return Math.min(SPACING_MS.max, 5 * spacingMs(liveness));
}

/** From this number, waking all groups at once would keep a monitor busy for a noticeable time. */
export const MANY_GROUPS = 20;

export function hasManyGroups({ groups }: Liveness): boolean {
  return groups.size >= MANY_GROUPS;
}

// The kernel's state. Only the transitions of index.ts change it; everything else gets a read-only view.

import { promiseMs, type CoreConfig } from '../model/config.js';
import type { Effect } from '../model/effect.js';
import { EMPTY_RECORD, type DurableRecord, type GroupState } from '../model/group-state.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import type { Message } from '../model/message.js';
import type { MuteCause } from '../model/request.js';

/** Plain data, so it can be copied and compared. Times are monotonic ms. */
export interface Kernel {
  readonly config: KernelConfig;
  readonly startedAtMs: number;
  now: number;
  record: DurableRecord;
  /** The record known to be on disk. Only this is promised to other monitors. */
  durable: DurableRecord;
  /** The latest record that is on its way to the disk; null if there is none. */
  writing: DurableRecord | null;
  /** Why the disk cannot keep promises; null if it can. */
  muted: MuteCause | null;
  /** Started without persistent state: takes no part in votes until it has learned what it may have promised. */
  isRecovering: boolean;
  /** When a voter has proven that this host was removed, although the group state still lists it; otherwise null. */
  removedAtUnixMs: number | null;
  /** This run's latest campaign, or null. */
  term: Term | null;
  /** This run's latest write as a leader, and the other voters that have it on disk; null if there was none. */
  written: { readonly groupState: GroupState; readonly stored: Set<MonitorId> } | null;
  /** The epoch in which the outgoing master's local monitor has confirmed its fence, and whether to this monitor. */
  fenceWord: { readonly epoch: Epoch; readonly isDirect: boolean } | null;
  readonly promises: Promises;
  readonly lease: Lease;
  readonly fence: Fence;
  /** Shared by all groups of this monitor. */
  readonly liveness: Links;
  readonly localMonitors: LocalMonitorCache;
  effects: Effect[];
  /** Whether something that a heartbeat carries has changed. */
  isHeartbeatDue: boolean;
}

/** No guarantee depends on two monitors having the same settings, or on their staying the same. */
export type KernelConfig = Pick<CoreConfig, 'group' | 'self' | 'servers' | 'voters' | 'quorum' | 'lease' | 'sabotage'>;

export interface Term {
  readonly epoch: Epoch;
  /** The sets of voters that were asked. Each of them decides by a majority of its own. */
  readonly electorates: readonly (readonly MonitorId[])[];
  /** The other voters that have granted their vote. */
  readonly votes: Set<MonitorId>;
  isElected: boolean;
  /** Whether this leader has written a group state under which the master's local monitor can get a new lease. */
  hasLeasedOut: boolean;
  /** Whether this leader has demoted the master, or powered its host off, under the present plan. */
  hasStoppedMaster: boolean;
}

/** What this monitor has promised as a voter. */
export interface Promises {
  /** Until then this voter may be bound by promises of its last run, which are not on disk. */
  owedUntilMs: number;
  /** The longest lease that was asked for or promised since `sinceMs`. An earlier one may be as long as the record says. */
  recent: { readonly sinceMs: number; readonly maxMs: number };
  /** Null if this voter gave none in this run, or if its holder has released it. */
  given: Given | null;
  /** The highest number of a heartbeat whose request this voter has granted, by sender. */
  readonly grantedSeq: Map<MonitorId, number>;
  /** Promises under earlier group states that still run. They count for the voters of those group states. */
  earlier: readonly Given[];
}

/** A promise not to replace the master of `localMonitor`, and the group state under which it was given. */
export interface Given {
  readonly localMonitor: MonitorId;
  /** The start of its uninterrupted renewals. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly lengthMs: number;
  /** Whether each heartbeat on the link extends it to `lengthMs` again. */
  readonly isRenewed: boolean;
  readonly groupState: GroupState;
}

/** What the voters have promised to this monitor. */
export interface Lease {
  /** What this monitor is asking for; null if it wants no lease. */
  request: (LeaseTerms & { readonly groupState: GroupState }) | null;
  /** The number of the latest heartbeat that carried a request. */
  seq: number;
  /** The recent requests, by heartbeat number. */
  readonly asked: Map<number, LeaseTerms & { readonly atMs: number }>;
  /** The grants that the links renew, by voter. */
  readonly grants: Map<MonitorId, LeaseTerms & { readonly standing: Standing }>;
  /** The value of `Links.renewals` that was last applied. */
  renewals: number;
  /** Until when each voter keeps its promise, by this monitor's clock and with the margin taken off. */
  readonly promisedUntilMs: Map<MonitorId, number>;
  /** When the promises of a majority expire. */
  heldUntilMs: number;
}

export interface LeaseTerms {
  readonly lengthMs: number;
  /** The length without the margin for clock drift. */
  readonly usableMs: number;
}

/** What this monitor knows of its local server. */
export interface Fence {
  /** `unknown` until the server's current process has been fenced or unfenced. */
  state: 'unknown' | 'fencing' | 'fenced' | 'unfencing' | 'unfenced';
  sinceMs: number;
  /** False from a fence, an exit or a demotion until the next unfence. A process that starts accepts no writes. */
  mayBeOpen: boolean;
  /** `arming`: an unfence is about to show whether it is armed. `disarmed`: it stays so while the server is unfenced. */
  watchdog: 'unknown' | 'arming' | 'armed' | 'disarmed';
  /** How many actions of each kind have not ended. Only the result of the latest one is evidence. */
  readonly pending: { fence: number; unfence: number };
}

/** The heartbeats between this monitor and its peers, which renew the leases of all groups. */
export interface Links {
  /** The number of the latest heartbeat, and when that was sent. */
  seq: number;
  sentAtMs: number;
  /** The send times of recent heartbeats, by number. */
  readonly sent: Map<number, number>;
  /** Grows whenever a lease may have been renewed. */
  renewals: number;
  readonly links: ReadonlyMap<MonitorId, Link>;
}

/** It outlasts the connection. */
export interface Link {
  /** When the peer's latest heartbeat was acknowledged. */
  heardAtMs: number;
  /** When the latest heartbeat that the peer has acknowledged was sent. */
  ackedAtMs: number;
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

/** Results of `localMonitorOf`, which each step looks up many times. */
export interface LocalMonitorCache {
  /** The group state, or before the first one the settings, for which they are valid. */
  source: GroupState | KernelConfig | null;
  readonly byServer: Map<ServerId, MonitorId | null>;
  /** The server of which this monitor is the local monitor; null until that was looked up. */
  own: { readonly server: ServerId | null } | null;
}

/** A deeply read-only type. */
type View<T> = T extends string | number | boolean | null | undefined | GroupState | DurableRecord
  ? T
  : T extends ReadonlyMap<infer Key, infer Value>
    ? ReadonlyMap<Key, View<Value>>
    : T extends ReadonlySet<infer Value>
      ? ReadonlySet<Value>
      : { readonly [Key in keyof T]: View<T[Key]> };

type Shared = 'config' | 'localMonitors' | 'effects' | 'isHeartbeatDue';

/** The kernel as the policy sees it. The policy may add effects of its own, but no `persist`, `fence` or `unfence`. */
export interface KernelView extends View<Omit<Kernel, Shared>>, Pick<Kernel, Shared> {}

export type LinksView = View<Links>;
export type LinkView = View<Link>;
export type StandingView = View<Standing>;

interface KernelStart {
  readonly now: number;
  /** The state that the previous run persisted; null at the first start. */
  readonly record: DurableRecord | null;
}

/** Promises of the last run are taken to be as long as the longest lease on record or, without one, the configured one. */
export function createKernel(
  config: KernelConfig,
  { now, record }: KernelStart,
): Omit<KernelView, 'config' | 'liveness'> {
  const owedUntilMs = now + (record?.longestLeaseMs ?? promiseMs(config));
  const never = Number.NEGATIVE_INFINITY;
  const votes = { term: null, written: null, fenceWord: null };
  const promised = { grants: new Map(), renewals: 0, promisedUntilMs: new Map(), heldUntilMs: never };
  return {
    startedAtMs: now,
    now,
    record: record ?? EMPTY_RECORD,
    durable: record ?? EMPTY_RECORD,
    writing: null,
    muted: null,
    isRecovering: record === null,
    removedAtUnixMs: null,
    ...votes,
    promises: { owedUntilMs, recent: { sinceMs: now, maxMs: 0 }, given: null, grantedSeq: new Map(), earlier: [] },
    lease: { request: null, seq: 0, asked: new Map(), ...promised },
    fence: { state: 'unknown', sinceMs: now, mayBeOpen: true, watchdog: 'unknown', pending: { fence: 0, unfence: 0 } },
    localMonitors: { source: null, byServer: new Map(), own: null },
    effects: [],
    isHeartbeatDue: true,
  };
}

export function send({ effects }: Pick<Kernel, 'effects'>, to: MonitorId, message: Message): void {
  effects.push({ kind: 'send', to, message });
}

// The group state that the monitors agree on, with its ordering and validation, and the record that holds it on disk.

import type { Epoch, MonitorId, ServerId } from './ids.js';
import type { Position } from './position.js';

/**
 * The agreed record of a group, a register that only the leader of `epoch` writes.
 *
 * - `stable`: `master` serves; `target` is null.
 * - `promoting`: `master` is lost and `target` is being promoted in its place.
 * - `switchover`: `master` is healthy and gives its role to `target` without losing a write.
 */
export interface GroupState extends Membership {
  /** Epoch of the leader that wrote this version. */
  readonly epoch: Epoch;
  /** Incremented by every write. Group states are ordered by (epoch, version). */
  readonly version: number;
  readonly phase: Phase;
  /** The server that holds the role. In `promoting` the lost one. Absent if the group has no servers. */
  readonly master?: ServerId | undefined;
  /** The server that is to become master; null exactly when the phase is `stable`. */
  readonly target: ServerId | null;
  /**
   * The pending membership, or null. Its voters differ from `voters` by at most one. Until the change completes, every
   * decision needs a majority of both.
   */
  readonly next: Membership | null;
  /** An operator has paused automatic failovers; null if not. */
  readonly pause: Pause | null;
  /**
   * The target or master of a forced promotion; absent once another server has the role. Other servers may have data
   * that it is missing, in lineages that cannot be compared with its own.
   */
  readonly forced?: ServerId | undefined;
  /**
   * The master's position at its promotion: the first high-water mark, which also tells two tenures of one server
   * apart. It lists the ancestors that only the leader saw, as when the master fetched writes from a source.
   */
  readonly firstPosition?: Position | undefined;
  /**
   * Consecutive masters that failed before proving stable, oldest first; at most `MAX_SHORT_LIVED`, absent if none.
   * Ignored once the current master has proven stable.
   */
  readonly shortLived?: readonly ServerId[] | undefined;
  /** With `rejoin: manual`: the first server of the order, if it was lost as the master; absent if it was not. */
  readonly failed?: Failure | undefined;
  /** When the master or the order last changed: Unix time in ms, by the clock of the leader that wrote it. */
  readonly sinceUnixMs: number;
  /** Absent if the engine has no synchronous replication. */
  readonly acknowledgements?: Acknowledgements | undefined;
  /** The value in force. A majority had stored it as the proposal before any monitor saw it here, so it is final. */
  readonly value?: Value | undefined;
  /** Its next revision. A leader that finds one completes it. */
  readonly proposal?: Value | undefined;
  readonly restore?: Restore | undefined;
  /** The local monitor of a fixed master. Of the two `voters`, only its votes and promises count. */
  readonly soleVoter?: MonitorId | undefined;
  /**
   * The master may accept writes without an armed watchdog, so the end of its lease does not show that it has stopped.
   * It lasts until its local monitor has armed the watchdog, or another server is the master.
   */
  readonly isDisarmed?: true | undefined;
}

/** The fields that a leader changes in one version. The phase is `stable` unless it is given. */
export type Amendment = Partial<Omit<GroupState, keyof Version | 'sinceUnixMs' | 'value' | 'shortLived' | 'failed'>>;

/** A replacement of the group's data that an operator has begun. No server is promoted or repointed automatically. */
export interface Restore {
  /** Gets the new data, and becomes master by a forced promotion. */
  readonly server: ServerId;
  /** The server whose present data is saved first. */
  readonly saved: ServerId;
  /** Opaque to the core. Null if `server` has the new data already. */
  readonly backup: string | null;
  /** The master is fenced until the promotion, which begins the last step. */
  readonly step: 'saving' | 'loading' | 'loaded' | 'rebuilding';
}

/** Numbers of synchronous replicas. They differ only during a change, and `required` is never the smaller. */
export interface Acknowledgements {
  /** How many the master is told to wait for. */
  readonly required: number;
  /** How many have every acknowledged write. A failover relies on this number. */
  readonly guaranteed: number;
}

/**
 * What a group stores for its user, who replaces it by compare-and-set on the revision: the cluster configuration, or
 * the checkpoint of a master's program.
 */
export interface Value {
  /** Counts from 1. */
  readonly revision: number;
  /** The feature level of the cluster; 0 in a group. It never falls, and rises only if every voter supports the new one. */
  readonly level: number;
  /** Opaque to the core; at most `MAX_VALUE_LENGTH` characters. */
  readonly text: string;
}

/** Two revisions must fit into one message between monitors. */
export const MAX_VALUE_LENGTH = 300_000;

/** A suspension of automatic failover. */
export interface Pause {
  /** How long it lasts. The monitors count this time on their monotonic clocks (`maintenance/restrictions.ts`). */
  readonly forMs: number;
  /** The planned end, for display only: Unix time in ms, by the clock of the monitor that received the request. */
  readonly untilUnixMs: number;
  /** Supplied by the operator. */
  readonly reason: string;
  /** The revision of the cluster configuration that would remove the group. An operator's pause has none. */
  readonly revision?: number | undefined;
}

/** A pause as displayed. */
export type PauseNotice = Omit<Pause, 'forMs'>;

/** A failed master that awaits a manual rejoin. */
export interface Failure {
  readonly server: ServerId;
  /** The leader that replaced it. */
  readonly by: MonitorId;
  /** Unix time in ms, by that leader's clock. */
  readonly atUnixMs: number;
}

export interface Membership {
  /** The operator's list: every server of the group, first the preferred master. */
  readonly order: readonly ServerId[];
  /** The monitors whose majority decides. */
  readonly voters: readonly MonitorId[];
  /** Removed hosts, oldest first; at most `MAX_FORMER`. Each is informed when it returns. */
  readonly former: readonly Former[];
}

/** A host that was removed. */
export interface Former {
  readonly monitor: MonitorId | null;
  readonly server: ServerId | null;
  /** Unix time in ms, by the clock of the leader that removed it. */
  readonly atUnixMs: number;
}

export const MAX_FORMER = 16;

export const MAX_SHORT_LIVED = 16;

/** Applies separately to servers and to voters. */
export const MAX_MEMBERS = 64;

export type Phase = 'stable' | 'promoting' | 'switchover';

/** Negative when `a` is older than `b`, 0 when they are the same version; null is older than every group state. */
export function compareGroupStates(a: Version | null, b: Version | null): number {
  if (a === null || b === null) return Number(a !== null) - Number(b !== null);
  return a.epoch - b.epoch || a.version - b.version;
}

/** The version, by which group states are ordered. */
export interface Version {
  readonly epoch: Epoch;
  readonly version: number;
}

/** Whether no change of the master, the members or the value is in progress. */
export function isAtRest({ phase, next, proposal }: GroupState): boolean {
  return phase === 'stable' && next === null && proposal === undefined;
}

/** The server whose forced promotion is in progress; null if there is none. */
export function forcedTarget(groupState: GroupState | null): ServerId | null {
  return groupState?.phase === 'promoting' && groupState.forced === groupState.target ? groupState.target : null;
}

/** Validates a group state from outside: whether a leader could have written it. */
export function isWellFormed({ phase, master, target, order, voters, next, soleVoter }: GroupState): boolean {
  if (soleVoter !== undefined && (voters.length !== 2 || !voters.includes(soleVoter))) return false;
  if ((master === undefined) !== (order.length === 0)) return false;
  const named = [master ?? [], target ?? []].flat();
  const isWhole = coversServers(named, { order, voters }) && (next === null || coversServers(named, next));
  return isWhole && (target === null) === (phase === 'stable') && (next === null || isOneStep(voters, next.voters));
}

/** Whether the voters differ by one at most. Then any majority of `a` shares a voter with any majority of `b`. */
export function isOneStep(a: readonly MonitorId[], b: readonly MonitorId[]): boolean {
  const differing = a.filter((voter) => !b.includes(voter)).length + b.filter((voter) => !a.includes(voter)).length;
  return differing <= 1;
}

function coversServers(named: readonly ServerId[], { order, voters }: Pick<Membership, 'order' | 'voters'>): boolean {
  const hasDuplicates = new Set(order).size < order.length || new Set(voters).size < voters.length;
  return named.every((server) => order.includes(server)) && voters.length > 0 && !hasDuplicates;
}

export function isSameOrder(a: readonly ServerId[], b: readonly ServerId[]): boolean {
  return a.length === b.length && a.every((server, index) => server === b[index]);
}

export interface DurableRecord {
  /** The highest epoch in which this monitor voted or accepted a write. */
  readonly promised: Epoch;
  /** The candidate that this monitor voted for in `promised`; null if it only accepted that leader's write. */
  readonly votedFor: MonitorId | null;
  readonly groupState: GroupState | null;
  /** The highest position at which this monitor saw the current master; no successor may hold much less. */
  readonly highWaterMark: Position | null;
  /** The highest timeline that any monitor has seen in the group; absent if lineages have no numbers. */
  readonly highestTimeline?: number | undefined;
  /** The longest lease that this voter may have promised and that may still run; 0 when there was none. */
  readonly longestLeaseMs: number;
  /** A lower bound on the elapsed part of the pause. Default: 0. */
  readonly pausedMs?: number | undefined;
}

/** The record of a monitor that has promised nothing. */
export const EMPTY_RECORD: DurableRecord = {
  promised: 0 as Epoch,
  votedFor: null,
  groupState: null,
  highWaterMark: null,
  longestLeaseMs: 0,
};

import { isImpossible } from './epoch-check.js';
import type { Write } from '../state/leadership.js';
import { leadsEpoch } from './heartbeat.js';
import { isFounded } from '../fencing/guard.js';
import { dropLease, onSameTable } from '../lease/lease.js';
import type { Epoch, MonitorId, ServerId } from '../model/ids.js';
import { isEnough, isMember, isPresent, promiseLack, serversOf, settledVoters } from '../members/members.js';
import { announceMembers, isBoundByFormerVoters, isSameElectorate, maybeTellRemoval } from '../members/membership.js';
import type { Written } from '../model/message.js';
import { patienceMs } from '../members/pace.js';
import type { DurableRecord } from '../model/record.js';
import { lagBehind } from '../model/position.js';
import type { Position } from '../model/report.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { announce, save, send, sendAll, type State } from '../state/state.js';
import { currentPause, noteNewPause } from '../state/pause.js';
import { recentLosses } from '../state/failures.js';
import { newReign } from '../state/reign.js';
import {
  MOST_SHORT_LIVED,
  compareTables,
  isSameOrder,
  isSound,
  type Membership,
  type Pause,
  type Phase,
  type Table,
} from '../model/table.js';
import { probeSoon, wantReports } from '../detection/probe.js';

/** What a leader changes in the table; the rest stays as it is. */
export interface TableChange {
  readonly phase: Phase;
  readonly master: ServerId;
  readonly target: ServerId | null;
  readonly order?: readonly ServerId[];
  /** Takes the place of order, voters and former members. */
  readonly members?: Membership;
  /** If left out, it stays as it is. */
  readonly pause?: Pause | null | undefined;
  /** The planned next members; if left out, they stay as they are. */
  readonly next?: Membership | null;
  /** If left out, it stays for as long as that server is the master. */
  readonly forced?: ServerId | undefined;
}

/** The next version of the table, as the leader of `epoch` writes it. */
export function nextTable(state: State, epoch: Epoch, change: TableChange): Table {
  const table = state.record.table;
  const order = change.members?.order ?? change.order ?? serversOf(state);
  const isSame = table !== null && table.master === change.master && isSameOrder(order, table.order);
  const isSameReign = change.phase !== 'promoting' && change.master === table?.forced;
  const forced = isSameReign ? change.master : change.forced;
  return {
    epoch,
    version: (table?.version ?? 0) + 1,
    phase: change.phase,
    master: change.master,
    target: change.target,
    order,
    voters: change.members?.voters ?? settledVoters(state),
    former: change.members?.former ?? table?.former ?? [],
    pause: change.pause === undefined ? currentPause(state) : change.pause,
    next: change.next === undefined ? (table?.next ?? null) : change.next,
    ...(forced === undefined ? {} : { forced }),
    ...shortLivedAfter(state, change),
    ...failedAfter(state, change, order),
    sinceUnixMs: isSame ? table.sinceUnixMs : Math.round(state.now + state.unixOffsetMs),
  };
}

/** A master that is about to be replaced before it has served well is added to those before it. */
function shortLivedAfter(state: State, change: TableChange): Pick<Table, 'shortLived'> {
  const isShort = isLoss(state, change) && !state.reign.hasServedWell;
  const shortLived = [...recentLosses(state), ...(isShort ? [change.master] : [])].slice(-MOST_SHORT_LIVED);
  return shortLived.length === 0 ? {} : { shortLived };
}

/** The preferred master has failed from its loss on, until it has the role again or an operator changes the order. */
function failedAfter(state: State, change: TableChange, [first]: readonly ServerId[]): Pick<Table, 'failed'> {
  const { config, record, now, unixOffsetMs } = state;
  if (config.rejoin === 'manual' && isLoss(state, change) && change.master === first) {
    return { failed: { server: first, by: config.self, atUnixMs: Math.round(now + unixOffsetMs) } };
  }
  const failed = record.table?.failed;
  const isBack = change.phase === 'stable' && change.master === first;
  return failed === undefined || failed.server !== first || isBack ? {} : { failed };
}

/** Whether the change begins a failover. A planned move may end as one, too, but its master has not failed. */
function isLoss({ record: { table } }: State, { phase }: TableChange): boolean {
  return table?.phase === 'stable' && phase === 'promoting';
}

/** Stores the table here and asks every voter to store it, all at the same time. */
export function startWrite(state: State, table: Table): Write {
  adopt(state, table, null);
  const write: Write = { table, stored: new Set(), refused: new Set(), sentAtMs: state.now };
  sendAll(state, { kind: 'write', epoch: table.epoch, table });
  return write;
}

/** Stores a table that no majority has agreed to, and tells it to the peers. Only a reset does that. */
export function impose(state: State, table: Table): void {
  adopt(state, table, null, { promised: table.epoch, votedFor: state.config.self });
  sendAll(state, { kind: 'table', table });
}

/** Sends the write again to every peer that has not confirmed it. */
export function resendWrite(state: State, write: Write): void {
  write.sentAtMs = state.now;
  for (const [to, peer] of state.peers) {
    if (!peer.isLinked || write.stored.has(to)) continue;
    send(state, to, { kind: 'write', epoch: write.table.epoch, table: write.table });
  }
}

/** Whether so many voters have the table on disk that every later leader will find it. */
export function isStoredByMajority(state: State, write: Write): boolean {
  const isStored = (voter: MonitorId): boolean =>
    voter === state.config.self ? isStoredHere(state, write.table) : write.stored.has(voter);
  return isEnough(state, isStored) || !isRuleOn(state.config, 'table-on-majority');
}

/**
 * Whether enough voters have the table on disk or are still writing it. The leader does not give up such a write. A voter
 * that is bound by an old promise learns the table, too, but may have to refuse it for up to a minute. The leader does
 * not wait for that.
 */
export function isBeingStored(state: State, { table, stored, refused }: Write): boolean {
  return isEnough(state, (voter) => {
    if (voter === state.config.self) return !isBoundByFormerVoters(state, table);
    if (stored.has(voter) || refused.has(voter)) return stored.has(voter);
    const beat = isPresent(state, voter) ? state.peers.get(voter)?.heartbeat : null;
    return beat?.muted === null && compareTables(beat.version, table) === 0;
  });
}

function isStoredHere(state: State, table: Table): boolean {
  return compareTables(state.durable.table, table) >= 0 && !isBoundByFormerVoters(state, table);
}

/** A leader's write: stored unless a higher epoch was promised. */
export function onWrite(state: State, from: MonitorId, epoch: Epoch, table: Table): void {
  if (promiseLack(state) !== null || isImpossible(state, epoch)) return;
  if (table.epoch !== epoch || !isSound(table) || isForeign(state, from, table)) return;
  const { promised } = state.record;
  const isStored = epoch >= promised && !isBoundByFormerVoters(state, table);
  if (isStored) {
    const votedFor = epoch > promised ? null : state.record.votedFor;
    if (compareTables(table, state.record.table) > 0) adopt(state, table, from, { promised: epoch, votedFor });
    else if (epoch > promised) save(state, { promised: epoch, votedFor });
    state.standDownUntilMs = state.now + patienceMs(state);
  }
  const answer = { kind: 'written', epoch, version: table.version, isStored, promised: state.record.promised } as const;
  send(state, from, answer);
}

/** Counts a voter's answer to a write; true when the voter has promised a higher epoch: this leader must stop. */
export function onWritten(from: MonitorId, answer: Written, write: Write | null): boolean {
  if (write === null || answer.epoch !== write.table.epoch) return false;
  if (answer.version === write.table.version) (answer.isStored ? write.stored : write.refused).add(from);
  return !answer.isStored && answer.promised > answer.epoch;
}

/**
 * A peer tells its table, but does not ask this monitor to store it. A newer table is taken over, and raises the promised
 * epoch if its own is later; the peer gets no confirmation.
 */
export function onTable(state: State, from: MonitorId, table: Table): void {
  if (isImpossible(state, table.epoch) || !isSound(table)) return;
  if (compareTables(table, state.record.table) <= 0 || isForeign(state, from, table)) return;
  // Nobody else writes in an epoch that this monitor leads.
  if (leadsEpoch(state) === table.epoch) return;
  adopt(state, table, from);
  // A leader was working on a change when it wrote this table: it gets the time to finish.
  if (table.phase !== 'stable') state.standDownUntilMs = state.now + patienceMs(state);
}

/**
 * A new member may be the only one that still has the change that adds it: the leader ended before the voters had it on
 * disk. They do not know this monitor, and without its table nobody would ever finish the change.
 */
export function maybeAdoptLostChange(state: State, from: MonitorId, table: Table | null): void {
  const isAdded = table?.next?.voters.includes(from) === true;
  if (isAdded && isSameElectorate(table.voters, state.record.table?.voters ?? [])) onTable(state, from, table);
}

/**
 * A monitor that has lost its disk may have learned an old table from a host that was removed. The members of the new
 * table are strangers to it then, and tell it that table.
 */
export function maybeCatchUp(state: State, from: MonitorId, table: Table): void {
  const voters = [...table.voters, ...(table.next?.voters ?? [])];
  if (voters.includes(from) && voters.includes(state.config.self)) onTable(state, from, table);
}

/**
 * Whether the table belongs to another group: it names this member neither as a voter nor as removed. This happens when
 * a state file was copied from a host of one group to a host of another.
 */
function isForeign(state: State, from: MonitorId, { voters, next, former }: Table): boolean {
  const { self, discovers } = state.config;
  if (discovers || state.record.table === null || !isMember(state, self)) return false;
  const named = [...voters, ...(next?.voters ?? []), ...former.map(({ monitor }) => monitor)];
  if (named.includes(self)) return false;
  state.disputed = { by: from, atMs: state.now };
  return true;
}

/** Stores `table` as this monitor's own, and announces what is new in it. */
function adopt(state: State, table: Table, from: MonitorId | null, extra: Partial<DurableRecord> = {}): void {
  const before = state.record.table;
  const isNewMaster = before !== null && before.master !== table.master;
  const floor = before === null || isNewReign(before, table) ? firstFloor(state, table) : state.record.floor;
  // The table proves that a leader was elected in its epoch: this monitor has no vote left in that epoch or below.
  const isLater = table.epoch > state.record.promised;
  const { promised, votedFor } = isLater ? { promised: table.epoch, votedFor: null } : state.record;
  noteNewPause(state, table);
  save(state, { table, floor, promised, votedFor, ...extra });
  state.isHeartbeatDue = true;
  // Only a new group waits for its first lease. A monitor that lost its disk has had that time since its start.
  if (before === null && !isFounded(state)) state.tableSinceMs = state.now;
  state.corrections.clear();
  announceMembers(state, before, table);
  maybeTellRemoval(state, before);
  wantReports(state);
  if (isNewReign(before, table)) probeSoon(state, table.master);
  if (isNewMaster) {
    state.isOdown = false;
    state.isToldOdown = false;
    state.reignSinceMs = state.now;
    state.reign = newReign();
    dropLease(state);
    if (from !== null) onSameTable(state, from);
    if (from !== null) announce(state, { kind: 'tableReceived', monitor: from });
    state.untoldSwitch = { from: state.untoldSwitch?.from ?? before.master, sinceMs: state.now, version: table };
  } else if (before !== null && !isSameOrder(before.order, table.order)) {
    announce(state, { kind: 'orderChanged', order: table.order });
  }
}

/**
 * The position that the master had a moment ago, during the change or before the first table; null if that is not known.
 * Without it, a master that comes back empty before its next report would count as complete.
 */
function firstFloor(state: State, { master, version }: Table): Position | null {
  const { floor, table } = state.record;
  const health = state.serverHealth.get(master);
  const seen = health?.report?.position ?? null;
  if (seen === null || state.now - (health?.reportedAtMs ?? 0) > 2 * state.periods.reportMs) return null;
  if (table === null) return health?.report?.role === 'master' ? seen : null;
  const isNext = table.version === version - 1 && [table.target, table.master].includes(master);
  return isNext && floor !== null && lagBehind(floor, seen) !== null ? seen : null;
}

/**
 * Whether the saved position of the master (the floor) is out of date: the master has changed, or may have changed under
 * a leader that was missed, or a change has just ended.
 */
function isNewReign(before: Table | null, table: Table): boolean {
  if (before === null) return false;
  const isAgain = before.phase !== 'stable' && table.phase === 'stable';
  const hasMissedLeader = table.epoch > before.epoch && table.version > before.version + 1;
  return before.master !== table.master || isAgain || hasMissedLeader;
}

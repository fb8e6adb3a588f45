import type { LeadershipState } from '../state/leadership.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import {
  canActOn,
  isAwaitingVoters,
  isPresent,
  keeperOf,
  liveVoters,
  mutedReason,
  neededOf,
  serversOf,
  settledVoters,
  usableVoters,
} from '../members/members.js';
import { holdsLease } from '../lease/lease.js';
import { isRuleOn } from '../model/switchable-rules.js';
import { forgetHistory, mayDiscard, mayFollow, mayHoldMore } from './keep-history.js';
import { announce, emit, type State } from '../state/state.js';
import { compareTables, type Table } from '../model/table.js';
import { hasLostData } from '../detection/lost-data.js';
import { isReachable } from '../detection/successor.js';
import { healthOf } from '../state/server-health.js';
import { failedServer } from '../state/pause.js';

/** Time after which an order to follow is repeated, in ms. Until then it counts as a copy under way. */
const ORDER_MS = 5000;

/** Corrects servers that differ from the table: an old master that has returned, or a replica of another master. */
export function correctServers(state: State): void {
  const { table } = state.record;
  if (table?.phase !== 'stable' || !isAtRest(state) || !isAnythingOdd(state, table)) return;
  if (isAwaitingVoters(state)) return;
  // A server that follows a master without the data would delete its own.
  if (hasLostData(state, healthOf(state, table.master)) || !isConfirmed(state, table)) return;
  for (const server of serversOf(state)) {
    if (server === table.master) forgetHistory(state, server);
    else if (isAsInTable(state, server, table)) noteAgreement(state, server);
    else if (isReachable(state, server) && canActOn(state, server)) correct(state, server, table);
    else if (healthOf(state, server).isDown) forgetUnordered(state, server);
  }
}

/** The waiting times of a correction begin anew when the server is back. */
function forgetUnordered({ corrections }: State, server: ServerId): void {
  if (corrections.get(server)?.orderedAtMs === null) corrections.delete(server);
}

/** States in which no change is under way, or the table already shows its result. */
const AT_REST: ReadonlySet<LeadershipState> = new Set<LeadershipState>([
  'idle',
  'leading',
  'settling',
  'opening',
  'unfencing',
]);

/** A change of members leaves the master as it is, and may take long. */
function isAtRest({ leadership }: State): boolean {
  return AT_REST.has(leadership.state) || ('task' in leadership && leadership.task.kind === 'members');
}

/** Whether any server differs from the table. Nearly always none does, and then the voters need not be counted. */
function isAnythingOdd(state: State, table: Table): boolean {
  if (state.corrections.size > 0 || state.lostHistories.size > 0) return true;
  for (const server of serversOf(state)) if (server !== table.master && !isAsInTable(state, server, table)) return true;
  return false;
}

/**
 * Whether a majority has this table, and no monitor that is present has a newer one. With an old table, a monitor that
 * was away would undo what the others did meanwhile. While the voters change, a majority of the old ones is enough: it
 * shares a voter with every majority of the new ones.
 */
function isConfirmed(state: State, table: Table, sinceMs = Number.NEGATIVE_INFINITY): boolean {
  const knowing = liveVoters(state).filter((voter) => knowsItsTable(state, voter));
  const orderOf = (voter: MonitorId): number =>
    voter === state.config.self ? 0 : compareTables(table, state.peers.get(voter)?.heartbeat?.version ?? null);
  if (!knowing.includes(state.config.self) || knowing.some((voter) => orderOf(voter) < 0)) return false;
  const voters = settledVoters(state);
  const isHeard = (voter: MonitorId): boolean =>
    voter === state.config.self || (state.peers.get(voter)?.heardAtMs ?? sinceMs) > sinceMs;
  return (
    voters.filter((voter) => knowing.includes(voter) && orderOf(voter) === 0 && isHeard(voter)).length >=
    neededOf(state, voters)
  );
}

/** A monitor whose disk has failed cannot vote, but it has forgotten nothing. */
function knowsItsTable(state: State, voter: MonitorId): boolean {
  const cause = mutedReason(state, voter)?.kind;
  return cause !== 'noMemory' && cause !== 'notMember' && (voter !== state.config.self || !state.isBlank);
}

function isAsInTable(state: State, server: ServerId, table: Table): boolean {
  const { report } = healthOf(state, server);
  return report?.upstream?.master === table.master && report.upstream.isDetached !== true;
}

function noteAgreement(state: State, server: ServerId): void {
  forgetHistory(state, server);
  const correction = state.corrections.get(server);
  if (correction === undefined || healthOf(state, server).report?.upstream?.isLinked !== true) return;
  if (correction.orderedAtMs !== null) announce(state, { kind: 'replicaFollows', server });
  state.corrections.delete(server);
}

function correct(state: State, server: ServerId, table: Table): void {
  if (enforcerOf(state, server, table) !== state.config.self || server === failedServer(state)) return;
  const correction = state.corrections.get(server) ?? { sinceMs: state.now, orderedAtMs: null };
  state.corrections.set(server, correction);
  if (state.now - correction.sinceMs < graceMs(state)) return;
  // The others may have promoted this server since their last heartbeats.
  if (mayBeSuccessor(state, server) && !isConfirmed(state, table, correction.sinceMs)) return;
  if (correction.orderedAtMs !== null && state.now - correction.orderedAtMs < ORDER_MS) return;
  if (countUnderway(state) >= state.config.parallelSyncs) return;
  if (isRuleOn(state.config, 'history-before-follow') && !mayFollow(state, server, table.master)) return;
  correction.orderedAtMs = state.now;
  announceCorrection(state, server);
  const follow = { kind: 'follow', server, master: table.master, keepsClients: false } as const;
  emit(state, mayDiscard(state, server) ? { ...follow, mayDiscard: true } : follow);
}

/**
 * The monitor that corrects the server. The leader corrects all servers without delay. Later each keeper corrects its
 * own server, and the master's keeper the rest. A server that may hold writes of its own is left to its keeper if that
 * is present: it fences the server, compares the histories and saves the extra writes on its host.
 */
function enforcerOf(state: State, server: ServerId, table: Table): MonitorId | null {
  const own = keeperOf(state, server);
  const isOwnHistory = mayHoldMore(state, server, table.master);
  const isOnlyThere = state.config.actsFrom === 'own-host';
  if (own !== null && isOwnHistory && (isOnlyThere || usableVoters(state).includes(own))) return own;
  if (isLeader(state)) return state.config.self;
  const keepers = [own, keeperOf(state, table.master)];
  const present = keepers.find((keeper) => keeper !== null && isPresent(state, keeper));
  return present ?? usableVoters(state).toSorted()[0] ?? null;
}

function isLeader(state: State): boolean {
  const { leadership } = state;
  return isAtRest(state) && 'epoch' in leadership && leadership.epoch === state.record.table?.epoch;
}

/** Whether the server may be the master of a later table. Nobody is elected while this monitor holds the lease. */
function mayBeSuccessor(state: State, server: ServerId): boolean {
  const isLeadingNow = isLeader(state) && state.leadership.state !== 'leading';
  return healthOf(state, server).report?.role === 'master' && !isLeadingNow && !holdsLease(state);
}

function graceMs(state: State): number {
  return isLeader(state) ? 0 : state.periods.graceMs;
}

function countUnderway(state: State): number {
  let count = 0;
  for (const each of state.corrections.values()) {
    if (each.orderedAtMs !== null && state.now - each.orderedAtMs < ORDER_MS) count += 1;
  }
  return count;
}

function announceCorrection(state: State, server: ServerId): void {
  const { report } = healthOf(state, server);
  if (isLeader(state)) announce(state, { kind: 'replicaRedirected', server });
  else announce(state, { kind: report?.role === 'master' ? 'serverDemoted' : 'replicaCorrected', server });
}

import { isKeeperGone } from '../lease/unguarded.js';
import { isPresent, keeperOf, leastReplicas, serversOf } from '../members/members.js';
import type { MonitorId, ServerId } from '../model/ids.js';
import { isLinkedTo } from '../model/report.js';
import { compareTables, type Table } from '../model/table.js';
import { healthOf } from '../state/server-health.js';
import { announce, type State } from '../state/state.js';

/** Whether clients can write to the master of the table, as far as this monitor knows. */
export function isMasterOpen(state: State): boolean {
  const { table } = state.record;
  if (table === null || state.config.lease === null) return true;
  const keeper = keeperOf(state, table.master);
  if (keeper === null || !isPresent(state, keeper)) return saysMaster(state, table.master, { isFenced: false });
  return isOpenBy(state, keeper, table) && hasReplicas(state, table);
}

/** Whether the keeper of the master is present, and is still to open it. */
export function isKeeperOpening(state: State): boolean {
  const { table } = state.record;
  const keeper = table === null ? null : keeperOf(state, table.master);
  return table !== null && keeper !== null && isPresent(state, keeper) && !isOpenBy(state, keeper, table);
}

/** Whether the master refuses writes and has no keeper that could open it under a lease. */
export function isLeftFenced(state: State): boolean {
  const { table } = state.record;
  return table !== null && saysMaster(state, table.master, { isFenced: true }) && isKeeperGone(state, table.master);
}

function saysMaster(state: State, server: ServerId, { isFenced }: { isFenced: boolean }): boolean {
  const { report } = healthOf(state, server);
  return report?.role === 'master' && (report.isFenced === true) === isFenced;
}

/** How long clients are kept from a new master that takes no writes yet, in ms. */
export const TELL_LIMIT_MS = 1000;

/** Sends clients to the new master when it takes writes, or after `TELL_LIMIT_MS`. */
export function maybeTellSwitch(state: State): void {
  const { untoldSwitch } = state;
  const master = state.record.table?.master;
  if (untoldSwitch === null || master === undefined) return;
  if (!isMasterOpen(state) && state.now - untoldSwitch.sinceMs < TELL_LIMIT_MS) return;
  state.untoldSwitch = null;
  if (untoldSwitch.from === master) return;
  announce(state, { kind: 'masterChanged', former: untoldSwitch.from, master }, untoldSwitch.version);
}

function isOpenBy(state: State, keeper: MonitorId, table: Table): boolean {
  if (keeper === state.config.self) return state.guard.state === 'open';
  const beat = state.peers.get(keeper)?.heartbeat;
  return beat !== undefined && beat !== null && beat.heldMs !== null && compareTables(beat.version, table) === 0;
}

/**
 * Whether as many replicas are linked as the master needs, or all that answer. The promotion disconnects replicas that
 * followed the successor before it: only reports since then count.
 */
function hasReplicas(state: State, table: Table): boolean {
  const sinceMs = state.untoldSwitch?.sinceMs ?? Number.NEGATIVE_INFINITY;
  const reachable = serversOf(state).filter((server) => server !== table.master && !healthOf(state, server).isDown);
  return countLinked(state, table.master, sinceMs) >= Math.min(leastReplicas(state), reachable.length);
}

/** How many servers answer, and have reported since `sinceMs` that they are linked to the master. */
export function countLinked(state: State, master: ServerId, sinceMs: number): number {
  return serversOf(state).filter((server) => {
    const { isDown, report, reportedAtMs } = healthOf(state, server);
    return !isDown && reportedAtMs !== null && reportedAtMs >= sinceMs && isLinkedTo(report, master);
  }).length;
}

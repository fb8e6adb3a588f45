import type { MonitorId, ServerId } from '../model/ids.js';
import type { Pause } from '../model/table.js';
import type { State } from './state.js';

/** The pause of automatic failovers that is in force; null if there is none, or if it has ended. */
export function currentPause({ record: { table }, now, unixOffsetMs }: State): Pause | null {
  const pause = table?.pause ?? null;
  return pause !== null && now + unixOffsetMs < pause.untilUnixMs ? pause : null;
}

/**
 * The preferred master if it was replaced and waits for an operator; otherwise null. After a planned move it is a
 * replica, and has not failed.
 */
export function failedServer({ config, record: { table }, serverHealth }: State): ServerId | null {
  const first = table?.order[0];
  if (config.rejoin !== 'manual' || table?.phase !== 'stable' || first === undefined) return null;
  const health = serverHealth.get(first);
  const isFollowing = health?.isMadeReplica === true || health?.report?.role === 'replica';
  return first === table.master || isFollowing ? null : first;
}

/** Whether an operator is about to restart the host of the monitor, as far as it has said. */
export function isDrained(state: State, monitor: MonitorId): boolean {
  return monitor === state.config.self ? state.isDrained : state.peers.get(monitor)?.heartbeat?.isDrained === true;
}

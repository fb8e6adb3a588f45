// Where the masters are, and where each could move in order to spread them over the hosts.

import { hostOf, type GroupSnapshot, type ServerId, type ServerSnapshot } from '../../../sentinel/index.js';
import { isDrained } from '../../api/group-status.js';
import type { Supervisor } from '../../api/supervisor.js';

export interface GroupPlacement {
  readonly group: string;
  readonly master: ServerId;
  /**
   * The healthy replicas that could take over, are not drained, and have the best priority among those. Empty during a
   * pause or a change, and with `rejoin: manual`.
   */
  readonly candidates: readonly ServerId[];
  /** Whether the master has a better priority than the candidates. */
  readonly isPreferred: boolean;
}

type PlacementSource = Pick<Supervisor, 'groupNames' | 'snapshot' | 'forecast' | 'settings'>;

/** One entry for each led group that has a master. */
export function placementOf(source: PlacementSource): readonly GroupPlacement[] {
  return source.groupNames().flatMap((group) => {
    const snapshot = source.snapshot(group);
    if (snapshot === undefined || snapshot.master === null || snapshot.leadership === 'watching') return [];
    const { master, servers } = snapshot;
    const candidates = candidatesOf(source, snapshot);
    const [own, best] = [servers.find(({ server }) => server === master), candidates[0]];
    const isPreferred = own !== undefined && best !== undefined && priorityOf(own) < priorityOf(best);
    return [{ group, master, candidates: candidates.map(({ server }) => server), isPreferred }];
  });
}

/** The order that makes `to` the master; null if it is not a candidate now, because a plan may be out of date. */
export function orderWithMaster(source: PlacementSource, snapshot: GroupSnapshot, to: ServerId): ServerId[] | null {
  const isCandidate = candidatesOf(source, snapshot).some(({ server }) => server === to);
  return isCandidate ? [to, ...snapshot.order.filter((server) => server !== to)] : null;
}

function candidatesOf(source: PlacementSource, snapshot: GroupSnapshot): readonly ServerSnapshot[] {
  const { group, phase, notes, monitors, servers } = snapshot;
  const isPinned = source.settings(group)?.rejoin === 'manual' || notes.some(({ kind }) => kind === 'paused');
  if (isPinned || phase !== 'stable') return [];
  const unusable = monitors
    .filter(({ monitor, isLive }) => !isLive || isDrained(snapshot, monitor))
    .map(({ monitor }) => hostOf(monitor));
  const successors = (source.forecast(group)?.servers ?? [])
    .filter((each) => each.kind === 'successor' && each.pastFailure === undefined)
    .map(({ server }) => server);
  const fit = servers.filter(
    ({ server, status }) => successors.includes(server) && status.kind === 'ok' && !unusable.includes(hostOf(server)),
  );
  const best = Math.min(...fit.map(priorityOf));
  return fit.filter((each) => priorityOf(each) === best);
}

/** Lower is better. */
function priorityOf({ priority }: ServerSnapshot): number {
  return priority === null || priority === 0 ? Number.POSITIVE_INFINITY : priority;
}

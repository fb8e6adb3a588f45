import { hostOf, type GroupSnapshot, type ServerSnapshot } from '../../../../sentinel/index.js';
import { isDrained, isServing } from '../group-status.js';

/** What a restart of this host would do. */
export interface HostDocument {
  readonly monitor: string;
  readonly is_drained: boolean;
  readonly drain: DrainDocument | null;
  /** The host leads nothing, and every group can do without it. */
  readonly is_safe: boolean;
  readonly groups: readonly HostGroupDocument[];
}

/** Who has drained a host. */
export interface DrainDocument {
  /** Tells this drain from earlier and later ones of the same owner. */
  readonly id: string;
  readonly owner: string;
  /** In the words of the owner; may be empty. */
  readonly reason: string;
  /** ISO 8601. */
  readonly since: string;
}

/** What a restart would do to one group. */
export interface HostGroupDocument {
  readonly group: string;
  readonly engine: string;
  /** Whether something must be moved first. */
  readonly leads: boolean;
  /** What the group would lose, even after that; null for nothing. */
  readonly obstacle: string | null;
}

/** The server of the group on this host, if there is one. */
export function ownServers({ servers, self }: GroupSnapshot): readonly ServerSnapshot[] {
  return servers.filter(({ server }) => hostOf(server) === hostOf(self));
}

/** Why a group that the monitors lead cannot do without this host; null if it can. `least`: the servers that it needs. */
export function ledObstacle(snapshot: GroupSnapshot, least: number): string | null {
  const { monitors, majority, quorum, phase, nextVoters } = snapshot;
  if (!monitors.some(({ isSelf }) => isSelf)) return null;
  if (phase !== 'stable' || nextVoters !== null) return 'its master or its members are being chosen';
  const voters = monitors.filter(
    (each) => !each.isSelf && each.isLive && each.muted === null && !isDrained(snapshot, each.monitor),
  );
  const needed = Math.max(majority, quorum);
  if (voters.length < needed) return `${leftText(voters.length, 'monitor')} to vote, and the quorum is ${needed}`;
  return serversObstacle(snapshot, least);
}

/** Why too few servers would be left; null if enough are, or if this host has none. */
export function serversObstacle(snapshot: GroupSnapshot, least: number): string | null {
  const own = ownServers(snapshot);
  const drained = snapshot.monitors
    .filter(({ monitor }) => isDrained(snapshot, monitor))
    .map(({ monitor }) => hostOf(monitor));
  const left = snapshot.servers.filter(
    (each) => !own.includes(each) && isServing(each) && !drained.includes(hostOf(each.server)),
  );
  return own.length === 0 || left.length >= least
    ? null
    : `${leftText(left.length, 'healthy server')}, and it needs ${least}`;
}

function leftText(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'} would be left`;
}

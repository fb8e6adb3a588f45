// The host resource: whether this host is drained, and whether it is safe to restart.

import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type ServerSnapshot } from '../../sentinel/index.js';
import { isDrained, isServing } from './group-status.js';
import { boolean, documentSchema, orNull, string, stringOrNull, type Infer } from './schema.js';

/** What a restart of this host would do. */
export const hostDocumentSchema = documentSchema(() => ({
  monitor: string,
  is_drained: boolean,
  drain: orNull(drainDocumentSchema),
  /** The host leads nothing, and every group can do without it. */
  is_safe: boolean,
  groups: z.array(hostGroupDocumentSchema),
}));
export type HostDocument = Infer<typeof hostDocumentSchema>;

/** Who has drained a host. */
const drainDocumentSchema = documentSchema(() => ({
  /** Tells this drain from earlier and later ones of the same owner. */
  id: string,
  owner: string,
  /** In the words of the owner; may be empty. */
  reason: string,
  /** ISO 8601. */
  since: string,
}));
export type DrainDocument = Infer<typeof drainDocumentSchema>;

/** What a restart would do to one group. */
const hostGroupDocumentSchema = documentSchema(() => ({
  group: string,
  engine: string,
  /** Whether something must be moved first. */
  leads: boolean,
  /** What the group would lose, even after that; null for nothing. */
  obstacle: stringOrNull,
}));
export type HostGroupDocument = Infer<typeof hostGroupDocumentSchema>;

/** The server of the group on this host, if there is one. */
export function localServers({ servers, self }: GroupSnapshot): readonly ServerSnapshot[] {
  return servers.filter(({ server }) => hostOf(server) === hostOf(self));
}

/** Why a group that the monitors lead cannot do without this host; null if it can. `minServers`: the servers that it needs. */
export function ledObstacle(snapshot: GroupSnapshot, minServers: number): string | null {
  const { monitors, majority, quorum, phase, nextVoters } = snapshot;
  if (!monitors.some(({ isSelf }) => isSelf)) return null;
  if (phase !== 'stable' || nextVoters !== null) return 'a master or membership change is in progress';
  const voters = monitors.filter(
    (each) => !each.isSelf && each.isLive && each.muted === null && !isDrained(snapshot, each.monitor),
  );
  const needed = Math.max(majority, quorum);
  if (voters.length < needed) return `${leftText(voters.length, 'monitor')} to vote, and the quorum is ${needed}`;
  return serversObstacle(snapshot, minServers);
}

/** Why too few servers would be left; null if enough are, or if this host has none. */
export function serversObstacle(snapshot: GroupSnapshot, minServers: number): string | null {
  const local = localServers(snapshot);
  const drained = snapshot.monitors
    .filter(({ monitor }) => isDrained(snapshot, monitor))
    .map(({ monitor }) => hostOf(monitor));
  const left = snapshot.servers.filter(
    (each) => !local.includes(each) && isServing(each) && !drained.includes(hostOf(each.server)),
  );
  return local.length === 0 || left.length >= minServers
    ? null
    : `${leftText(left.length, 'healthy server')}, and it needs ${minServers}`;
}

function leftText(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'} would be left`;
}

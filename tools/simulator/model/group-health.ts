// Questions about the group as a whole: whether the monitors agree, which servers are writable, and whether it is
// healthy.

import { hostOf, inspect, type GroupSnapshot, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { noteText } from '../../../src/texts/notes.js';
import { statusText } from '../../../src/texts/status-text.js';
import type { Cluster } from './cluster.js';
import { newestGroupState } from './voters.js';

/** A snapshot from each running member. */
export function snapshotsOf(cluster: Cluster): readonly GroupSnapshot[] {
  const members = membersOf(cluster);
  return [...cluster.hosts.values()].flatMap((host) =>
    host.state === null || members?.includes(host.monitor) === false ? [] : [inspect(host.state)],
  );
}

/** The current and planned voters of the newest stored group state; null if there is none. */
function membersOf(cluster: Cluster): readonly MonitorId[] | null {
  const newest = newestGroupState(cluster);
  return newest === null ? null : [...newest.voters, ...(newest.next?.voters ?? [])];
}

/** The master, if all running monitors have the same stable group state; otherwise null. */
export function agreedMaster(cluster: Cluster, snapshots = snapshotsOf(cluster)): ServerId | null {
  const [first, ...others] = snapshots;
  if (first === undefined || first.phase !== 'stable') return null;
  const isSame = (each: GroupSnapshot): boolean => each.epoch === first.epoch && each.version === first.version;
  return others.every(isSame) ? first.master : null;
}

export function writableServers(cluster: Cluster): readonly ServerId[] {
  return [...cluster.servers.values()].filter((server) => server.isWritable).map((server) => server.id);
}

/** Whether all monitors agree on the master, and it is the only writable server. */
export function hasOneMaster(cluster: Cluster, snapshots = snapshotsOf(cluster)): boolean {
  const writable = writableServers(cluster);
  return writable.length === 1 && writable[0] === agreedMaster(cluster, snapshots);
}

/** Whether there is one master, no change is in progress, and no monitor reports a problem with any server. */
export function isHealthy(cluster: Cluster, snapshots = snapshotsOf(cluster)): boolean {
  const isFine = (each: GroupSnapshot): boolean => each.servers.every(({ status }) => status.kind === 'ok');
  return hasOneMaster(cluster, snapshots) && hasNoChangeUnderway(cluster, snapshots) && snapshots.every(isFine);
}

export function hasNoChangeUnderway(cluster: Cluster, snapshots = snapshotsOf(cluster)): boolean {
  return snapshots.every(({ leadership }) => leadership === 'idle' || leadership === 'leading');
}

/** One line per running monitor, followed by its notes. */
export function summaryOf(cluster: Cluster): string {
  return snapshotsOf(cluster).map(summaryLine).join('\n');
}

function summaryLine(snapshot: GroupSnapshot): string {
  const { self, phase, epoch, version, master, servers, leadership, notes } = snapshot;
  const statuses = servers.map(({ server, status }) => `${hostOf(server)} ${statusText(status)}`).join(', ');
  const below = notes.map((note) => `\n    ${noteText(note)}`).join('');
  return `${hostOf(self)}: ${phase} ${epoch}/${version} ${master ?? '-'} [${statuses}] ${leadership}${below}`;
}

import { hostOf, inspect, type GroupSnapshot, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { noteText } from '../../texts/notes.js';
import { statusText } from '../../texts/status-text.js';
import type { Site } from './site.js';
import { newestGroupState } from './voters.js';

/** A snapshot from each running member. */
export function snapshotsOf(site: Site): readonly GroupSnapshot[] {
  const members = membersOf(site);
  return [...site.hosts.values()].flatMap((host) =>
    host.state === null || members?.includes(host.monitor) === false ? [] : [inspect(host.state)],
  );
}

/** The current and planned voters of the newest stored group state; null if there is none. */
function membersOf(site: Site): readonly MonitorId[] | null {
  const newest = newestGroupState(site);
  return newest === null ? null : [...newest.voters, ...(newest.next?.voters ?? [])];
}

/** The master, if all running monitors have the same stable group state; otherwise null. */
export function agreedMaster(site: Site, snapshots = snapshotsOf(site)): ServerId | null {
  const [first, ...others] = snapshots;
  if (first === undefined || first.phase !== 'stable') return null;
  const isSame = (each: GroupSnapshot): boolean => each.epoch === first.epoch && each.version === first.version;
  return others.every(isSame) ? first.master : null;
}

export function writableServers(site: Site): readonly ServerId[] {
  return [...site.servers.values()].filter((server) => server.isWritable).map((server) => server.id);
}

/** Whether all monitors agree on the master, and it is the only writable server. */
export function hasOneMaster(site: Site, snapshots = snapshotsOf(site)): boolean {
  const writable = writableServers(site);
  return writable.length === 1 && writable[0] === agreedMaster(site, snapshots);
}

/** Whether there is one master, no change is in progress, and no monitor reports a problem with any server. */
export function isWell(site: Site, snapshots = snapshotsOf(site)): boolean {
  const isFine = (each: GroupSnapshot): boolean => each.servers.every(({ status }) => status.kind === 'ok');
  return hasOneMaster(site, snapshots) && hasNoChangeUnderway(site, snapshots) && snapshots.every(isFine);
}

export function hasNoChangeUnderway(site: Site, snapshots = snapshotsOf(site)): boolean {
  return snapshots.every(({ leadership }) => leadership === 'idle' || leadership === 'leading');
}

/** One line per running monitor, followed by its notes. */
export function summaryOf(site: Site): string {
  return snapshotsOf(site).map(summaryLine).join('\n');
}

function summaryLine(snapshot: GroupSnapshot): string {
  const { self, phase, epoch, version, master, servers, leadership, notes } = snapshot;
  const words = servers.map(({ server, status }) => `${hostOf(server)} ${statusText(status)}`).join(', ');
  const below = notes.map((note) => `\n    ${noteText(note)}`).join('');
  return `${hostOf(self)}: ${phase} ${epoch}/${version} ${master ?? '-'} [${words}] ${leadership}${below}`;
}

import { hostOf, inspect, type GroupSnapshot, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { noteText } from '../../texts/notes.js';
import { statusText } from '../../texts/status-text.js';
import type { Site } from './site.js';
import { newestGroupState } from './voters.js';

/** What each running monitor of the group knows. */
export function snapshotsOf(site: Site): readonly GroupSnapshot[] {
  const members = membersOf(site);
  return [...site.hosts.values()].flatMap((host) =>
    host.state === null || members?.includes(host.monitor) === false ? [] : [inspect(host.state)],
  );
}

/** The voters by the newest group state on the disks; null when that group state does not decide who votes. */
function membersOf(site: Site): readonly MonitorId[] | null {
  const newest = newestGroupState(site);
  return newest === null ? null : [...newest.voters, ...(newest.next?.voters ?? [])];
}

/** The master that all running monitors show in the same stable group state; null when they differ. */
export function agreedMaster(site: Site, snapshots = snapshotsOf(site)): ServerId | null {
  const [first, ...others] = snapshots;
  if (first === undefined || first.phase !== 'stable') return null;
  const isSame = (each: GroupSnapshot): boolean => each.epoch === first.epoch && each.version === first.version;
  return others.every(isSame) ? first.master : null;
}

/** Every server that takes writes at this moment. */
export function writableServers(site: Site): readonly ServerId[] {
  return [...site.servers.values()].filter((server) => server.isWritable).map((server) => server.id);
}

/** Whether all monitors show one group state, and its master is the only server that takes writes. */
export function hasOneMaster(site: Site, snapshots = snapshotsOf(site)): boolean {
  const writable = writableServers(site);
  return writable.length === 1 && writable[0] === agreedMaster(site, snapshots);
}

/** Whether there is one master, no change is under way, and no monitor sees a problem with any server. */
export function isWell(site: Site, snapshots = snapshotsOf(site)): boolean {
  const isFine = (each: GroupSnapshot): boolean => each.servers.every(({ status }) => status.kind === 'ok');
  return hasOneMaster(site, snapshots) && hasNoChangeUnderway(site, snapshots) && snapshots.every(isFine);
}

/** Whether no monitor works on a change. */
export function hasNoChangeUnderway(site: Site, snapshots = snapshotsOf(site)): boolean {
  return snapshots.every(({ leadership }) => leadership === 'idle' || leadership === 'leading');
}

/** What each running monitor shows, one line each, with its notes below. */
export function summaryOf(site: Site): string {
  return snapshotsOf(site).map(summaryLine).join('\n');
}

function summaryLine(snapshot: GroupSnapshot): string {
  const { self, phase, epoch, version, master, servers, leadership, notes } = snapshot;
  const words = servers.map(({ server, status }) => `${hostOf(server)} ${statusText(status)}`).join(', ');
  const below = notes.map((note) => `\n    ${noteText(note)}`).join('');
  return `${hostOf(self)}: ${phase} ${epoch}/${version} ${master ?? '-'} [${words}] ${leadership}${below}`;
}

import { hostOf, inspect, type GroupPicture, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { noteText } from '../../texts/notes.js';
import { statusText } from '../../texts/status-text.js';
import type { Site } from './site.js';
import { newestTable } from './voters.js';

/** What each running monitor of the group knows. */
export function picturesOf(site: Site): readonly GroupPicture[] {
  const members = membersOf(site);
  return [...site.hosts.values()].flatMap((host) =>
    host.state === null || members?.includes(host.monitor) === false ? [] : [inspect(host.state)],
  );
}

/** The voters by the newest table on the disks; null when that table does not decide who votes. */
function membersOf(site: Site): readonly MonitorId[] | null {
  const newest = newestTable(site);
  return newest === null ? null : [...newest.voters, ...(newest.next?.voters ?? [])];
}

/** The master that all running monitors show in the same stable table; null when they differ. */
export function agreedMaster(site: Site, pictures = picturesOf(site)): ServerId | null {
  const [first, ...others] = pictures;
  if (first === undefined || first.phase !== 'stable') return null;
  const isSame = (each: GroupPicture): boolean => each.epoch === first.epoch && each.version === first.version;
  return others.every(isSame) ? first.master : null;
}

/** Every server that takes writes at this moment. */
export function writableServers(site: Site): readonly ServerId[] {
  return [...site.servers.values()].filter((server) => server.isWritable).map((server) => server.id);
}

/** Whether all monitors show one table, and its master is the only server that takes writes. */
export function hasOneMaster(site: Site, pictures = picturesOf(site)): boolean {
  const writable = writableServers(site);
  return writable.length === 1 && writable[0] === agreedMaster(site, pictures);
}

/** Whether there is one master, no change is under way, and no monitor sees a problem with any server. */
export function isWell(site: Site, pictures = picturesOf(site)): boolean {
  const isFine = (each: GroupPicture): boolean => each.servers.every(({ status }) => status.kind === 'ok');
  return hasOneMaster(site, pictures) && hasNoChangeUnderway(site, pictures) && pictures.every(isFine);
}

/** Whether no monitor works on a change. */
export function hasNoChangeUnderway(site: Site, pictures = picturesOf(site)): boolean {
  return pictures.every(({ leadership }) => leadership === 'idle' || leadership === 'leading');
}

/** What each running monitor shows, one line each, with its notes below. */
export function summaryOf(site: Site): string {
  return picturesOf(site).map(summaryLine).join('\n');
}

function summaryLine(picture: GroupPicture): string {
  const { self, phase, epoch, version, master, servers, leadership, notes } = picture;
  const words = servers.map(({ server, status }) => `${hostOf(server)} ${statusText(status)}`).join(', ');
  const below = notes.map((note) => `\n    ${noteText(note)}`).join('');
  return `${hostOf(self)}: ${phase} ${epoch}/${version} ${master ?? '-'} [${words}] ${leadership}${below}`;
}

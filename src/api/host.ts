// The host resource: whether this host is drained, and whether it is safe to restart.

import * as z from 'zod/mini';
import { hostOf, type GroupSnapshot, type ServerSnapshot } from '../../sentinel/index.js';
import { groupToName, withGroup } from '../texts/advice.js';
import { abridged, drainText } from '../texts/maintenance-text.js';
import { isDrained, isServing } from './group-status.js';
import { boolean, documentSchema, orNull, string, stringOrNull, type Infer } from './schema.js';

export const hostDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** Whether the host is marked as [drained](../guides/drain.md). */
  is_drained: boolean,
  /** The drain mark; null if there is none. */
  drain: orNull(drainDocumentSchema),
  /** True if no group needs a drain and every group tolerates the loss of this host. */
  is_safe: boolean,
  /** The effect of a restart on each group. */
  groups: z.array(hostGroupDocumentSchema),
}));
export type HostDocument = Infer<typeof hostDocumentSchema>;

const drainDocumentSchema = documentSchema(() => ({
  /** Distinguishes successive drains by the same owner. */
  id: string,
  /** Who drained the host. */
  owner: string,
  /** Free text; may be empty. */
  reason: string,
  /** When the drain began. */
  since: string,
}));
export type DrainDocument = Infer<typeof drainDocumentSchema>;

/** The effect of a restart on one group. */
const hostGroupDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The engine, such as `redis`. */
  engine: string,
  /** Whether the group is active on this host, which must therefore be drained first. */
  needs_drain: boolean,
  /** Why a restart would be unsafe even after a drain; null if it would be safe. */
  blocker: stringOrNull,
}));
export type HostGroupDocument = Infer<typeof hostGroupDocumentSchema>;

/** Gives each command that a blocker suggests its group. */
export function withGroupsNamed(host: HostDocument): HostDocument {
  const groups = host.groups.map(({ blocker, ...each }) => ({
    ...each,
    blocker: blocker && withGroup(blocker, groupToName(each.group, host.groups)),
  }));
  return { ...host, groups };
}

export function localServers({ servers, self }: GroupSnapshot): readonly ServerSnapshot[] {
  return servers.filter(({ server }) => hostOf(server) === hostOf(self));
}

/** Why a led group that needs `minServers` servers cannot tolerate the loss of this host; null if it can. */
export function ledBlocker(snapshot: GroupSnapshot, minServers: number): string | null {
  const { monitors, majority, quorum, phase, nextVoters } = snapshot;
  if (!monitors.some(({ isSelf }) => isSelf)) return null;
  if (phase !== 'stable' || nextVoters !== null) return 'a master or membership change is in progress';
  const holder = localServers(snapshot).find(mayHoldUnsavedWrites);
  if (holder !== undefined) return `${holder.server} may hold writes that exist nowhere else; see ts show server`;
  const voters = monitors.filter(
    (each) => !each.isSelf && each.isLive && each.muted === null && !isDrained(snapshot, each.monitor),
  );
  const needed = Math.max(majority, quorum);
  if (voters.length < needed) return `${leftText(voters.length, 'monitor')} to vote, and the quorum is ${needed}`;
  return serversBlocker(snapshot, minServers);
}

/** Whether the server's memory may have writes that are neither on the master nor in lost and found. */
function mayHoldUnsavedWrites({ status, views, role, localMonitor }: ServerSnapshot): boolean {
  if (status.kind === 'savingDivergedWrites' || status.kind === 'divergedWritesNotSaved') return true;
  // A former master that runs has yet to be compared with its successor.
  const own = views.find(({ monitor }) => monitor === localMonitor)?.view;
  if (role === 'replica' && own?.role === 'master' && status.kind !== 'down' && status.kind !== 'failed') return true;
  const activity = status.kind === 'down' ? status.activity : undefined;
  const wasMaster = views.some(({ view }) => view.role === 'master');
  return activity === 'suspended' || (wasMaster && (activity === 'slow-command' || activity === 'saving'));
}

/** Null if enough servers would remain, or if this host has none. */
export function serversBlocker(snapshot: GroupSnapshot, minServers: number): string | null {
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

export function hasNoBlocker({ groups }: HostDocument): boolean {
  return groups.every(({ blocker }) => blocker === null);
}

/** Whether the host is safe to restart, as sentences. The last one is the verdict. */
export function verdictOf(host: string, found: HostDocument): readonly string[] {
  const owner = found.drain === null ? [] : [`${host} is ${drainText(found.drain)}.`];
  if (found.is_safe)
    return [...owner, `${host} is safe to restart.${found.is_drained ? ` Afterwards, run: ts undrain ${host}` : ''}`];
  // Blockers come first, because a long list is cut off.
  const lines = [
    ...found.groups.flatMap(({ group, blocker }) =>
      blocker === null ? [] : `${group} depends on this host: ${blocker}.`,
    ),
    ...found.groups.flatMap(({ group, needs_drain, blocker }) =>
      blocker === null && needs_drain ? `${group} is still active on this host.` : [],
    ),
  ];
  const advice = hasNoBlocker(found)
    ? `Run ts drain ${host} first.`
    : 'Fix the problems that ts show server reports first.';
  return [...owner, ...abridged(lines), `${host} is NOT safe to restart. ${advice}`];
}

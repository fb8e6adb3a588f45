// One monitor's view of all groups, arranged by host. The status resource and its findings are derived from it.

import type { GroupSnapshot, ServerSnapshot } from '../../sentinel/index.js';
import { compareAddresses } from '../platform/endpoint/address-order.js';
import { joinAddress, splitAddress } from '../platform/endpoint/host-port.js';
import type { EventDocument } from './event.js';
import { createGroupDocuments } from './group.js';
import { groupOverview, type GroupOverview } from './overview.js';
import type { Supervisor } from './supervisor.js';
import type { UpgradeDocument } from './upgrade.js';

export interface ClusterView {
  /** For findings that are not about a group. */
  readonly supervisor: Supervisor;
  /** Sorted by address. */
  readonly hosts: readonly HostView[];
  /** In configuration order. */
  readonly groups: readonly GroupView[];
  readonly upgrade: UpgradeDocument;
}

export interface GroupView {
  readonly snapshot: GroupSnapshot;
  readonly overview: GroupOverview;
  /** The host of the former master, if the group has failed over and that server is still down. */
  readonly failedOverFrom: string | null;
  /** When each absent monitor and each server that is down was lost, by `host:port`, as far as the history tells. */
  readonly lostAt: ReadonlyMap<string, string>;
}

export const HOST_STATES = ['ok', 'drained', 'monitor-down', 'unreachable'] as const;

export interface HostView {
  readonly host: string;
  /** The name of its monitor; the address if that name is unknown or ambiguous. */
  readonly name: string;
  readonly state: (typeof HOST_STATES)[number];
  /** When it was lost; null if it is not, or if that is unknown. */
  readonly since: string | null;
  /** Set if its monitor is lost although it runs. */
  readonly refusal?: ReturnType<Supervisor['refusalOf']>;
  /** The groups that have a server or a monitor on it. */
  readonly groups: readonly GroupView[];
}

/** A separate step, so that the live stream can refresh each group on its own. */
export function createGroupViews(options: {
  supervisor: Pick<Supervisor, 'groupNames' | 'settings' | 'forecast' | 'guarantees' | 'events' | 'statistics'>;
  nowUnixMs: () => number;
}): (snapshot: GroupSnapshot) => GroupView {
  const { supervisor } = options;
  const documentOf = createGroupDocuments(options);
  return (snapshot) => {
    const addresses = supervisor.settings(snapshot.group)?.virtualAddresses?.map(({ address }) => address) ?? [];
    const { backup, readerHost } = supervisor.statistics(snapshot.group) ?? {};
    const extras = { ...(backup && { backup }), ...(readerHost !== undefined && { reader_address_host: readerHost }) };
    const overview = { ...groupOverview(documentOf(snapshot), addresses, supervisor.guarantees(snapshot)), ...extras };
    return {
      snapshot,
      overview,
      ...lossesOf(snapshot, overview.state === 'ok' ? [] : supervisor.events(snapshot.group)),
    };
  };
}

/** Uses the order of the events, so that a switchover before the loss of a host does not count as a failover. */
function lossesOf(
  { monitors, servers }: GroupSnapshot,
  events: readonly EventDocument[],
): Pick<GroupView, 'failedOverFrom' | 'lostAt'> {
  const lostAt = new Map<string, string>();
  for (const { monitor } of monitors.filter(({ isLive }) => !isLive)) {
    const last = events.findLast(({ event, data }) => LINK_EVENTS.has(event) && data['monitor'] === monitor);
    if (last?.event === 'monitor-disconnected') lostAt.set(monitor, last.at);
  }
  let failedOverFrom: string | null = null;
  for (const { server } of servers.filter(({ isOdown, isSdown }) => isOdown || isSdown)) {
    const later = events.slice(events.findLastIndex((each) => each.event === 'server-up' && isAbout(each, server)) + 1);
    const down = later.find((each) => DOWN_EVENTS.has(each.event) && isAbout(each, server));
    if (down === undefined) continue;
    lostAt.set(server, down.at);
    const change = later.slice(later.indexOf(down)).findLast(({ event }) => event === 'master-changed');
    if (change?.data['former'] === server) failedOverFrom = splitAddress(server).host;
  }
  return { failedOverFrom, lostAt };
}

const LINK_EVENTS: ReadonlySet<string> = new Set(['monitor-connected', 'monitor-disconnected']);
const DOWN_EVENTS: ReadonlySet<string> = new Set(['server-down', 'master-down']);

function isAbout({ data }: EventDocument, server: string): boolean {
  return data['server'] === server;
}

export function clusterView(supervisor: Supervisor, groups: readonly GroupView[]): ClusterView {
  const byHost = new Map<string, GroupView[]>([[splitAddress(supervisor.monitor).host, []]]);
  for (const group of groups) {
    const { monitor_hosts, servers } = group.overview;
    for (const host of new Set([...monitor_hosts, ...servers.map((server) => server.host)])) {
      if (byHost.get(host)?.push(group) === undefined) byHost.set(host, [group]);
    }
  }
  const named = [...byHost]
    .toSorted(([a], [b]) => compareAddresses(joinAddress(a, 0), joinAddress(b, 0)))
    .map(([host, own]) => hostView(supervisor, host, own));
  const isAmbiguous = (name: string): boolean => named.filter((each) => each.name === name).length > 1;
  const hosts = named.map((each) => (isAmbiguous(each.name) ? { ...each, name: each.host } : each));
  return { supervisor, hosts, groups, upgrade: supervisor.cluster.describeUpgrade() };
}

function hostView(supervisor: Supervisor, host: string, groups: readonly GroupView[]): HostView {
  const prefix = joinAddress(host, '');
  const isHere = (id: string): boolean => id.startsWith(prefix);
  const monitors = groups.flatMap(({ snapshot }) => snapshot.monitors.filter(({ monitor }) => isHere(monitor)));
  const servers = groups.flatMap(({ snapshot }) => snapshot.servers.filter(({ server }) => isHere(server)));
  const monitor = isHere(supervisor.monitor) ? supervisor.monitor : monitors[0]?.monitor;
  const known = { host, name: (monitor && supervisor.nameOf(monitor)) ?? host, groups };
  const isLost =
    monitor === undefined
      ? servers.every(({ status }) => status.kind === 'down' && status.evidence === 'silent')
      : monitor !== supervisor.monitor && !monitors.some(({ isLive }) => isLive);
  if (!isLost) {
    const notes = groups.flatMap(({ snapshot }) => snapshot.notes);
    const isDrained = notes.some((note) => note.kind === 'hostDrained' && isHere(note.monitor));
    return { ...known, state: isDrained ? 'drained' : 'ok', since: null };
  }
  const state = servers.some(isResponding) ? 'monitor-down' : 'unreachable';
  const earliest = (id: string | undefined): string | undefined =>
    groups.flatMap(({ lostAt }) => lostAt.get(id ?? '') ?? []).toSorted()[0];
  // The history of a watched group has no events about monitors.
  const since = earliest(monitor) ?? (state === 'unreachable' ? earliest(servers[0]?.server) : undefined);
  return {
    ...known,
    state,
    since: since ?? null,
    refusal: monitor === undefined ? null : supervisor.refusalOf(monitor),
  };
}

function isResponding({ views }: ServerSnapshot): boolean {
  return views.some(({ view }) => view.role !== null && view.evidence !== 'silent' && view.evidence !== 'refused');
}

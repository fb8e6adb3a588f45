// Describes masters, replicas and monitors as the field lists of SENTINEL MASTER, REPLICAS and SENTINELS.

import type { GroupSnapshot, ServerSnapshot, View, MonitorSnapshot } from '../../../sentinel/index.js';
import type { GroupSettings } from '../../api/supervisor.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import { wireAddress, type Announce, type RunIdOf } from './identity.js';

/** The order of the fields matters: clients and tests read some of them by position. */
export type Field = readonly [name: string, value: string];

export interface GroupView {
  readonly snapshot: GroupSnapshot;
  readonly settings: GroupSettings;
  readonly unixNowMs: number;
  /** This monitor's uptime, used as the age of a reply that never arrived. */
  readonly upMs: number;
  readonly announce?: Announce;
}

/** A group that has a master. */
export interface MasterView extends GroupView {
  readonly master: ServerSnapshot;
}

/** Includes the group's settings. */
export function masterFields(group: MasterView): readonly Field[] {
  const { snapshot, settings, master } = group;
  const { host, port } = wireAddress(master.server, group.announce);
  const link = linkFields(group, master);
  const downMs = wholeMs(master.sdownForMs ?? 0);
  return [
    ['name', snapshot.group],
    ['ip', host],
    ['port', port],
    ['runid', master.instance ?? ''],
    ['flags', masterFlags(group).join(',')],
    ...link.pending,
    ...failoverState(group),
    ...link.pings,
    ...optional(master.isSdown, ['s-down-time', downMs]),
    ...optional(master.isOdown, ['o-down-time', downMs]),
    ['down-after-milliseconds', String(settings.downAfterMs)],
    ...roleFields(group, master, 'master'),
    ['config-epoch', String(snapshot.epoch)],
    ['num-slaves', String(snapshot.servers.length - 1)],
    ['num-other-sentinels', String(snapshot.monitors.filter((monitor) => !monitor.isSelf).length)],
    ['quorum', String(snapshot.quorum)],
    ['failover-timeout', String(DEFAULT_FAILOVER_TIMEOUT_MS)],
    ['parallel-syncs', String(settings.parallelSyncs)],
  ];
}

export function replicaFields(group: MasterView, replica: ServerSnapshot): readonly Field[] {
  const { host, port } = wireAddress(replica.server, group.announce);
  const upstream = wireAddress(localView(group, replica)?.follows ?? null, group.announce);
  const link = linkFields(group, replica);
  return [
    ['name', joinAddress(host, port)],
    ['ip', host],
    ['port', port],
    ['runid', replica.instance ?? ''],
    ['flags', replicaFlags(group, replica).join(',')],
    ...link.pending,
    ...link.pings,
    ...replicaDownFields(replica),
    ['down-after-milliseconds', String(group.settings.downAfterMs)],
    ...roleFields(group, replica, 'slave'),
    ['master-link-down-time', replica.isLinked ? '0' : wholeMs(unlinkedMs(group, replica))],
    ['master-link-status', replica.isLinked ? 'ok' : 'err'],
    ['master-host', upstream.host],
    ['master-port', upstream.port],
    ['slave-priority', String(replica.priority ?? DEFAULT_PRIORITY)],
    ['slave-repl-offset', String(replica.position?.offset ?? 0)],
    ['replica-announced', '1'],
  ];
}

export function peerFields(group: GroupView, peer: MonitorSnapshot, runIdOf: RunIdOf): readonly Field[] {
  const { host, port } = wireAddress(peer.monitor, group.announce);
  const runId = runIdOf(peer.monitor);
  const age = wholeMs(peer.heardAgoMs ?? group.upMs);
  return [
    ['name', runId ?? peer.monitor],
    ['ip', host],
    ['port', port],
    ['runid', runId ?? ''],
    ['flags', peer.isLive ? 'sentinel' : 's_down,sentinel,disconnected'],
    ['link-pending-commands', '0'],
    ['link-refcount', '1'],
    ['last-ping-sent', peer.isLive ? '0' : age],
    ['last-ok-ping-reply', age],
    ['last-ping-reply', age],
    ...peerDownFields(group, peer),
    ['down-after-milliseconds', String(group.settings.downAfterMs)],
    ['last-hello-message', age],
    ['voted-leader', votedLeader(peer, runIdOf)],
    ['voted-leader-epoch', String(peer.promised ?? 0)],
  ];
}

function localView({ snapshot }: GroupView, server: ServerSnapshot): View | null {
  return server.views.find(({ monitor }) => monitor === snapshot.self)?.view ?? null;
}

/** Flags that masters and replicas share, in Sentinel's order. */
function serverFlags(group: GroupView, server: ServerSnapshot, role: 'master' | 'slave'): string[] {
  const isDisconnected = server.answeredAgoMs === null || localView(group, server)?.evidence === 'refused';
  return [
    ...(server.isSdown ? ['s_down'] : []),
    ...(server.isOdown ? ['o_down'] : []),
    role,
    ...(isDisconnected ? ['disconnected'] : []),
  ];
}

/**
 * A monitor sends one probe at a time, and no separate pings. The ping fields therefore show the age of the last reply,
 * and a ping counts as pending while there is evidence of a failure.
 */
function linkFields(group: GroupView, server: ServerSnapshot): LinkFields {
  const evidence = localView(group, server)?.evidence ?? null;
  const isWaiting = evidence === 'silent' || (evidence === null && server.isSdown);
  const age = server.answeredAgoMs ?? group.upMs;
  return {
    pending: [
      ['link-pending-commands', isWaiting ? '1' : '0'],
      ['link-refcount', '1'],
    ],
    pings: [
      ['last-ping-sent', wholeMs(evidence === null ? 0 : age)],
      ['last-ok-ping-reply', wholeMs(age)],
      ['last-ping-reply', wholeMs(age)],
    ],
  };
}

interface LinkFields {
  readonly pending: readonly Field[];
  readonly pings: readonly Field[];
}

/** The time of the last role change is not known; the last change of the group state approximates it. */
function roleFields(group: GroupView, server: ServerSnapshot, expected: 'master' | 'slave'): readonly Field[] {
  const reported = localView(group, server)?.role ?? null;
  const sinceMs = group.snapshot.sinceUnixMs;
  return [
    ['info-refresh', wholeMs(server.answeredAgoMs ?? 0)],
    ['role-reported', reported === null ? expected : reported === 'master' ? 'master' : 'slave'],
    ['role-reported-time', wholeMs(sinceMs === null ? group.upMs : group.unixNowMs - sinceMs)],
  ];
}

/** Sentinel prints durations as non-negative integers. */
function wholeMs(ms: number): string {
  return String(Math.max(0, Math.floor(ms)));
}

/** Quorate has no such setting, but clients expect the field. This is Sentinel's default. */
const DEFAULT_FAILOVER_TIMEOUT_MS = 180_000;

function isChanging({ snapshot }: MasterView): boolean {
  return snapshot.phase === 'promoting' || snapshot.phase === 'switchover';
}

function masterFlags(group: MasterView): string[] {
  return [...serverFlags(group, group.master, 'master'), ...(isChanging(group) ? ['failover_in_progress'] : [])];
}

/** The group state is written before and after a promotion. Sentinel calls the state in between `wait_promotion`. */
function failoverState(group: MasterView): readonly Field[] {
  return optional(isChanging(group), ['failover-state', 'wait_promotion']);
}

function optional(isShown: boolean, field: Field): readonly Field[] {
  return isShown ? [field] : [];
}

/** Redis's default. */
const DEFAULT_PRIORITY = 100;

function replicaFlags(group: MasterView, replica: ServerSnapshot): string[] {
  const isTarget = replica.server === group.snapshot.target;
  return [...serverFlags(group, replica, 'slave'), ...(isTarget ? ['promoted'] : [])];
}

function replicaDownFields(replica: ServerSnapshot): readonly Field[] {
  return replica.isSdown ? [['s-down-time', wholeMs(replica.sdownForMs ?? 0)]] : [];
}

/** The link failed when the master or the replica did. If both are up, the duration is unknown and reported as 1 ms. */
function unlinkedMs({ master }: MasterView, replica: ServerSnapshot): number {
  return Math.max(master.sdownForMs ?? 0, replica.sdownForMs ?? 0, 1);
}

/** The down time starts after `downAfterMs` without a message. */
function peerDownFields({ settings, upMs }: GroupView, peer: MonitorSnapshot): readonly Field[] {
  if (peer.isLive) return [];
  return [['s-down-time', wholeMs((peer.heardAgoMs ?? upMs) - settings.downAfterMs)]];
}

function votedLeader(peer: MonitorSnapshot, runIdOf: RunIdOf): string {
  return peer.votedFor === null ? '?' : (runIdOf(peer.votedFor) ?? '?');
}

// Every Prometheus metric, defined once. The registry and the tables of docs/reference/metrics.md are derived from this
// list; `npm run docs` regenerates the tables.

import type {
  FailoverSummary,
  GroupEvent,
  GroupSnapshot,
  LeadershipState,
  ServerSnapshot,
} from '../../../sentinel/index.js';
import type { BackupSummary } from '../../api/backups.js';
import { groupStatus } from '../../api/group-status.js';
import type { GuaranteeDocument } from '../../api/guarantee.js';
import type { ChannelDocument } from '../../api/notifications.js';
import type { GroupStatistics } from '../../api/supervisor.js';
import type { FenceAttempt, FenceMethod, FenceOutcome } from '../../host/fence/method.js';
import type { CertificateEnd } from '../../host/preflight/certificate-ends.js';
import { LEVELS } from '../../platform/version.js';
import { eventName, eventNames } from '../../texts/events.js';

export type Metric = ScrapedMetric | RecordedMetric;

interface Description {
  readonly name: `quorate_${string}` | `process_${string}`;
  readonly help: string;
  readonly labels: readonly string[];
}

/** Computed from the current state at each scrape. */
interface ScrapedMetric extends Description {
  readonly kind: 'gauge' | 'counter';
  readonly read: (scrape: Scrape) => readonly Sample[];
}

/** Accumulated as things happen. The samples that a hook returns are added to a counter, or observed by a histogram. */
export type RecordedMetric = Description &
  Hooks &
  ({ readonly kind: 'counter' } | { readonly kind: 'histogram'; readonly buckets: readonly number[] });

export interface Hooks {
  /** A group's series that start at 0. Without them, `rate()` and `increase()` would miss the first event. */
  readonly initialSeries?: (group: string) => readonly Sample['labels'][];
  readonly onEvent?: (group: string, event: GroupEvent) => readonly Sample[];
  readonly onFenceAttempt?: (group: string, attempt: FenceAttempt) => readonly Sample[];
  readonly onTimerDelay?: (delayMs: number) => readonly Sample[];
}

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** What a scrape reads. A metric with the label `group` is read for one group at a time. */
export interface Scrape {
  readonly monitor: string;
  readonly version: string;
  readonly featureLevel: number | null;
  readonly startedUnixMs: number;
  /** How often each client limit was reached. */
  readonly clientLimits: ReadonlyMap<string, number>;
  /** The monitor's own. */
  readonly certificates: readonly CertificateEnd[];
  readonly groups: readonly {
    readonly snapshot: GroupSnapshot;
    readonly statistics: GroupStatistics | undefined;
    readonly channels: readonly ChannelDocument[];
    readonly guarantees: readonly GuaranteeDocument[];
    readonly certificates: readonly CertificateEnd[];
    readonly hasReaderAddresses: boolean;
  }[];
}

const STEP_BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
const CAUSES = namesOf<FailoverSummary['cause']>({
  'master-down': 1,
  switchover: 1,
  'auto-switchover': 1,
  resumed: 1,
});
const OUTCOMES = namesOf<FailoverSummary['outcome']>({
  done: 1,
  'no-good-replica': 1,
  'not-elected': 1,
  'rolled-back': 1,
  deposed: 1,
});
const PHASES = namesOf<'election' | Exclude<LeadershipState, 'idle' | 'looking' | 'campaigning' | 'leading'>>({
  election: 1,
  recording: 1,
  preparing: 1,
  holding: 1,
  synchronizing: 1,
  demoting: 1,
  promoting: 1,
  confirming: 1,
  fencing: 1,
  reverting: 1,
  committing: 1,
  activating: 1,
});
const FENCE_METHODS = namesOf<FenceMethod>({ refuse: 1, disconnect: 1, block: 1, stop: 1, suspend: 1, kill: 1 });
const RESULTS = namesOf<FenceOutcome['result']>({ done: 1, failed: 1, skipped: 1 });

/** The keys are the section headings of the reference page. */
export const METRICS: Readonly<Record<string, readonly Metric[]>> = {
  // The default collectors of prom-client are not used, because they keep observers and a 10 ms timer running.
  Process: [
    {
      name: 'quorate_build_info',
      kind: 'gauge',
      help: 'Always 1. The labels identify the monitor and its version.',
      labels: ['version', 'monitor'],
      read: ({ version, monitor }) => [{ labels: { version, monitor }, value: 1 }],
    },
    {
      name: 'quorate_feature_level',
      kind: 'gauge',
      help: 'The feature level in force. Absent until the cluster has stored a configuration.',
      labels: [],
      read: ({ featureLevel }) => (featureLevel === null ? [] : [{ labels: {}, value: featureLevel }]),
    },
    {
      name: 'quorate_newest_feature_level',
      kind: 'gauge',
      help: 'The highest feature level that this version supports.',
      labels: [],
      read: () => [{ labels: {}, value: LEVELS.newest }],
    },
    {
      name: 'process_start_time_seconds',
      kind: 'gauge',
      help: 'Start time of the monitor, as a Unix timestamp.',
      labels: [],
      read: ({ startedUnixMs }) => [{ labels: {}, value: startedUnixMs / 1000 }],
    },
    {
      name: 'process_resident_memory_bytes',
      kind: 'gauge',
      help: 'Resident memory size of the monitor.',
      labels: [],
      read: () => [{ labels: {}, value: process.memoryUsage.rss() }],
    },
    {
      name: 'process_cpu_seconds_total',
      kind: 'counter',
      help: 'User and system CPU time of the monitor.',
      labels: [],
      read: () => {
        const { user, system } = process.cpuUsage();
        return [{ labels: {}, value: (user + system) / 1e6 }];
      },
    },
    {
      name: 'quorate_monitor_certificate_expiry_timestamp_seconds',
      kind: 'gauge',
      help: "When the monitor's certificate and its authority expire, in Unix time. Absent without TLS.",
      labels: ['certificate'],
      read: ({ certificates }) => expirySamples({}, certificates),
    },
    {
      name: 'quorate_event_loop_delay_seconds',
      kind: 'histogram',
      help: "How late the monitor's timers fire, because it is busy or starved of CPU.",
      labels: [],
      buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5],
      onTimerDelay: (delayMs) => [{ labels: {}, value: delayMs / 1000 }],
    },
  ],
  Clients: [
    {
      name: 'quorate_client_limits_reached_total',
      kind: 'counter',
      help: 'Number of times that a client reached each limit.',
      labels: ['limit'],
      read: ({ clientLimits }) => [...clientLimits].map(([limit, value]) => ({ labels: { limit }, value })),
    },
  ],
  Groups: [
    groupGauge('quorate_epoch', 'Epoch of the group state.', ({ epoch }) => epoch),
    groupGauge('quorate_group_state_version', 'Version of the group state.', ({ version }) => version),
    groupGauge('quorate_monitors', 'Number of voting monitors.', ({ monitors }) => monitors.length),
    groupGauge(
      'quorate_monitors_live',
      'Number of monitors that this monitor can reach, including itself.',
      ({ monitors }) => monitors.filter(({ isLive }) => isLive).length,
    ),
    groupGauge(
      'quorate_has_quorum',
      'Whether enough monitors are available for a failover.',
      ({ hasQuorum }) => hasQuorum,
    ),
    groupGauge(
      'quorate_failure_tolerance',
      'Number of additional members that can fail; negative if too few are healthy. Only for the galera, http, rabbitmq and mongodb engines.',
      ({ workers }) => (workers === undefined ? null : workers.working - workers.needed),
    ),
    groupGauge(
      'quorate_problems',
      'Number of problems that the engine has detected.',
      ({ notes }) => notes.filter(({ kind }) => kind === 'concern' || kind === 'serverFaulty').length,
    ),
    {
      name: 'quorate_guarantee_in_force',
      kind: 'gauge',
      help: 'Whether this monitor has evidence that the guarantee is in force. Absent if Quorate never gives it to such a group.',
      labels: ['group', 'guarantee'],
      read: ({ groups }) =>
        groups.flatMap(({ snapshot: { group }, guarantees }) =>
          guarantees.flatMap(({ guarantee, is_in_force, is_by_design }) =>
            samplesOf({ group, guarantee }, is_by_design === true ? null : is_in_force === true),
          ),
        ),
    },
    {
      name: 'quorate_certificate_expiry_timestamp_seconds',
      kind: 'gauge',
      help: "When a certificate in the group's `tls` files, or the chain of a server, expires, in Unix time. A server is reported by its local monitor, or by all if it has none.",
      labels: ['group', 'certificate'],
      read: ({ groups }) =>
        groups.flatMap(({ snapshot: { group }, certificates }) => expirySamples({ group }, certificates)),
    },
    backupGauge(
      'quorate_backup_timestamp_seconds',
      'When the last good backup began, in Unix time; 0 if there is none.',
      ({ last_good_at }) => unixSeconds(last_good_at),
    ),
    backupGauge(
      'quorate_backup_verified_timestamp_seconds',
      'The same for the last backup that a scratch server has restored.',
      ({ last_verified_at }) => unixSeconds(last_verified_at),
    ),
    backupGauge(
      'quorate_backup_interval_seconds',
      'The interval of the backup schedule.',
      ({ interval_seconds }) => interval_seconds,
    ),
    backupGauge(
      'quorate_backup_failing',
      'Whether a backup has failed or is overdue, or its verification has failed.',
      ({ problem }) => problem !== null,
    ),
    groupGauge('quorate_archiving_failing', 'Whether a PostgreSQL server cannot archive its WAL.', ({ servers }) =>
      servers.some(({ views }) =>
        views.some(({ view }) => view.concerns?.some(({ word }) => word === 'archiving fails') === true),
      ),
    ),
    groupGauge('quorate_paused', 'Whether automatic failover is paused.', ({ notes }) =>
      notes.some(({ kind }) => kind === 'paused'),
    ),
    groupGauge(
      'quorate_master_writable',
      'Whether the master accepts writes, as far as this monitor knows.',
      isWritable,
    ),
    {
      name: 'quorate_master_refuses_writes',
      kind: 'gauge',
      help: '1 while the master refuses writes, labeled with the cause. Absent otherwise.',
      labels: ['group', 'cause'],
      read: ({ groups }) =>
        groups.flatMap(({ snapshot: { group, writeStop } }) =>
          writeStop === null ? [] : [{ labels: { group, cause: writeStop.cause }, value: 1 }],
        ),
    },
    groupGauge(
      'quorate_master_fenceable',
      "Whether the master's local monitor is reachable, and so can fence it. Absent if the master has no local monitor.",
      isFenceable,
    ),
    groupGauge(
      'quorate_lease_remaining_seconds',
      "Time until the master's lease expires unless it is renewed; 0 without a lease. Absent if the master has no local monitor.",
      ({ lease }) => (lease.isOn ? (lease.heldMs ?? 0) / 1000 : null),
    ),
    groupGauge(
      'quorate_virtual_address_held',
      "Whether this host holds the group's virtual addresses. Absent if there are none.",
      ({ virtualAddress }) => (virtualAddress === null ? null : virtualAddress === 'held'),
    ),
    {
      name: 'quorate_reader_address_assigned',
      kind: 'gauge',
      help: "Whether a majority has chosen a host for the group's reader addresses. Absent if there are none.",
      labels: ['group'],
      read: ({ groups }) =>
        groups.flatMap(({ snapshot: { group }, statistics, hasReaderAddresses }) =>
          samplesOf({ group }, hasReaderAddresses ? statistics?.readerHost !== undefined : null),
        ),
    },
    groupGauge(
      'quorate_last_change_timestamp_seconds',
      'Time of the last change of master or server order, as a Unix timestamp. Absent until there is a group state.',
      ({ sinceUnixMs }) => (sinceUnixMs === null ? null : sinceUnixMs / 1000),
    ),
    {
      name: 'quorate_notifications_pending',
      kind: 'gauge',
      help: 'Number of events that are queued for delivery, by the name of the receiver.',
      labels: ['group', 'channel'],
      read: ({ groups }) =>
        groups.flatMap(({ snapshot: { group }, channels }) =>
          channels.map(({ channel, pending }) => ({
            labels: { group, channel },
            value: pending,
          })),
        ),
    },
  ],
  Servers: [
    serverGauge(
      'quorate_server_up',
      'Whether the server has responded, and neither this monitor nor a quorum considers it down.',
      (server) => server.answeredAgoMs !== null && !server.isSdown && !server.isOdown,
    ),
    {
      name: 'quorate_server_role',
      kind: 'gauge',
      help: "1 for the server's role in the group state, 0 for the other role. The roles are `master` and `replica`; an active-active group has only `active`, which is 0 for an arbitrator.",
      labels: ['group', 'server', 'role'],
      read: ({ groups }) => groups.flatMap(({ snapshot }) => roleSamples(snapshot)),
    },
    serverGauge(
      'quorate_replica_lag_bytes',
      'Replication lag in bytes. Absent for the master, and if unknown.',
      ({ lagBytes }) => lagBytes,
    ),
    detailGauge(
      'quorate_replica_lag_seconds',
      'PostgreSQL: age of the last replayed commit, or 0 if there is nothing to replay. MongoDB: lag behind the primary.',
      'lag_seconds',
    ),
    detailGauge('quorate_server_timeline', "PostgreSQL: the server's timeline ID.", 'timeline'),
    detailGauge(
      'quorate_server_retained_wal_bytes',
      "PostgreSQL: WAL retained by the server's replication slots.",
      'retained_wal_bytes',
    ),
    serverGauge(
      'quorate_server_sync_lost',
      'Whether the server is a master that acknowledges writes without its synchronous replicas.',
      ({ status }) => status.kind === 'syncLost',
    ),
    serverGauge(
      'quorate_probe_duration_seconds',
      'Duration of the last probe that the server responded to.',
      ({ server }, statistics) => {
        const durationMs = statistics?.probeMs.get(server) ?? null;
        return durationMs === null ? null : durationMs / 1000;
      },
    ),
    serverGauge(
      'quorate_server_diverged_writes_not_saved',
      'Whether the server cannot rejoin because its diverged writes could not be saved.',
      ({ views }) => views.some(({ view }) => view.divergence?.kind === 'failed'),
    ),
  ],
  'Events and failovers': [
    {
      name: 'quorate_events_total',
      kind: 'counter',
      help: 'Number of events, by name.',
      labels: ['group', 'event'],
      initialSeries: (group) => eventNames().map((event) => ({ group, event })),
      onEvent: (group, event) => [{ labels: { group, event: eventName(event) }, value: 1 }],
    },
    {
      name: 'quorate_failovers_total',
      kind: 'counter',
      help: 'Number of failovers and switchovers that this monitor led, by cause and outcome.',
      labels: ['group', 'cause', 'outcome'],
      initialSeries: (group) => CAUSES.flatMap((cause) => OUTCOMES.map((outcome) => ({ group, cause, outcome }))),
      onEvent: onFailover((group, { cause, outcome }) => [{ labels: { group, cause, outcome }, value: 1 }]),
    },
    {
      name: 'quorate_failover_phase_duration_seconds',
      kind: 'histogram',
      help: 'Duration of each phase of the failovers and switchovers that this monitor led.',
      labels: ['group', 'phase'],
      buckets: STEP_BUCKETS_SECONDS,
      initialSeries: (group) => PHASES.map((phase) => ({ group, phase })),
      onEvent: onFailover((group, { phases }) =>
        phases.map(({ phase, durationMs }) => ({ labels: { group, phase }, value: durationMs / 1000 })),
      ),
    },
    {
      name: 'quorate_fence_attempts_total',
      kind: 'counter',
      help: 'Number of fencing attempts by this monitor, by method and result.',
      labels: ['group', 'method', 'result'],
      initialSeries: (group) => FENCE_METHODS.flatMap((method) => RESULTS.map((result) => ({ group, method, result }))),
      onFenceAttempt: (group, { method, result }) => [{ labels: { group, method, result }, value: 1 }],
    },
    {
      name: 'quorate_fence_duration_seconds',
      kind: 'histogram',
      help: 'Duration of fencing attempts, by method.',
      labels: ['group', 'method'],
      buckets: STEP_BUCKETS_SECONDS,
      onFenceAttempt: (group, { method, durationMs }) => [{ labels: { group, method }, value: durationMs / 1000 }],
    },
  ],
};

/** Takes a record rather than a list, so that the compiler rejects an incomplete set of label values. */
function namesOf<T extends string>(all: Readonly<Record<T, 1>>): readonly T[] {
  return Object.keys(all).filter((name): name is T => name in all);
}

/** A boolean is exported as 0 or 1, and null omits the series. */
type GaugeValue = number | boolean | null;

function groupGauge(name: Metric['name'], help: string, valueOf: (snapshot: GroupSnapshot) => GaugeValue): Metric {
  return {
    name,
    kind: 'gauge',
    help,
    labels: ['group'],
    read: ({ groups }) => groups.flatMap(({ snapshot }) => samplesOf({ group: snapshot.group }, valueOf(snapshot))),
  };
}

function backupGauge(name: Metric['name'], help: string, valueOf: (summary: BackupSummary) => GaugeValue): Metric {
  const read: ScrapedMetric['read'] = ({ groups }) =>
    groups.flatMap(({ snapshot: { group }, statistics }) =>
      statistics?.backup ? samplesOf({ group }, valueOf(statistics.backup)) : [],
    );
  return { name, kind: 'gauge', help, labels: ['group'], read };
}

function unixSeconds(time: string | null): number {
  return time === null ? 0 : Date.parse(time) / 1000;
}

function serverGauge(
  name: Metric['name'],
  help: string,
  valueOf: (server: ServerSnapshot, statistics: GroupStatistics | undefined) => GaugeValue,
): Metric {
  return {
    name,
    kind: 'gauge',
    help,
    labels: ['group', 'server'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot: { group, servers }, statistics }) =>
        servers.flatMap((server) => samplesOf({ group, server: server.server }, valueOf(server, statistics))),
      ),
  };
}

/** Absent for servers whose engine does not report this detail. */
function detailGauge(name: Metric['name'], help: string, key: string): Metric {
  return serverGauge(name, help, ({ details }) => (typeof details?.[key] === 'number' ? details[key] : null));
}

function roleSamples({ group, servers, workers }: GroupSnapshot): readonly Sample[] {
  const labelled = workers?.isActiveActive === true ? { active: 'master' } : { master: 'master', replica: 'replica' };
  return servers.flatMap(({ server, role: actual }) =>
    Object.entries(labelled).flatMap(([role, meant]) => samplesOf({ group, server, role }, meant === actual)),
  );
}

function expirySamples(labels: Sample['labels'], certificates: readonly CertificateEnd[]): readonly Sample[] {
  return certificates.map(({ name, endUnixMs }) => ({
    labels: { ...labels, certificate: name },
    value: endUnixMs / 1000,
  }));
}

function samplesOf(labels: Sample['labels'], value: GaugeValue): readonly Sample[] {
  return value === null ? [] : [{ labels, value: Number(value) }];
}

/** False on a monitor that cannot reach the master, so queries take the maximum over all monitors. */
function isWritable(snapshot: GroupSnapshot): boolean {
  const { master, phase, servers, writeStop, workers } = snapshot;
  if (workers?.isActiveActive === true) return groupStatus(snapshot) !== 'no-writes';
  const holder = servers.find(({ server }) => server === master);
  const isUp = holder !== undefined && !holder.isOdown && !holder.isSdown;
  return isUp && phase !== 'promoting' && writeStop === null;
}

/** A local monitor that is unreachable from here may still be running, so queries take the maximum here too. */
function isFenceable({ lease, master, servers, monitors }: GroupSnapshot): boolean | null {
  const localMonitor = servers.find(({ server }) => server === master)?.localMonitor ?? null;
  if (!lease.isOn || localMonitor === null) return null;
  return monitors.some(({ monitor, isLive }) => monitor === localMonitor && isLive);
}

function onFailover(samples: (group: string, failover: FailoverSummary) => readonly Sample[]) {
  return (group: string, event: GroupEvent) => (event.kind === 'failoverEnded' ? samples(group, event.failover) : []);
}

import type { ServerSnapshot } from '../../../sentinel/index.js';
import type { GroupStatistics } from '../../api/supervisor.js';
import type { ReadMetric, Sample } from './sample.js';

/** The metrics of each server. */
export const SERVER_METRICS: readonly ReadMetric[] = [
  serverGauge(
    'quorate_server_up',
    '1 while neither this monitor nor the quorum finds the server down, else 0.',
    (server) => Number(server.answeredAgoMs !== null && !server.isSdown && !server.isOdown),
  ),
  {
    name: 'quorate_server_role',
    kind: 'gauge',
    help: '1 for the role that the server has in the group state, 0 for the other.',
    labels: ['group', 'server', 'role'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot }) =>
        snapshot.servers.flatMap(({ server, role }) =>
          ROLES.map((word) => ({
            labels: { group: snapshot.group, server, role: word },
            value: Number(word === role),
          })),
        ),
      ),
  },
  serverGauge(
    'quorate_replica_lag_bytes',
    'Bytes of the replication stream that the replica lacks; absent on the master and where unknown.',
    ({ lagBytes }) => lagBytes,
  ),
  detailGauge(
    'quorate_replica_lag_seconds',
    'PostgreSQL: age of the last replayed commit; 0 while nothing is left to replay.',
    'lag_seconds',
  ),
  detailGauge('quorate_server_timeline', 'PostgreSQL: the number of the timeline that the server is on.', 'timeline'),
  detailGauge(
    'quorate_server_kept_wal_bytes',
    'PostgreSQL: bytes of WAL that the replication slots of the server keep.',
    'kept_wal_bytes',
  ),
  serverGauge(
    'quorate_server_sync_lost',
    '1 while the master acknowledges writes without its synchronous replicas, else 0.',
    ({ status }) => Number(status.kind === 'syncLost'),
  ),
  serverGauge(
    'quorate_probe_duration_seconds',
    'Duration of the latest answered probe of the server.',
    ({ server }, statistics) => {
      const durationMs = statistics?.probeMs.get(server) ?? null;
      return durationMs === null ? null : durationMs / 1000;
    },
  ),
  serverGauge(
    'quorate_server_diverged_writes_not_saved',
    '1 while the server does not become a replica because its own writes could not be kept, else 0.',
    ({ views }) => Number(views.some(({ view }) => view.divergence?.kind === 'failed')),
  ),
];

const ROLES = ['master', 'replica'] as const;

/** Absent for servers whose engine does not report this number. */
function detailGauge(name: ReadMetric['name'], help: string, key: string): ReadMetric {
  return serverGauge(name, help, ({ details }) => (typeof details?.[key] === 'number' ? details[key] : null));
}

function serverGauge(
  name: ReadMetric['name'],
  help: string,
  valueOf: (server: ServerSnapshot, statistics: GroupStatistics | undefined) => number | null,
): ReadMetric {
  return {
    name,
    kind: 'gauge',
    help,
    labels: ['group', 'server'],
    read: ({ groups }) =>
      groups.flatMap(({ snapshot, statistics }) =>
        snapshot.servers.flatMap((server): Sample[] => {
          const value = valueOf(server, statistics);
          return value === null ? [] : [{ labels: { group: snapshot.group, server: server.server }, value }];
        }),
      ),
  };
}

import type { Context } from '../context/context.js';
import { REDIS_VERSION } from './redis-version.js';

/** A line of INFO. */
export type InfoField = readonly [name: string, value: string | number];

/** The section that tells which process this is. */
export function serverSection({ supervisor, processRunId, port, unixNowMs }: Context): readonly InfoField[] {
  const upSeconds = Math.max(0, Math.floor((unixNowMs() - supervisor.startedUnixMs) / 1000));
  return [
    ['redis_version', REDIS_VERSION],
    ['quorate_version', supervisor.version],
    ['redis_mode', 'sentinel'],
    ['os', `${process.platform} ${process.arch}`],
    ['arch_bits', 64],
    ['process_id', process.pid],
    ['run_id', processRunId],
    ['tcp_port', port()],
    ['server_time_usec', unixNowMs() * 1000],
    ['uptime_in_seconds', upSeconds],
    ['uptime_in_days', Math.floor(upSeconds / 86_400)],
    ['hz', 10],
    ['executable', process.execPath],
    ['config_file', ''],
  ];
}

/** The section on connections at this moment. */
export function clientsSection({ subscriptions, clients, maxClients }: Context): readonly InfoField[] {
  return [
    ['connected_clients', clients.size],
    ['maxclients', maxClients],
    ['blocked_clients', 0],
    ['pubsub_clients', subscriptions.size.clients],
  ];
}

/** The section of counts since the start. */
export function statsSection({ subscriptions, statistics, nowMs }: Context): readonly InfoField[] {
  const { channels, patterns } = subscriptions.size;
  return [
    ['total_connections_received', statistics.connections],
    ['total_commands_processed', statistics.commands],
    ['instantaneous_ops_per_sec', statistics.commandsPerSecond(nowMs())],
    ['rejected_connections', statistics.rejected],
    ['pubsub_channels', channels],
    ['pubsub_patterns', patterns],
    ['total_error_replies', statistics.errors],
  ];
}

/** The section of processor time, in seconds. */
export function cpuSection(): readonly InfoField[] {
  const { system, user } = process.cpuUsage();
  return [
    ['used_cpu_sys', (system / 1_000_000).toFixed(6)],
    ['used_cpu_user', (user / 1_000_000).toFixed(6)],
  ];
}

// The INFO command, with the sections and field names of Redis Sentinel.

import { bulk, type Reply } from '../../net/resp-codec/reply.js';
import { afterScan, createGroupScan } from '../../net/client-limits/group-scan.js';
import type { Timers } from '../../platform/timers.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Call, Command, Context } from './command.js';
import { REDIS_VERSION, wireAddress } from './identity.js';

export const INFO_COMMANDS: readonly Command[] = [{ name: 'info', arity: -1, access: 'public', run: info }];

const SECTIONS = [
  ['Server', serverSection],
  ['Clients', clientsSection],
  ['Stats', statsSection],
  ['CPU', cpuSection],
  ['Sentinel', sentinelSection],
] as const;

const ALL_SECTIONS = ['default', 'all', 'everything'];

/** Ignores unknown sections. The order of the arguments does not affect the output. */
function info({ args, context }: Call): Reply | Promise<Reply> {
  const wanted = new Set(args.slice(1).map((name) => name.toLowerCase()));
  const isAll = wanted.size === 0 || ALL_SECTIONS.some((name) => wanted.has(name));
  const texts = SECTIONS.filter(([title]) => isAll || wanted.has(title.toLowerCase())).map(
    ([title, fieldsOf]) => `# ${title}\r\n${fieldsOf(context).map(lineOf).join('')}`,
  );
  // The lines of the groups continue the last section.
  const groupLines = isAll || wanted.has('sentinel') ? context.scans.groupLines() : '';
  return afterScan(groupLines, (lines) => bulk(texts.join('\r\n') + lines));
}

export function createGroupLinesScan(
  options: Pick<Context, 'supervisor'> & { timers: Timers },
): Context['scans']['groupLines'] {
  return createGroupScan({
    groupNames: () => options.supervisor.groupNames(),
    timers: options.timers,
    each: (group, index) => groupLine(options, group, index).map(lineOf),
    finish: (lines) => lines.join(''),
  });
}

function lineOf([name, value]: InfoField): string {
  return `${name}:${value}\r\n`;
}

type InfoField = readonly [name: string, value: string | number];

function serverSection({ supervisor, processRunId, port, unixNowMs }: Context): readonly InfoField[] {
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

function clientsSection({ subscriptions, clients, maxClients }: Context): readonly InfoField[] {
  return [
    ['connected_clients', clients.size],
    ['maxclients', maxClients],
    ['blocked_clients', 0],
    ['pubsub_clients', subscriptions.size.clients],
  ];
}

function statsSection({ subscriptions, statistics, nowMs }: Context): readonly InfoField[] {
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

/** In seconds. */
function cpuSection(): readonly InfoField[] {
  const { system, user } = process.cpuUsage();
  return [
    ['used_cpu_sys', (system / 1_000_000).toFixed(6)],
    ['used_cpu_user', (user / 1_000_000).toFixed(6)],
  ];
}

/** Exporters parse this section. One line per group follows. */
function sentinelSection(context: Context): readonly InfoField[] {
  const { supervisor, sentinelState, nowMs } = context;
  const groups = supervisor.groupNames();
  const tilts = [...sentinelState.tiltSinceMs.values()];
  const tiltSeconds = tilts.length === 0 ? -1 : Math.floor((nowMs() - Math.min(...tilts)) / 1000);
  return [
    ['sentinel_masters', groups.length],
    ['sentinel_tilt', tilts.length === 0 ? 0 : 1],
    ['sentinel_tilt_since_seconds', tiltSeconds],
    ['sentinel_running_scripts', 0],
    ['sentinel_scripts_queue_length', 0],
    ['sentinel_simulate_failure_flags', crashFlags(context)],
  ];
}

function crashFlags({ sentinelState }: Context): number {
  const election = sentinelState.crashPoints.includes('crash-after-election') ? 1 : 0;
  return election + (sentinelState.crashPoints.includes('crash-after-promotion') ? 2 : 0);
}

/** A group without a master is shown as down, with Sentinel's placeholder for an unknown address. */
function groupLine({ supervisor }: Pick<Context, 'supervisor'>, group: string, index: number): InfoField[] {
  const snapshot = supervisor.snapshot(group);
  if (snapshot === undefined) return [];
  const master = snapshot.servers.find((one) => one.server === snapshot.clientMaster);
  const { host, port } = wireAddress(snapshot.clientMaster, supervisor.announce);
  const { workers } = snapshot;
  const isDown = workers?.isActiveActive === true ? workers.working < workers.needed : (master?.isOdown ?? true);
  const status = isDown ? 'odown' : master?.isSdown === true ? 'sdown' : 'ok';
  const replicas = snapshot.servers.length - (master === undefined ? 0 : 1);
  const address = joinAddress(host, port);
  const value = `name=${group},status=${status},address=${address},slaves=${replicas},sentinels=${snapshot.monitors.length}`;
  return [[`master${index}`, value]];
}

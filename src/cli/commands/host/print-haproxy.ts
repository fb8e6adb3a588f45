// Generates an HAProxy configuration that routes by the monitors' health checks.

import type { GroupDocument } from '../../../api/group.js';
import type { ServerDocument } from '../../../api/server.js';
import { likelyEngine } from '../../../engines/registry.js';
import { isHostName, joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { EXIT } from '../../../platform/errors.js';
import { readHostConfig } from '../../client/host-config.js';
import { fetchGroupList, fetchGroups } from '../../client/requests.js';
import { withMonitor, type ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { bindsOf } from './haproxy-binds.js';
import { localConfigFile } from './local-config.js';

export async function printHaproxy(
  io: Io,
  options: ShowOptions & { readonly bind: readonly string[] | undefined },
): Promise<number> {
  const cluster = await withMonitor(io, options, async (client) => ({
    names: (await fetchGroupList(client)).map(({ group }) => group),
    groups: await fetchGroups(client, options.group),
    httpPort: client.monitor.port,
  }));
  const tls = (await readHostConfig(localConfigFile(io, options)))?.tls ?? null;
  const caFile = tls === null ? null : (tls.caFile ?? '@system-ca');
  // Such a group has its own address, and is often HAProxy itself.
  const groups = cluster.groups.filter(({ group, engine }) => engine !== 'service' || group === options.group);
  const text = haproxyFile({ ...cluster, groups, caFile, binds: options.bind ?? [] });
  io.stdout.write(options.json === true ? renderJson({ text }) : text);
  return EXIT.ok;
}

interface HaproxySource {
  /** The names of all groups. A group's index determines its ports. */
  readonly names: readonly string[];
  /** The groups to include in the output. */
  readonly groups: readonly GroupDocument[];
  /** The values of `--bind`. */
  readonly binds: readonly string[];
  readonly httpPort: number;
  /** The CA of the monitors' certificates; null if TLS is off. */
  readonly caFile: string | null;
}

/** Each group uses two consecutive ports. */
const FIRST_PORT = 5000;

/** Requires HAProxy 2.2 or later. */
function haproxyFile(source: HaproxySource): string {
  const listeners = source.groups.map(({ group, engine }) => {
    const kind = likelyEngine(engine);
    const count = kind.elects === 'servers' && kind.isActiveActive ? 1 : 2;
    return { group, count, defaultPort: FIRST_PORT + 2 * source.names.indexOf(group) };
  });
  const binds = bindsOf(listeners, source.binds);
  const sections = source.groups.flatMap((group, index) => {
    const [first = '', second] = binds[index] ?? [];
    if (second === undefined) return membersListener(group, first, source);
    return [
      masterListener(group, first, source),
      hasReaders(group) ? replicasListener(group, second, source) : processesListener(group, second, source),
    ];
  });
  return [HEAD, ...sections].join('');
}

const HEAD = `# Complete haproxy.cfg for this cluster. Regenerate it when a host or group joins or leaves: ts print haproxy
# Validate it before use: haproxy -c -f FILE
#
# HAProxy checks each server through its local monitor. New connections are redirected as soon as the monitor reports
# that its server is not the master. Existing connections are closed only if the monitor does not respond for 3 s.
#
# Review these settings:
# - bind: set with --bind. The port must be free, and open in the firewall. 127.0.0.1 serves only local clients.
#   Default ports follow the order of the groups, so they shift if an earlier group is removed.
#   With SELinux, also run: setsebool -P haproxy_connect_any 1
# - mode tcp: TLS is passed through, so every server's certificate must be valid for the address that clients use.
# - stick: pins a client host to one replica, so that its reads never go back in time, or to one process, so that its
#   users stay logged in. Remove both lines to balance each connection separately.
# - /replica: to exclude lagging replicas, add a limit such as &lag=10MB.
# - timeout client, timeout server: idle connections are closed after this time. Pooled connections and subscribers
#   may need a longer timeout.

global
    log /dev/log local0
    user haproxy
    group haproxy
    chroot /var/lib/haproxy

defaults
    log global
    mode tcp
    option tcplog
    option redispatch 1
    timeout connect 1s
    timeout check 1s
    timeout client 1h
    timeout server 1h
`;

/** Engines without data have standbys rather than readable replicas. */
function hasReaders({ engine }: GroupDocument): boolean {
  const kind = likelyEngine(engine);
  return kind.elects === 'servers' || kind.hasData;
}

function masterListener(group: GroupDocument, bind: string, source: HaproxySource): string {
  return `
# ${group.group}: the master, for writes
listen ${group.group}-master
    bind ${bind}
    option httpchk OPTIONS /primary?group=${group.group}
    http-check expect status 200 error-status L7OKC
    default-server ${checks(source)} inter 500ms fall 6 rise 1 on-marked-down shutdown-sessions
${serverLines(group)}`;
}

function replicasListener(group: GroupDocument, bind: string, source: HaproxySource): string {
  return `
# ${group.group}: the replicas, for reads; falls back to the master
listen ${group.group}-replicas
    bind ${bind}
    use_backend ${group.group}-master if { nbsrv(${group.group}-replicas) eq 0 }
    balance random
${stickyBackend(group, '/replica', source)}`;
}

function processesListener(group: GroupDocument, bind: string, source: HaproxySource): string {
  return `
# ${group.group}: all running processes, including standbys
listen ${group.group}-all
    bind ${bind}
    balance roundrobin
${stickyBackend(group, '/health', source)}`;
}

function membersListener(group: GroupDocument, bind: string, source: HaproxySource): string {
  return `
# ${group.group}: all ready members
listen ${group.group}
    bind ${bind}
    balance roundrobin
${stickyBackend(group, '/readiness', source)}`;
}

/** Pins each client host to one server for as long as that server is healthy. */
function stickyBackend(group: GroupDocument, probe: string, source: HaproxySource): string {
  return `    stick-table type ipv6 size 100k expire 30m
    stick on src
    option httpchk OPTIONS ${probe}?group=${group.group}
    http-check expect status 200
    default-server ${checks(source)} inter 1s fall 3 rise 1 on-marked-down shutdown-sessions
${serverLines(group)}`;
}

/** Health checks go to each server's local monitor, not to the server. */
function checks({ httpPort, caFile }: HaproxySource): string {
  return `check port ${httpPort}${caFile === null ? '' : ` check-ssl verify required ca-file "${caFile}"`}`;
}

function serverLines(group: GroupDocument): string {
  const lines = group.servers.map((server) => {
    // HAProxy does not allow brackets in names.
    const address = joinAddress(server.host, server.port);
    // Otherwise HAProxy does not start while one name does not resolve.
    const resolution = isHostName(server.host) ? ' init-addr last,libc,none' : '';
    const line = `    server ${server.server.replace(/[[\]]/g, '')} ${address}${resolution}\n`;
    return hasLocalMonitor(server, group) ? line : `${NO_LOCAL_MONITOR}${line}`;
  });
  return lines.join('');
}

const NO_LOCAL_MONITOR =
  '    # Check: the next server gets no connections: its host has no monitor, or several servers.\n';

function hasLocalMonitor({ host }: ServerDocument, { servers, monitors }: GroupDocument): boolean {
  const hasMonitor = monitors.some(({ monitor }) => splitAddress(monitor).host === host);
  return hasMonitor && servers.filter((each) => each.host === host).length === 1;
}

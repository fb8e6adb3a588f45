// Converts the settings of a Sentinel into quorate.yaml. Comments at the end of the file list every difference.

import { existsSync } from 'node:fs';
import { Document, isCollection } from 'yaml';
import type { MonitorId, ServerId } from '../../../sentinel/index.js';
import { RESP_PORT, splitAddress } from '../../platform/endpoint/host-port.js';
import type { Named } from '../file/document.js';
import type { Mapping } from '../file/path.js';
import { isWildcard, type Deployment } from './deployment.js';
import type { SentinelGroup } from './read.js';

/** Where the converted file finds its passwords and other files. */
export interface Storage {
  /** Returns the key `password` or `password_file`. `name` is unique. */
  password(name: string, password: string): Mapping;
  /** Each returns the path at which the monitor can use the file. */
  pem(path: string): string;
  script(path: string): string;
}

export interface Conversion {
  /** Without the secret, and without `tls`. */
  readonly monitor: Mapping;
  /** What Sentinel presents to its clients; null if they do not use TLS. */
  readonly certificate: { readonly cert: string; readonly key: string } | null;
  readonly notifications: readonly Named[];
  readonly groups: readonly Named[];
  /** What is not converted, has changed or is new, one sentence each. */
  readonly differences: readonly string[];
}

export function toQuorateYaml(deployment: Deployment): string {
  const inPlace: Storage = { password: (_, password) => ({ password }), pem: (path) => path, script: (path) => path };
  const { monitor, certificate, notifications, groups, differences } = convert(deployment, inPlace);
  const { port, tls } = deployment.conf;
  const plaintext = port === 0 ? {} : { plaintext: 'accept' };
  const files = certificate && {
    cert_file: certificate.cert,
    key_file: certificate.key,
    ca_file: tls.files['ca-cert'],
  };
  const document = new Document({
    monitor: { ...monitor, secret_file: 'secret', ...(files && { tls: { ...files, ...plaintext } }) },
    ...(notifications.length === 0 ? {} : { notifications }),
    groups,
  });
  for (const path of [['monitor', 'peers'], ...groups.map((_, index) => ['groups', index, 'servers'])]) {
    const list = document.getIn(path, true);
    if (isCollection(list)) list.flow = true;
  }
  document.commentBefore = asComment(HEAD);
  document.comment = asComment(differences);
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}

export function convert(deployment: Deployment, storage: Storage): Conversion {
  const { conf, groups, self, monitors } = deployment;
  const { host: address, port } = splitAddress(self);
  const { cert, key } = conf.tls.files;
  const listen = listenOf(conf.bind, address);
  const adjusted = [...monitorAdjustments(deployment, listen)];
  const context = { voters: monitors.length, adjusted, storage };
  return {
    monitor: {
      address,
      ...(listen === null ? {} : { listen }),
      ...(port === RESP_PORT ? {} : { resp_port: port }),
      peers: monitors.filter((monitor) => monitor !== self).map((monitor) => shortened(monitor, port)),
      ...(conf.password === null ? {} : storage.password('sentinel-password', conf.password)),
      ...(conf.users.size === 0 ? {} : { read_only_users: [...conf.users] }),
      ...(conf.logLevel === 'info' ? {} : { log_level: conf.logLevel }),
    },
    certificate: conf.tls.port !== 0 && cert && key ? { cert: storage.pem(cert), key: storage.pem(key) } : null,
    notifications: groups.flatMap(({ name, scripts }) =>
      [...scripts].map(([script, path]) => {
        const own = { command: [storage.script(path)], groups: [name], sentinel_script: script };
        return { name: `${name}-${script}`, type: 'program', ...own };
      }),
    ),
    groups: groups.map((group) => ({ ...groupTree(group, context), ...serverTls(conf.tls, storage) })),
    differences: [
      ...conf.omitted.map((text) => `Not converted: ${text}`),
      ...adjusted.map((text) => `Check: ${text}`),
      ...DIFFERENCES,
    ],
  };
}

/** A monitor listens on one address, or on all. Null: the default will do. */
function listenOf(bind: readonly string[], address: string): string | null {
  const [only, second] = new Set(bind);
  if (only !== undefined && second === undefined) return only === address ? null : only;
  // Sentinel skips its IPv6 addresses on a host without IPv6, where `::` would fail.
  const hasIpv6 = (only === undefined || bind.some((each) => each.includes(':'))) && existsSync('/proc/net/if_inet6');
  return hasIpv6 ? '::' : '0.0.0.0';
}

function monitorAdjustments({ conf, groups, self, monitors }: Deployment, listen: string | null): readonly string[] {
  const { password, users, bind, tls, announcePort } = conf;
  const { port } = splitAddress(self);
  const otherPort = [conf.port, tls.port].find((each) => each !== 0 && each !== port);
  const rules: readonly (readonly [boolean, string])[] = [
    [password !== null, 'monitor.password protects changes only; unlike requirepass, it lets any client read'],
    [users.size > 0, `the users ${[...users].join(', ')} can log in, but only read, as any client may`],
    [password === null, 'SENTINEL FAILOVER and SET are refused without monitor.password; use ts instead'],
    [
      listen !== null && isWildcard(listen) && bind.length > 0 && !bind.some(isWildcard),
      `the monitor listens on all addresses, not only on ${bind.join(' and ')}`,
    ],
    [otherPort !== undefined, `port ${otherPort} is closed; its clients must use ${port}, with or without TLS`],
    [(announcePort ?? port) !== port, `the monitor must be reachable at port ${port}, not at ${announcePort}`],
    [tls.port !== 0 && tls.verifiesClients, 'clients need no certificate, unlike with tls-auth-clients'],
    [
      groups.some(({ scripts }) => scripts.size > 0),
      'scripts run as the user quorate, without sudo, and can write only to /var/lib/quorate',
    ],
    [monitors.length === 1, 'no other monitor is known: add all of them to peers'],
  ];
  return rules.flatMap(([applies, text]) => (applies ? text : []));
}

function serverTls({ isOutgoing, files }: Deployment['conf']['tls'], storage: Storage): Mapping {
  const [cert, key] = files['client-cert'] ? [files['client-cert'], files['client-key']] : [files.cert, files.key];
  const named = Object.entries({ ca_file: files['ca-cert'], cert_file: cert, key_file: key });
  if (!isOutgoing) return {};
  return { tls: Object.fromEntries(named.flatMap(([name, path]) => (path ? [[name, storage.pem(path)]] : []))) };
}

const REDIS_PORT = 6379;
/** The limits of `down_after` and `reboot_after` in quorate.yaml, in ms. */
const DOWN_AFTER_MS = { min: 100, max: 600_000 };
const MAX_REBOOT_MS = 86_400_000;

const HEAD = [
  'For /etc/quorate/quorate.yaml. Create the file `secret` beside it on one host, and copy it to the others:',
  '  head -c 32 /dev/urandom | base64 > /etc/quorate/secret',
];

const DIFFERENCES = [
  'New: a hung master with a Unix socket, or on a host without nftables, is killed when a replica takes over (allow_kill).',
  'New: a master that loses the majority of the monitors, or too many replicas, refuses writes (lease, min_healthy_replicas).',
  'New: a replica more than 10 s behind is not promoted unless you allow it (max_lag).',
];

interface GroupContext {
  readonly voters: number;
  /** Collects what had to be changed, one sentence each. */
  readonly adjusted: string[];
  readonly storage: Storage;
}

function groupTree(group: SentinelGroup, { voters, adjusted, storage }: GroupContext): Named {
  const { name, quorum, parallelSyncs } = group;
  const { user, password } = group.auth;
  const auth = { ...(password ? storage.password(`${name}.password`, password) : {}), ...(user ? { user } : {}) };
  // Sentinel sends SLAVEOF where Quorate sends REPLICAOF.
  const renamed = [...group.renamed].map(([command, to]) => `${command === 'SLAVEOF' ? 'REPLICAOF' : command}=${to}`);
  // Each Sentinel lists the replicas in another order, but all hosts must get the same.
  const servers = [...new Set([group.master, ...[...group.replicas].toSorted()])];
  const downAfterMs = Math.min(Math.max(group.downAfterMs, DOWN_AFTER_MS.min), DOWN_AFTER_MS.max);
  const rebootAfterMs = Math.min(Math.max(group.rebootAfterMs, downAfterMs), MAX_REBOOT_MS);
  const isQuorumPossible = quorum <= voters;
  if (downAfterMs !== group.downAfterMs) adjusted.push(`down_after of ${name} was ${group.downAfterMs} ms`);
  if (!isQuorumPossible) adjusted.push(`the quorum of ${name} was ${quorum}, more than the number of known monitors`);
  if (servers.length === 1) adjusted.push(`no replica of ${name} is known: add all of them to servers`);
  return {
    name,
    engine: 'redis',
    servers: servers.map((server) => shortened(server, REDIS_PORT)),
    ...(isQuorumPossible && quorum !== Math.floor(voters / 2) + 1 ? { quorum } : {}),
    down_after: durationText(downAfterMs),
    ...(group.rebootAfterMs === 0 ? {} : { reboot_after: durationText(rebootAfterMs) }),
    ...(parallelSyncs === servers.length ? {} : { parallel_syncs: parallelSyncs }),
    ...(renamed.length === 0 ? {} : { renamed_commands: renamed }),
    ...(Object.keys(auth).length === 0 ? {} : { auth }),
  };
}

function shortened(id: MonitorId | ServerId, usualPort: number): string {
  const { host, port } = splitAddress(id);
  return port === usualPort ? host : id;
}

function durationText(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

function asComment(lines: readonly string[]): string {
  return lines.map((line) => ` ${line}`).join('\n');
}

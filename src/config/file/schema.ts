// The schema of quorate.yaml, from which parsing, defaults and the reference page are derived. Rules that involve
// several keys are in ../checks.

import * as z from 'zod/mini';
import { MAX_MEMBERS } from '../../../sentinel/index.js';
import { HTTP_PORT, PATRONI_PORT, RESP_PORT } from '../../platform/endpoint/host-port.js';
import { DEFAULT_ENGINE, ENGINE_KEYS, ENGINE_NAMES, ENGINES } from '../../engines/registry.js';
import {
  endpoint,
  hostAddress,
  ipAddress,
  listenAddress,
  interfaceName,
  portNumber,
  prefixedAddress,
} from '../../platform/values/address.js';
import { optional, optionalList, required, requiredList, withDefault } from '../../platform/values/key.js';
import { duration, lag, size, wholeSeconds } from '../../platform/values/quantity.js';
import { absolutePath, flag, oneOf, plainName, text, wholeNumber } from '../../platform/values/word.js';
import { advertInterval, mailAddress, vrrpPassword, keepalivedPath } from '../../platform/values/keepalived-words.js';
import { eventNames } from '../../texts/events.js';
import { RECEIVER_TYPES, receiverUrl } from './receiver-types.js';
import type { Kind } from '../../platform/values/reading.js';

const path = text('a path');

const tag: Kind<string> = {
  form: '`name=value`',
  read: (input) =>
    typeof input === 'string' && /^[^=]+=/.test(input)
      ? { value: input }
      : { problem: 'is not a tag', hint: 'a name and a value, such as datacenter=east' },
};

const patroniPort = z.strictObject({
  port: withDefault(
    portNumber,
    PATRONI_PORT,
    "A further port, which serves only [Patroni's health checks](../guides/load-balancers.md#a-configuration-written-for-patroni), with `/` as the check for the master.",
  ),
  group: required(plainName, 'The group whose local server the checks describe.'),
  listen: optional(listenAddress, 'as `monitor.listen`', 'The local address for this port.'),
  tags: optionalList(tag, 'The tags of this host, which a check can require with `?tag_NAME=VALUE`.'),
});

const auth = z.strictObject({
  user: optional(
    text('a user name'),
    'the Redis default user; `quorate` for postgres',
    'User that monitors and replicas log in as.',
  ),
  password: optional(text('a password'), 'none', 'Password of that user.'),
  password_file: optional(
    path,
    'none',
    'File containing the password, read at each login; an alternative to `password`.',
  ),
});

const tls = z.strictObject({
  ca_file: optional(path, 'the system trust store', 'CA certificates (PEM) used to verify the servers.'),
  cert_file: optional(path, 'none', 'Client certificate (PEM); requires `key_file`.'),
  key_file: optional(path, 'none', 'Private key (PEM) for `cert_file`.'),
  verify: withDefault(flag, true, "Whether a server's certificate must be valid for its address."),
  managed: withDefault(
    flag,
    false,
    "Whether root renews the local server's certificate from the cluster's authority, and keeps `ca_file` current. `ts setup --tls` sets it.",
  ),
});

const monitorTls = z.strictObject({
  cert_file: required(path, 'Certificate (PEM) for this monitor, valid for its `address`.'),
  key_file: required(path, 'Private key (PEM) for `cert_file`.'),
  ca_file: optional(path, 'the system trust store', 'CA certificate (PEM) that `ts` uses to verify the monitors.'),
  ca_key_file: optional(
    path,
    'none',
    'Private key (PEM, P-256) for `ca_file`, which only root may read. With it, hosts can join and `cert_file` renews itself.',
  ),
  resp_cert_file: optional(
    path,
    'as `cert_file`',
    'Certificate (PEM) to present on `resp_port` instead, such as the one that Sentinel clients already trust.',
  ),
  resp_key_file: optional(path, 'as `key_file`', 'Private key (PEM) for `resp_cert_file`.'),
  plaintext: withDefault(
    oneOf('refuse', 'accept'),
    'refuse',
    'Whether to accept clients without TLS. `ts setup` writes `accept`, so that existing clients keep working.',
  ),
});

const lostAndFound = z.strictObject({
  retention: withDefault(duration('1h', '3650d'), '30d', 'How long diverged writes are retained.'),
  max_bytes: withDefault(
    size('1MB', '1000000GB'),
    '10GB',
    'Maximum size of lost and found. When it is full, precautionary copies are removed first. If that is not enough, a former master does not rejoin.',
  ),
});

const keepalivedMail = z.strictObject({
  to: requiredList(mailAddress, 'Recipients that keepalived notifies when an address moves.'),
  from: required(mailAddress, 'Sender address.'),
  server: required(ipAddress, 'SMTP server.'),
  port: withDefault(portNumber, 25, 'SMTP port.'),
  timeout: withDefault(wholeSeconds('1s', '10m'), '30s', 'SMTP timeout.'),
});

/** Host-wide settings in keepalived.conf. */
const keepalivedFile = z.strictObject({
  config_file: withDefault(
    keepalivedPath,
    '/etc/keepalived/keepalived.conf',
    'The file that `ts print keepalived --write` writes. The monitor also checks it for changes.',
  ),
  pid_file: withDefault(keepalivedPath, '/run/keepalived.pid', 'The PID file of keepalived, for `--reload`.'),
  notify_command: optional(
    keepalivedPath,
    'none',
    'Program that keepalived runs on each state change. Its arguments are `took-address`, `gave-up-address`, `may-not-hold-address` or `keepalived-stopped`, and the group.',
  ),
  notify_user: withDefault(plainName, 'root', 'The user that runs `notify_command`.'),
  mail: z.optional(keepalivedMail),
});

const keepalivedGroup = z.strictObject({
  virtual_router_id: required(wholeNumber(1, 255), 'VRRP router ID. Must be unique on the network.'),
  track_file: optional(
    keepalivedPath,
    '`/run/quorate/NAME.hold`',
    'File that controls whether keepalived may hold the addresses on this host: 1 or 0. Its directory must persist after the monitor exits.',
  ),
  advert_interval: withDefault(
    advertInterval,
    '1s',
    'VRRP advertisement interval. Taking over an address takes 3.5 intervals, as does detecting a dead keepalived.',
  ),
  password: optional(
    vrrpPassword,
    'none',
    'VRRP password. Sent in clear text, so it only guards against misconfiguration. Requires IPv4 and an interval in whole seconds.',
  ),
});

const names = [...eventNames(), 'request'];

const eventName: Kind<string> = {
  form: 'the name of an event',
  read: (input) => {
    const value = names.find((name) => name === input);
    if (value !== undefined) return { value };
    const [renamed] = eventNames(({ formerName }) => formerName !== undefined && formerName === input);
    const hint = renamed === undefined ? REMOVED_EVENTS.get(input) : `it was renamed to ${renamed}`;
    return { problem: 'is not an event', hint: hint ?? 'see docs/reference/events.md' };
  },
};

const REMOVED_EVENTS = new Map<unknown, string>([
  ['group-reset', 'it was removed with discovery; use member-removed'],
  ['monitor-found', 'it was removed with discovery; use member-added'],
  ['replica-found', 'it was removed with discovery; use member-added'],
]);

const receiver = z.strictObject({
  name: required(plainName, 'Name of the receiver, as shown in the status and in metrics.'),
  type: required(oneOf(...RECEIVER_TYPES), 'How events are delivered.'),
  events: optionalList(
    eventName,
    'Events to send. By default, all except the individual steps of elections and promotions. Not shared for `program`.',
  ),
  url: optional(
    receiverUrl,
    'required, except for `program`',
    'The mail server, webhook endpoint, broker or syslog server.',
  ),
  password_file: optional(path, 'none', 'For `mail` and `amqp`: file containing the password for the user in `url`.'),
  secret_file: optional(path, 'none: no signature', 'For `webhook`: file containing the secret used to sign requests.'),
  from: optional(mailAddress, 'required for `mail`', 'Sender address.'),
  to: optionalList(mailAddress, 'Recipients; required for `mail`.'),
  exchange: withDefault(plainName, 'quorate', 'For `amqp`: durable topic exchange. The routing key is `GROUP.EVENT`.'),
  command: optionalList(
    text('an argument'),
    'Program and arguments; required for `program`. Every monitor runs it for each event, and adds arguments that describe the event.',
  ),
  groups: optionalList(plainName, 'For `program`: the groups whose events it gets. By default, all.'),
  sentinel_script: optional(
    oneOf('notification-script', 'client-reconfig-script'),
    'none',
    'For `program`: run it for the events and with the arguments of this kind of Redis Sentinel script.',
  ),
});

const kubernetes = z.strictObject({
  namespace: required(plainName, 'The namespace of this pod. The Helm chart writes all keys of `kubernetes`.'),
  stateful_set: required(plainName, 'The StatefulSet whose pods are the members of the first group.'),
  domain: required(hostAddress, 'The full DNS name of its headless Service.'),
  master_service: required(plainName, 'The Service without a selector that follows the master.'),
  pod_address: required(ipAddress, 'The IP address of this pod.'),
  api_server: required(endpoint, 'The address of the API server.'),
  announce: required(oneOf('addresses', 'names'), 'Whether Sentinel clients get IP addresses or full DNS names.'),
  stop_file: required(path, 'The file that the preStop hook creates. The monitor removes it when the server may stop.'),
});

const monitor = z.strictObject({
  name: optional(plainName, 'the host name', 'Display name of this monitor.'),
  address: required(
    hostAddress,
    'The host name or IP address by which peers and clients know this host. It identifies the monitor and its local servers.',
    'the entry in `peers` that is a local address or the name of this host',
  ),
  listen: optional(
    listenAddress,
    'as `address`; all addresses if that is a name',
    'The local address on which the monitor listens, and reaches its own servers. Set it if `address` belongs to a NAT gateway.',
  ),
  resp_port: withDefault(portNumber, RESP_PORT, 'Port for peers and Sentinel clients.'),
  http_port: withDefault(portNumber, HTTP_PORT, 'Port for HTTP.'),
  http_names: optionalList(
    text('a host name'),
    'Names accepted in the HTTP `Host` header, in addition to the local addresses and host names.',
  ),
  patroni_ports: z.optional(z.array(patroniPort).check(z.maxLength(16))),
  data_dir: withDefault(path, '/var/lib/quorate', 'Directory for persistent state; created on the first write.'),
  peers: optionalList(
    endpoint,
    'The other voters. The list may include this monitor, so that all hosts can share one file. Default port: `resp_port`.',
    MAX_MEMBERS,
  ),
  secret_file: optional(
    path,
    'none; see `without_secret`',
    'File containing the shared secret, at least 16 characters. It may contain several, one per line: the monitor uses the first and accepts all. Change it with `ts rotate secret`.',
  ),
  members_file: optional(
    path,
    'none',
    'Written by `ts setup` and `ts join`: the file in which root keeps `peers`, `admission`, `takeover_from` and the `servers` of each group up to date.',
  ),
  admission: optional(
    text('an admission'),
    'none',
    'Written by `ts join`: proof that root has admitted this host and its servers. The other hosts then add them to their files.',
  ),
  takeover_from: optional(
    path,
    'none',
    'Written by `ts setup --from`: the sentinel.conf of the Sentinel that this monitor replaces. Until all monitors run, it names the master to clients, but changes no server. Root removes the key afterwards.',
  ),
  without_secret: withDefault(
    oneOf('refuse', 'anybody-may-command'),
    'refuse',
    'Without `secret_file`, anyone who can reach `resp_port` can replace all data on the servers. A monitor with remote peers then refuses to start, unless this is `anybody-may-command`.',
  ),
  password: optional(
    text('a password'),
    'none: privileged commands are disabled',
    'Password for privileged RESP commands (`SENTINEL FAILOVER`, `SET`, `MONITOR`, `REMOVE`, `CLIENT KILL`). Master discovery requires none.',
  ),
  password_file: optional(path, 'none', 'File containing the password; an alternative to `password`.'),
  read_only_users: optionalList(
    text('a user name'),
    'Users for which `AUTH` on `resp_port` succeeds with any password, and grants nothing. For clients that log in to Sentinel as an ACL user. `default` counts only without `password`.',
  ),
  tls: z.optional(monitorTls),
  watchdog_device: optional(
    path,
    'none',
    'A watchdog device, such as `/dev/watchdog`. It resets this host if the monitor of a master is dead or hangs for a whole lease. Groups with `watchdog: false` do not use it.',
  ),
  lost_and_found: z.prefault(lostAndFound, {}),
  keepalived: z.prefault(keepalivedFile, {}),
  kubernetes: z.optional(kubernetes),
  log_level: withDefault(oneOf('debug', 'info', 'warn', 'error'), 'info', 'Minimum severity to log.'),
});

const virtualAddress = (holder: string) =>
  z.strictObject({
    address: required(
      prefixedAddress,
      `Address that follows ${holder}. Use /32 or /128: other prefixes also add a route.`,
    ),
    interface: required(interfaceName, 'Interface to assign it to. Must have the same name on every host.'),
  });

const addressHooks = z.strictObject({
  claim: requiredList(text('an argument'), 'Command that makes the network route the address to this host.'),
  release: requiredList(text('an argument'), 'Command that withdraws that route.'),
  verify: requiredList(text('an argument'), 'Command that succeeds if the address is routed to this host.'),
  assign: withDefault(
    flag,
    true,
    'Whether Quorate also adds the address to its interface, which a hook has no privileges to do. Set it to false if the network translates the address, or if all hosts always have it.',
  ),
});

const powerFence = z.strictObject({
  command: requiredList(
    text('an argument'),
    'Command that powers a host off, and succeeds only once it is off. `{host}` is replaced with its address.',
  ),
  check: requiredList(
    text('an argument'),
    'Read-only command that succeeds if `command` would work for `{host}`. Runs every ten minutes.',
  ),
  timeout: withDefault(duration('1s', '10m'), '30s', 'Timeout for either command.'),
});

const autoRestart = z.strictObject({
  command: requiredList(
    text('an argument'),
    "For a watched group: the command that [restarts](../concepts/watched-groups.md#automatic-restarts) this host's member when it is stuck.",
  ),
  after: withDefault(
    duration('1s', '1d'),
    '5m',
    'How long the member must be stuck. Doubles with each restart, up to 64 times as long.',
  ),
  needs: optional(
    plainName,
    'none',
    'A group that the member connects to. The member is not restarted while that is down, but once after an outage longer than `after`.',
  ),
  timeout: withDefault(duration('1s', '1h'), '5m', 'Timeout for the command.'),
});

const timeOfDay: Kind<number> = {
  form: 'a time of day, such as 02:30',
  read: (input) => {
    const [, hours, minutes] = /^([01]\d|2[0-3]):([0-5]\d)$/.exec(typeof input === 'string' ? input : '') ?? [];
    if (hours === undefined) return { problem: 'is not a time of day', hint: 'hours and minutes, such as 02:30' };
    return { value: 60_000 * (60 * Number(hours) + Number(minutes)) };
  },
};

const backup = z.strictObject({
  interval: optional(duration('5m', '365d'), 'none: only `ts backup`', 'How often the group is backed up.'),
  at: withDefault(timeOfDay, '00:00', 'The time, in UTC, from which the intervals count.'),
  verify: withDefault(
    flag,
    true,
    'Whether backups are verified on a schedule, by restoring them into a scratch server.',
  ),
  verify_interval: optional(duration('5m', '3650d'), 'as `interval`', 'How often the newest backup is verified.'),
  keep: optional(
    wholeNumber(1, 500),
    '7, unless `max_age` is set; with pgBackRest, its own retention',
    'Maximum number of backups.',
  ),
  max_age: optional(duration('5m', '3650d'), 'none', 'Backups that are this much older than the newest are removed.'),
  host: optional(
    hostAddress,
    'that of a healthy replica',
    'The host that takes the backups while it can. It may be an arbiter, except with pgBackRest.',
  ),
  timeout: withDefault(duration('1s', '7d'), '24h', 'Timeout for a backup, a verification, or a step of a restore.'),
  directory: optional(
    absolutePath,
    '`backups` in `data_dir`',
    'Where backups are stored, in a subdirectory for each group. Not for pgBackRest.',
  ),
  command: optionalList(
    text('an argument'),
    'Command that writes a backup of the server at `{host}` and `{port}` into `{directory}`. It replaces the method of the engine.',
  ),
  verify_command: optionalList(
    text('an argument'),
    'With `command`: succeeds if the backup in `{directory}` can be restored.',
  ),
  upload_command: optionalList(
    text('an argument'),
    'Command that sends the complete backup `{id}` in `{directory}` elsewhere. Not for pgBackRest.',
  ),
});

const label = (what: string, fallback: string) => optional(text('a word'), fallback, `Table label for ${what}.`);

const labels = z.strictObject({
  master: label('the master role', '`master`; `active` in an active-active group'),
  replica: label('the replica role', '`replica`'),
  ok: label('a healthy server', '`ok`'),
  inactive: label(
    'a server that responds, but has no quorum or has not joined yet, and a replica during `ts pause`',
    'the status itself',
  ),
  failed: label('a former master that waits for `ts rejoin`', '`failed`'),
  takeover: label('the server that replaced it', '`takeover`'),
});

const defaultPorts = Object.values(ENGINES).map(({ name, defaultPort }) => `${defaultPort} for ${name}`);

const group = z.strictObject({
  name: required(plainName, 'Group name, which Sentinel clients use as the master name.'),
  engine: withDefault(oneOf(...ENGINE_NAMES), DEFAULT_ENGINE, 'Type of service.'),
  watch_only: withDefault(
    flag,
    false,
    'Whether Quorate only watches the group, because something else elects its master, such as redis-sentinel. Then only `servers`, `down_after`, `reboot_after`, `depends_on`, `auto_restart`, `backup`, `labels`, `auth` and `tls` can be set.',
  ),
  servers: requiredList(
    endpoint,
    `The servers in order: the first is the preferred master. Default port: ${defaultPorts.join(', ')}.`,
    MAX_MEMBERS,
  ),
  quorum: optional(
    wholeNumber(1, 1001),
    'a majority of the voters',
    'Number of monitors that must agree that the master is down, from 1 to the number of voters. A failover also needs the votes of a majority.',
  ),
  down_after: withDefault(
    duration('100ms', '10m'),
    '5s',
    'How long a server may be unresponsive before it is considered down. A process exit is detected immediately.',
  ),
  lease: optional(
    duration('500ms', '10m'),
    'as `down_after`, at least 500ms',
    'How long the monitors promise not to replace the master. Without these promises it refuses writes.',
  ),
  watchdog: withDefault(
    flag,
    true,
    'Whether the packet filter or a guard stops the writes of a Redis or PostgreSQL master whose monitor is dead or hangs for a whole lease. A failover follows. With `false` such a master keeps accepting writes, and is replaced only by power fencing or `ts failover --force`.',
  ),
  allow_kill: withDefault(
    flag,
    true,
    'Whether a Redis or PostgreSQL server may be killed if it does not respond, the packet filter cannot stop it, and a successor takes over. With `false` such a master is replaced only on request, or if it loses its lease. Its process is then suspended.',
  ),
  power_fence: z.optional(powerFence),
  min_healthy_replicas: optional(
    wholeNumber(0, 1000),
    'half of the servers in the group, rounded down; 0 with two',
    'A Redis master refuses writes with fewer healthy replicas than this, even if its monitor is dead. 0 disables the check.',
  ),
  ...ENGINE_KEYS,
  reboot_after: optional(
    duration('100ms', '24h'),
    '10 times `down_after`',
    'How long a server may spend loading data before it is considered down; at least `down_after`.',
  ),
  max_lag: withDefault(
    lag('1h', '1000GB'),
    '10s',
    'Maximum replication lag of a successor. A duration allows what the master wrote in that time before it was lost, and at least 1 MB. If every replica exceeds it, a failover requires confirmation.',
  ),
  switchover_timeout: withDefault(
    duration('100ms', '60s'),
    '2s',
    'How long a switchover may pause writes before it is cancelled.',
  ),
  action_timeout: optional(
    duration('100ms', '60s'),
    '`1s`; `5s` for postgres, app and command',
    'Timeout for one action on a server, such as promote or follow.',
  ),
  parallel_syncs: optional(
    wholeNumber(1, 1000),
    'the number of servers',
    'Number of replicas that are repointed to a new master concurrently.',
  ),
  virtual_addresses: z.prefault(z.array(virtualAddress('the master')).check(z.maxLength(64)), []),
  address_mode: withDefault(
    oneOf('quorate', 'hooks', 'keepalived'),
    'quorate',
    'What moves the virtual addresses: the monitor itself, the commands of `address_hooks`, or keepalived.',
  ),
  address_conflict: withDefault(
    oneOf('refuse', 'override'),
    'refuse',
    'What to do if a machine outside the group has a virtual address. `refuse`: leave the address there, and report it. `override`: claim the address anyway.',
  ),
  address_hooks: z.optional(addressHooks),
  keepalived: z.optional(keepalivedGroup),
  failback: withDefault(oneOf('manual'), 'manual', 'A former master remains a replica until you switch back to it.'),
  confirm_delay: withDefault(
    duration('0ms', '24h'),
    '0s',
    'How long the master must remain down before a failover starts.',
  ),
  rejoin: withDefault(
    oneOf('automatic', 'manual'),
    'automatic',
    '`manual`: after a failover the first server in the order remains `failed`, and does not replicate, until `ts rejoin`.',
  ),
  fixed_master: withDefault(
    flag,
    false,
    'For a cluster of two hosts: the master continues without the other host, and is replaced only by command, or if it restarts with less data than the replica.',
  ),
  never_promote: optionalList(
    endpoint,
    'Servers that are never promoted, such as a reporting or remote replica. Same format as `servers`.',
    MAX_MEMBERS,
  ),
  never_read: optionalList(
    endpoint,
    'Replicas that get no readers: they fail the `/replica` and `/read-only` checks, and never have the reader addresses.',
    MAX_MEMBERS,
  ),
  reader_addresses: z.prefault(
    z.array(virtualAddress('a healthy replica, or the master if there is none')).check(z.maxLength(64)),
    [],
  ),
  backup: z.optional(backup),
  depends_on: optional(
    plainName,
    'none',
    'For a watched group: the watched group through which its servers are reached. While that group is down, they are `unknown`, not `down`.',
  ),
  auto_restart: z.optional(autoRestart),
  labels: z.optional(labels),
  auth: z.optional(auth),
  tls: z.optional(tls),
});

export const configSchema = z.strictObject({
  monitor,
  notifications: z.prefault(z.array(receiver).check(z.maxLength(1000)), []),
  groups: z.array(group).check(z.maxLength(10_000)),
});

/** The validated file, with its original key names. */
export type ConfigTree = z.output<typeof configSchema>;

export type KubernetesSettings = z.output<typeof kubernetes>;

/** A group's `auto_restart` keys. Durations are in ms. */
export type AutoRestartSettings = z.output<typeof autoRestart>;

/** A group's `backup` keys. Durations, and `at`, are in ms. */
export type BackupSettings = z.output<typeof backup>;

export const DEFAULT_BACKUP_SETTINGS = backup.parse({});

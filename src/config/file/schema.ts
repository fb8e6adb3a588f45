import * as z from 'zod/mini';
import { MAX_MEMBERS } from '../../../sentinel/index.js';
import { HTTP_PORT, RESP_PORT } from '../../platform/endpoint/host-port.js';
import { DEFAULT_ENGINE, ENGINE_KEYS, ENGINE_NAMES, ENGINES } from '../../engines/registry.js';
import { endpoint, hostAddress, interfaceName, portNumber, prefixedAddress } from '../../platform/values/address.js';
import { optional, optionalList, required, requiredList, withDefault } from '../../platform/values/key.js';
import { duration, size, wholeSeconds } from '../../platform/values/quantity.js';
import { flag, oneOf, plainName, text, wholeNumber, url } from '../../platform/values/word.js';
import { advertInterval, mailAddress, vrrpPassword, keepalivedPath } from '../../platform/values/keepalived-words.js';
import { eventNames } from '../../texts/events.js';
import type { Kind } from '../../platform/values/reading.js';

const path = text('a path');

const auth = z.strictObject({
  user: optional(
    text('a user name'),
    'the default user of Redis; `quorate` for postgres',
    'User with which monitors and replicas log in.',
  ),
  password: optional(text('a password'), 'none', 'Password of that user.'),
  password_file: optional(path, 'none', 'File with that password, instead of `password`.'),
});

const tls = z.strictObject({
  ca_file: optional(path, 'the certificates of the system', 'PEM file with the authorities that sign the servers.'),
  cert_file: optional(path, 'none', 'PEM file with the certificate that monitors show; needs `key_file`.'),
  key_file: optional(path, 'none', 'PEM file with the key of `cert_file`.'),
  verify: withDefault(flag, true, "Whether a server's certificate must be valid for its address."),
});

const monitorTls = z.strictObject({
  cert_file: required(path, 'PEM file with the certificate of this monitor, for its `address`.'),
  key_file: required(path, 'PEM file with the key of that certificate.'),
  ca_file: optional(
    path,
    'the certificates of the system',
    'PEM file with the authority that signs the certificates of the monitors. `ts` uses it to verify them.',
  ),
  plaintext: withDefault(
    oneOf('refuse', 'accept'),
    'refuse',
    'Whether this monitor also serves clients and peers without TLS. Use `accept` only while you introduce TLS.',
  ),
});

const lostAndFound = z.strictObject({
  retention: withDefault(duration('1h', '3650d'), '30d', 'How long a history is kept; then it is removed.'),
  max_bytes: withDefault(
    size('1MB', '1000000GB'),
    '10GB',
    'Space for all kept histories. If it is full, copies that were only a precaution are removed first. If that is not enough, a returning server does not become a replica.',
  ),
});

const keepalivedMail = z.strictObject({
  to: requiredList(mailAddress, 'Who gets a mail from keepalived when an address comes or goes.'),
  from: required(mailAddress, 'The sender of that mail.'),
  server: required(hostAddress, 'The mail server.'),
  port: withDefault(portNumber, 25, 'Its port.'),
  timeout: withDefault(wholeSeconds('1s', '10m'), '30s', 'How long it may take to answer.'),
});

/** Settings that occur once in the keepalived.conf of a host. */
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
    'Program that keepalived runs at each change. Its arguments are `took-address`, `gave-up-address`, `may-not-hold-address` or `mover-stopped`, and the group.',
  ),
  notify_user: withDefault(plainName, 'root', 'The user that runs `notify_command`.'),
  mail: z.optional(keepalivedMail),
});

/** How keepalived moves the addresses of one group. */
const keepalivedGroup = z.strictObject({
  virtual_router_id: required(wholeNumber(1, 255), 'Number of the group in VRRP. It must be unique on the network.'),
  track_file: optional(
    keepalivedPath,
    '`/run/quorate/NAME.hold`',
    'File that tells keepalived whether it may hold the addresses on this host: 1 or 0. Its directory must not disappear when the monitor ends.',
  ),
  advert_interval: withDefault(
    advertInterval,
    '1s',
    'Interval of the VRRP messages. To take over an address takes 3.5 intervals, and so does noticing a dead keepalived.',
  ),
  password: optional(
    vrrpPassword,
    'none',
    'VRRP password. It is sent without encryption, so it stops mistakes, not attackers. Only for IPv4, and for an interval in whole seconds.',
  ),
});

const names = [...eventNames(), 'request'];

const eventName: Kind<string> = {
  form: 'the name of an event',
  read: (input) => {
    const value = names.find((name) => name === input);
    if (value !== undefined) return { value };
    const [renamed] = eventNames(({ formerName }) => formerName !== undefined && formerName === input);
    return {
      problem: 'is not an event',
      hint: renamed === undefined ? 'see docs/reference/events.md' : `it was renamed to ${renamed}`,
    };
  },
};

const events = optionalList(
  eventName,
  'Only these events. Without a list: all except the single steps of elections and promotions.',
);

/** Where events are sent. */
const notifications = z.strictObject({
  amqp: z.optional(
    z.strictObject({
      url: required(url('amqp', 'amqps'), 'The broker, as in `amqp://user@10.0.0.30/vhost`.'),
      password_file: optional(path, 'none', 'File with the password of that user.'),
      exchange: withDefault(plainName, 'quorate', 'Durable topic exchange. The routing key is `GROUP.EVENT`.'),
      events,
    }),
  ),
  webhook: z.optional(
    z.strictObject({
      url: required(url('http', 'https'), 'Gets each event in a POST request.'),
      secret_file: optional(path, 'none: no signature', 'File with a secret that signs the requests.'),
      events,
    }),
  ),
  mail: z.optional(
    z.strictObject({
      url: required(
        url('smtp', 'smtps'),
        'The mail server, as in `smtp://10.0.0.25` or `smtps://user@mail.example.org`.',
      ),
      password_file: optional(path, 'none', 'File with the password of that user.'),
      from: required(mailAddress, 'The sender.'),
      to: requiredList(mailAddress, 'Who gets the mail.'),
      events,
    }),
  ),
  program: z.optional(
    z.strictObject({
      command: requiredList(
        text('an argument'),
        'Program and arguments. Every monitor runs it for each event, and adds arguments that describe the event.',
      ),
      events,
    }),
  ),
  syslog: z.optional(
    z.strictObject({
      url: required(url('udp'), 'A syslog server, as in `udp://10.0.0.26`; default port 514.'),
      events,
    }),
  ),
});

const monitor = z.strictObject({
  name: optional(plainName, 'the host name', 'Name of this monitor, for people.'),
  address: required(
    hostAddress,
    'Where peers and clients reach this monitor; it listens there.',
    'the one of `peers` that this host has',
  ),
  resp_port: withDefault(portNumber, RESP_PORT, 'Port for peers and for clients of Redis Sentinel.'),
  http_port: withDefault(portNumber, HTTP_PORT, 'Port for HTTP.'),
  http_names: optionalList(
    text('a host name'),
    'More names under which this monitor answers HTTP, besides its addresses and the names of its host.',
  ),
  data_dir: withDefault(path, '/var/lib/quorate', 'Directory of the state file; made at the first write.'),
  peers: optionalList(
    endpoint,
    'The other monitors. This one may be in the list, too, so that all hosts can have the same file. Together they are the voters. Default port: the `resp_port` of this monitor.',
    MAX_MEMBERS,
  ),
  secret_file: optional(
    path,
    'none; then `without_secret` decides',
    'File with the secret that all monitors share, at least 16 characters. During a change it may have several secrets, one per line. The monitor uses the first one itself and accepts all of them.',
  ),
  without_secret: withDefault(
    oneOf('refuse', 'anybody-may-command'),
    'refuse',
    'Without `secret_file`, everybody who reaches `resp_port` can replace all data of the servers. So a monitor with peers on other hosts does not start without it, unless you set `anybody-may-command`.',
  ),
  password: optional(
    text('a password'),
    'none: no client may act',
    'Password for clients of the RESP port that act (`SENTINEL FAILOVER`, `CLIENT KILL`). Clients that only ask for the master need none.',
  ),
  password_file: optional(path, 'none', 'File with that password, instead of `password`.'),
  tls: z.optional(monitorTls),
  watchdog_device: optional(
    path,
    'none',
    'A watchdog device, such as `/dev/watchdog`. It resets this host if the monitor of a master is dead or hangs for a whole lease. Groups with `watchdog: false` do not use it.',
  ),
  lost_and_found: z.prefault(lostAndFound, {}),
  keepalived: z.prefault(keepalivedFile, {}),
  log_level: withDefault(oneOf('debug', 'info', 'warn', 'error'), 'info', 'Least important lines to log.'),
});

const virtualAddress = z.strictObject({
  address: required(
    prefixedAddress,
    'Address that always leads to the master. Use /32 or /128: other prefixes also add a route.',
  ),
  interface: required(interfaceName, 'The interface on which it appears; it has the same name on every host.'),
});

const addressHooks = z.strictObject({
  claim: requiredList(text('an argument'), 'Command and arguments that bring the address to this host.'),
  release: requiredList(text('an argument'), 'Command and arguments that take it away.'),
  verify: requiredList(text('an argument'), 'Command and arguments that succeed when it is here.'),
});

const powerFence = z.strictObject({
  command: requiredList(
    text('an argument'),
    'Command and arguments that switch a host off, and succeed only when it is off. `{host}` stands for its address.',
  ),
  check: requiredList(
    text('an argument'),
    'Command and arguments that change nothing, and succeed if `command` would work for `{host}`. Run every ten minutes.',
  ),
  timeout: withDefault(duration('1s', '10m'), '30s', 'How long each of them may take.'),
});

const label = (what: string, fallback: string) =>
  optional(text('a word'), fallback, `The word in the table for ${what}.`);

const labels = z.strictObject({
  master: label('the role of the master', '`master`; `active` where all servers work'),
  replica: label('the role of a replica', '`replica`'),
  ok: label('a server that is well', '`ok`'),
  inactive: label('a server that answers, but has no quorum or no place in the group yet', 'the status itself'),
  failed: label('a former master that waits for `ts rejoin`', '`failed`'),
  takeover: label('the server that works in its place', '`takeover`'),
});

const defaultPorts = Object.values(ENGINES).map(({ name, defaultPort }) => `${defaultPort} for ${name}`);

const group = z.strictObject({
  name: required(plainName, 'Name of the group; the same on every monitor, and what Sentinel clients ask for.'),
  engine: withDefault(oneOf(...ENGINE_NAMES), DEFAULT_ENGINE, 'What kind of servers they are.'),
  watch_only: withDefault(
    flag,
    false,
    'Whether Quorate only shows the group, because something else elects its master, such as redis-sentinel. Then only `servers`, `down_after`, `reboot_after`, `depends_on`, `labels`, `auth` and `tls` can be set.',
  ),
  servers: requiredList(
    endpoint,
    `The servers in order: the first is the preferred master. Without a port: ${defaultPorts.join(', ')}. The same on every monitor.`,
    MAX_MEMBERS,
  ),
  quorum: optional(
    wholeNumber(1, 1001),
    'a majority of the voters',
    'How many monitors must find the master down, 1 to the number of voters. A failover also needs the votes of a majority.',
  ),
  down_after: withDefault(
    duration('100ms', '10m'),
    '5s',
    'How long a server may be silent until a monitor finds it down. A process that is gone is noticed at once.',
  ),
  lease: optional(
    duration('500ms', '10m'),
    'as `down_after`, at least 500ms',
    'How long the monitors promise not to replace the master. Without these promises it refuses writes.',
  ),
  watchdog: withDefault(
    flag,
    true,
    'Whether the kernel stops the traffic of a Redis or PostgreSQL master whose monitor is dead or hangs for a whole lease. A failover follows. With `false` such a master goes on taking writes, even beside a new one.',
  ),
  power_fence: z.optional(powerFence),
  min_healthy_replicas: optional(
    wholeNumber(0, 1000),
    'half of the servers in the table, rounded down; 0 with two',
    'If the master has fewer healthy replicas than this, it refuses writes, even if its monitor is dead. 0 switches this off.',
  ),
  ...ENGINE_KEYS,
  reboot_after: optional(
    duration('100ms', '24h'),
    '10 times `down_after`',
    'How long a server may load its data before it counts as down; at least `down_after`.',
  ),
  max_lag: withDefault(
    size('0B', '1000GB'),
    '1MB',
    'How many bytes of the replication stream a new master may lack. If every replica lacks more, a failover needs your confirmation.',
  ),
  switchover_timeout: withDefault(
    duration('100ms', '60s'),
    '2s',
    'How long a switchover may hold back writes. If it takes longer, it is cancelled.',
  ),
  action_timeout: optional(
    duration('100ms', '60s'),
    '`1s`; `5s` for postgres, app and command',
    'How long one action on a server (promote, follow) may take until it counts as failed.',
  ),
  parallel_syncs: optional(
    wholeNumber(1, 1000),
    'the number of servers',
    'How many replicas start to follow a new master at the same time.',
  ),
  virtual_addresses: z.prefault(z.array(virtualAddress).check(z.maxLength(64)), []),
  address_mode: withDefault(
    oneOf('quorate', 'hooks', 'keepalived'),
    'quorate',
    'Who moves the virtual addresses: the monitor itself, the commands of `address_hooks`, or keepalived.',
  ),
  address_conflict: withDefault(
    oneOf('refuse', 'override'),
    'refuse',
    'What to do if a machine outside the group has a virtual address. `refuse`: leave the address there, and report it. `override`: take the address in spite of that machine.',
  ),
  address_hooks: z.optional(addressHooks),
  keepalived: z.optional(keepalivedGroup),
  failback: withDefault(
    oneOf('manual'),
    'manual',
    'A server that comes back stays a replica until you make it master.',
  ),
  confirm_delay: withDefault(
    duration('0ms', '24h'),
    '0s',
    'How long the master must stay down before it is replaced. If it comes back earlier, nothing happens.',
  ),
  rejoin: withDefault(
    oneOf('automatic', 'manual'),
    'automatic',
    '`manual`: after a failover the first server of the order stays `failed`, and becomes no replica, until `ts rejoin`.',
  ),
  never_promote: optionalList(
    endpoint,
    'Servers that never become the master, written as in `servers`; for example a replica for reports, or at a remote site. The same on every monitor.',
    MAX_MEMBERS,
  ),
  depends_on: optional(
    plainName,
    'none',
    'For a watched group: the watched group through which its servers are reached. Where that one is down, they are `unknown`, not `down`.',
  ),
  labels: z.optional(labels),
  auth: z.optional(auth),
  tls: z.optional(tls),
});

/**
 * The whole of quorate.yaml: parser, defaults and documentation come from here. Checks that need more than one key are
 * in cross-checks.ts.
 */
export const configSchema = z.strictObject({
  monitor,
  notifications: z.prefault(notifications, {}),
  groups: z.array(group).check(z.minLength(1), z.maxLength(10_000)),
});

/** The file's content after reading, in the file's own words. */
export type ConfigTree = z.output<typeof configSchema>;

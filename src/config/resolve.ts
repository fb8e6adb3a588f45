// Turns a validated file into a MonitorConfig: builds IDs, applies derived defaults and inlines referenced files.

import { join } from 'node:path';
import { monitorId, serverId, type LeaseLength, type MonitorId } from '../../sentinel/index.js';
import { joinAddress, type GivenAddress } from '../platform/endpoint/host-port.js';
import type { Auth, Tls } from '../engines/contract/engine-kind.js';
import { engineOf } from '../engines/registry.js';
import { parseSecrets } from '../platform/secrets.js';
import type {
  GroupConfig,
  MonitorConfig,
  ReceiverConfig,
  KeepalivedConfig,
  KeepalivedFileConfig,
  KeepalivedMail,
} from './config.js';
import type { ConfigTree } from './file/schema.js';
import { warningsAbout } from './warnings.js';

export interface ExternalValues {
  readonly hostName: string;
  /** Contents of the referenced files, by key. */
  readonly texts: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

export function resolveConfig(tree: ConfigTree, external: ExternalValues): MonitorConfig {
  const { monitor } = tree;
  const id = (peer: GivenAddress) => monitorId(joinAddress(peer.host, peer.port ?? monitor.resp_port));
  const self = id({ host: monitor.address, port: null });
  // The file may be the same on all hosts; then its peers include this monitor.
  const peers = monitor.peers.map(id).filter((peer) => peer !== self);
  const config = {
    name: monitor.name ?? external.hostName,
    address: monitor.address,
    listen: monitor.listen ?? null,
    monitor: self,
    respPort: monitor.resp_port,
    httpPort: monitor.http_port,
    ...(monitor.patroni_ports && { patroniPorts: monitor.patroni_ports }),
    httpNames: monitor.http_names,
    stateFile: join(monitor.data_dir, 'state.json'),
    eventFile: join(monitor.data_dir, 'events.jsonl'),
    lockFile: join(monitor.data_dir, 'lock'),
    lostAndFound: {
      directory: join(monitor.data_dir, 'lost-and-found'),
      retentionMs: monitor.lost_and_found.retention,
      maxBytes: monitor.lost_and_found.max_bytes,
    },
    keepalived: resolveKeepalivedFile(tree),
    ...(monitor.kubernetes && { kubernetes: monitor.kubernetes }),
    notifications: tree.notifications.map((receiver, index) =>
      resolveReceiver(receiver, textsUnder(external.texts, `notifications[${index}]`)),
    ),
    peers,
    secrets: parseSecrets(external.texts.get('monitor.secret_file') ?? ''),
    tls: resolveMonitorTls(tree, external.texts),
    password: monitor.password ?? external.texts.get('monitor.password_file') ?? null,
    ...(monitor.read_only_users.length === 0 ? {} : { readOnlyUsers: monitor.read_only_users }),
    logLevel: monitor.log_level,
    groups: tree.groups.map((group, index) =>
      resolveGroup(group, { voters: [self, ...peers], texts: textsUnder(external.texts, `groups[${index}]`), monitor }),
    ),
  };
  return { ...config, warnings: [...external.warnings, ...warningsAbout(config)] };
}

function resolveMonitorTls({ monitor }: ConfigTree, texts: ExternalValues['texts']): MonitorConfig['tls'] {
  const names = ['cert_file', 'key_file', 'resp_cert_file', 'resp_key_file'];
  const [cert, key, respCert, respKey] = names.map((name) => texts.get(`monitor.tls.${name}`));
  if (monitor.tls === undefined || cert === undefined || key === undefined) return null;
  const resp = respCert === undefined ? {} : { resp: { cert: respCert, key: respKey ?? key } };
  return { cert, key, ...resp, acceptsPlain: monitor.tls.plaintext === 'accept' };
}

type GroupTree = ConfigTree['groups'][number];

/** Looks up the content of a file by its key inside one group or receiver. */
type TextOf = (key: string) => string | null;

function textsUnder(texts: ExternalValues['texts'], entry: string): TextOf {
  return (key) => texts.get(`${entry}.${key}`) ?? null;
}

function resolveGroup(
  group: GroupTree,
  context: { voters: readonly MonitorId[]; texts: TextOf; monitor: ConfigTree['monitor'] },
): GroupConfig {
  const { voters } = context;
  const kind = engineOf(group.engine);
  const isWatched = kind.elects === 'servers' || group.watch_only;
  const led = kind.elects === 'monitors' ? kind : null;
  const watchdogDevice = led?.guardsOnlyAddress === true ? undefined : context.monitor.watchdog_device;
  const values: Readonly<Record<string, unknown>> = group;
  const engineKeys = Object.fromEntries(Object.keys(kind.keys).map((key) => [key, values[key]]));
  return {
    name: group.name,
    engine: group.engine,
    isWatched,
    engineKeys,
    servers: serverIdsOf(group.servers, kind.defaultPort),
    actsFrom: led?.actsFrom ?? 'anywhere',
    voters,
    quorum: group.quorum ?? null,
    downAfterMs: group.down_after,
    rebootAfterMs: group.reboot_after ?? 10 * group.down_after,
    ...resolveMaxLag(group),
    switchoverTimeoutMs: group.switchover_timeout,
    actionTimeoutMs: group.action_timeout ?? led?.actionTimeoutMs ?? 1000,
    ...(led?.acknowledgements === undefined ? {} : { acknowledgements: led.acknowledgements(engineKeys) }),
    ...(led?.localProbeFactor === undefined ? {} : { localProbeFactor: led.localProbeFactor }),
    ...optionalSettings(group, engineKeys),
    lease: resolveLease(group, led?.fenceMs?.(engineKeys) ?? 0),
    // A stateless application stops itself when its lease expires.
    ...(!isWatched && led?.hasData === true && group.watchdog ? { hasWatchdog: true } : {}),
    ...(!isWatched && led?.hasData === true && !group.watchdog ? { isWatchdogOff: true } : {}),
    ...(!isWatched && group.watchdog && watchdogDevice !== undefined ? { watchdogDevice } : {}),
    ...(context.monitor.takeover_from === undefined ? {} : { isTakingOver: true }),
    hasVirtualAddress: group.virtual_addresses.length > 0,
    virtualAddresses: addressesIn(group.virtual_addresses),
    addressMode: group.address_mode,
    virtualAddressConflict: group.address_conflict,
    addressHooks: group.address_hooks ?? null,
    keepalived: resolveKeepalived(group),
    minHealthyReplicas: group.min_healthy_replicas ?? null,
    parallelSyncs: group.parallel_syncs ?? group.servers.length,
    auth: resolveAuth(group, context.texts),
    tls: resolveTls(group, context.texts),
  };
}

/** With a duration, this much may always be missing. A restarted master may be missing no more. */
const TOLERATED_BYTES = 1_000_000;

function resolveMaxLag({ max_lag }: GroupTree): Pick<GroupConfig, 'maxLagBytes' | 'maxLagMs'> {
  return 'ms' in max_lag ? { maxLagBytes: TOLERATED_BYTES, maxLagMs: max_lag.ms } : { maxLagBytes: max_lag.bytes };
}

function addressesIn(listed: GroupTree['virtual_addresses']): GroupConfig['virtualAddresses'] {
  return listed.map(({ address, interface: interfaceName }) => ({ ...address, interfaceName }));
}

function serverIdsOf(listed: GroupTree['servers'], defaultPort: number): GroupConfig['servers'] {
  return listed.map(({ host, port }) => serverId(joinAddress(host, port ?? defaultPort)));
}

function optionalSettings(group: GroupTree, engineKeys: GroupConfig['engineKeys']): Partial<GroupConfig> {
  const kind = engineOf(group.engine);
  const neverPromoted = serverIdsOf(group.never_promote, kind.defaultPort);
  const { confirm_delay, rejoin, depends_on, labels, servers, power_fence: power } = group;
  return {
    ...(kind.elects === 'servers'
      ? {
          minWorking: kind.minWorking(engineKeys, servers.length),
          isActiveActive: kind.isActiveActive,
          ...(kind.dynamicQuorum && {
            dynamicQuorum: kind.dynamicQuorum(engineKeys, serverIdsOf(servers, kind.defaultPort)),
          }),
        }
      : kind.picksFirstMaster && { picksFirstMaster: true }),
    ...(kind.elects === 'monitors' && kind.hasTokens === true ? { hasTokens: true } : {}),
    ...(kind.elects === 'monitors' && kind.resyncsByItself && { resyncsByItself: true }),
    ...(confirm_delay === 0 ? {} : { confirmDelayMs: confirm_delay }),
    ...(rejoin === 'manual' ? { rejoin } : {}),
    ...(!group.allow_kill && { isKillForbidden: true }),
    ...(group.fixed_master && { hasFixedMaster: true }),
    ...(neverPromoted.length === 0 ? {} : { neverPromoted }),
    ...(group.never_read.length === 0 ? {} : { neverRead: serverIdsOf(group.never_read, kind.defaultPort) }),
    ...(group.reader_addresses.length === 0 ? {} : { readerAddresses: addressesIn(group.reader_addresses) }),
    ...(group.auto_restart && { autoRestart: group.auto_restart }),
    ...(group.backup && { backup: group.backup }),
    ...(power && {
      hasPowerFence: true,
      powerFence: { command: power.command, check: power.check, timeoutMs: power.timeout },
    }),
    ...(depends_on === undefined ? {} : { dependsOn: depends_on }),
    ...(labels === undefined ? {} : { labels }),
  };
}

/**
 * The margin covers clock drift: a tenth of the lease, but at least one message delay. A fence starts a fifth of the
 * lease before its end, so only the rest of `fenceMs` is added.
 */
function resolveLease({ down_after, lease }: GroupTree, fenceMs: number): LeaseLength {
  const lengthMs = lease ?? Math.max(500, down_after);
  const stopMs = Math.ceil(1.1 * fenceMs - lengthMs / 5);
  return { lengthMs, marginMs: Math.max(100, lengthMs / 10), ...(stopMs > 0 && { stopMs }) };
}

function resolveAuth({ auth }: GroupTree, textOf: TextOf): Auth | null {
  if (auth === undefined) return null;
  return { user: auth.user ?? null, password: auth.password ?? textOf('auth.password_file') };
}

function resolveTls({ tls }: GroupTree, textOf: TextOf): Tls | null {
  if (tls === undefined) return null;
  return {
    ca: textOf('tls.ca_file'),
    cert: textOf('tls.cert_file'),
    key: textOf('tls.key_file'),
    isVerified: tls.verify,
  };
}

type MailTree = NonNullable<ConfigTree['monitor']['keepalived']['mail']>;

/** Null if no group uses keepalived. */
function resolveKeepalivedFile({ monitor, groups }: ConfigTree): KeepalivedFileConfig | null {
  if (!groups.some(usesKeepalived)) return null;
  const { config_file, pid_file, notify_command, notify_user, mail } = monitor.keepalived;
  return {
    configFile: config_file,
    pidFile: pid_file,
    notify: notify_command === undefined ? null : { command: notify_command, user: notify_user },
    mail: mail === undefined ? null : resolveMail(mail),
  };
}

function resolveMail({ timeout, ...mail }: MailTree): KeepalivedMail {
  return { ...mail, timeoutSeconds: timeout / 1000 };
}

function resolveKeepalived({ name, keepalived }: GroupTree): KeepalivedConfig | null {
  if (keepalived === undefined) return null;
  return {
    virtualRouterId: keepalived.virtual_router_id,
    trackFile: keepalived.track_file ?? `/run/quorate/${name}.hold`,
    advertMs: keepalived.advert_interval,
    password: keepalived.password ?? null,
  };
}

function usesKeepalived({ address_mode, virtual_addresses }: GroupTree): boolean {
  return address_mode === 'keepalived' && virtual_addresses.length > 0;
}

/** The checks have ensured that the type has its required keys. */
function resolveReceiver(receiver: ConfigTree['notifications'][number], textOf: TextOf): ReceiverConfig {
  const { name, type, events, url = '', from = '', to, exchange, command, sentinel_script: script, groups } = receiver;
  const common = { name, events, secret: textOf('password_file') ?? textOf('secret_file') };
  if (type === 'program')
    return { ...common, type, command, ...(script && { script }), ...(groups.length === 0 ? {} : { groups }) };
  if (type === 'mail') return { ...common, type, url, from, to };
  return type === 'amqp' ? { ...common, type, url, exchange } : { ...common, type, url };
}

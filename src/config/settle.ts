import { join } from 'node:path';
import { monitorId, serverId, type LeaseLength, type MonitorId } from '../../sentinel/index.js';
import { joinAddress, type GivenAddress } from '../platform/endpoint/host-port.js';
import type { Auth, Tls } from '../engines/contract/engine-kind.js';
import { engineOf } from '../engines/registry.js';
import { parseSecrets } from '../platform/secrets.js';
import type { GroupConfig, MonitorConfig } from './config.js';
import type { ConfigTree } from './file/schema.js';
import { settleKeepalived, settleKeepalivedFile } from './keepalived-settle.js';
import { settleNotifications } from './notifications.js';
import { warningsAbout } from './warnings.js';

/** What comes from outside the file itself. */
export interface OutsideValues {
  readonly hostName: string;
  /** Contents of the files that the configuration names, by key. */
  readonly texts: ReadonlyMap<string, string>;
  readonly warnings: readonly string[];
}

/**
 * Turns a checked file into the monitor's configuration: ids, defaults that depend on other keys, contents of files.
 */
export function settle(tree: ConfigTree, outside: OutsideValues): MonitorConfig {
  const { monitor } = tree;
  const id = (peer: GivenAddress) => monitorId(joinAddress(peer.host, peer.port ?? monitor.resp_port));
  const self = id({ host: monitor.address, port: null });
  // The file may be the same on all hosts; then its peers include this monitor.
  const peers = monitor.peers.map(id).filter((peer) => peer !== self);
  const config = {
    name: monitor.name ?? outside.hostName,
    address: monitor.address,
    monitor: self,
    respPort: monitor.resp_port,
    httpPort: monitor.http_port,
    httpNames: monitor.http_names,
    stateFile: join(monitor.data_dir, 'state.json'),
    eventFile: join(monitor.data_dir, 'events.jsonl'),
    lockFile: join(monitor.data_dir, 'lock'),
    lostAndFound: {
      directory: join(monitor.data_dir, 'lost-and-found'),
      keepMs: monitor.lost_and_found.retention,
      maxBytes: monitor.lost_and_found.max_bytes,
    },
    keepalived: settleKeepalivedFile(tree),
    notifications: settleNotifications(tree, outside.texts),
    peers,
    secrets: parseSecrets(outside.texts.get('monitor.secret_file') ?? ''),
    tls: settleMonitorTls(tree, outside.texts),
    password: monitor.password ?? outside.texts.get('monitor.password_file') ?? null,
    logLevel: monitor.log_level,
    groups: tree.groups.map((group, place) =>
      settleGroup(group, { voters: [self, ...peers], texts: textsUnder(outside.texts, place), monitor }),
    ),
  };
  return { ...config, warnings: [...outside.warnings, ...warningsAbout(config)] };
}

function settleMonitorTls({ monitor }: ConfigTree, texts: OutsideValues['texts']): MonitorConfig['tls'] {
  const [cert, key] = ['cert_file', 'key_file'].map((name) => texts.get(`monitor.tls.${name}`));
  if (monitor.tls === undefined || cert === undefined || key === undefined) return null;
  return { cert, key, acceptsPlain: monitor.tls.plaintext === 'accept' };
}

type GroupTree = ConfigTree['groups'][number];

/** Looks up the content of a file by its key inside one group. */
type TextOf = (key: string) => string | null;

function textsUnder(texts: OutsideValues['texts'], place: number): TextOf {
  return (key) => texts.get(`groups[${place}].${key}`) ?? null;
}

function settleGroup(
  group: GroupTree,
  around: { voters: readonly MonitorId[]; texts: TextOf; monitor: ConfigTree['monitor'] },
): GroupConfig {
  const { voters } = around;
  const watchdogDevice = around.monitor.watchdog_device;
  const kind = engineOf(group.engine);
  const isWatched = kind.elects === 'servers' || group.watch_only;
  const led = kind.elects === 'monitors' ? kind : null;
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
    maxLagBytes: group.max_lag,
    switchoverTimeoutMs: group.switchover_timeout,
    actionTimeoutMs: group.action_timeout ?? led?.actionTimeoutMs ?? 1000,
    ...(led?.acknowledgements === undefined ? {} : { acknowledgements: led.acknowledgements(engineKeys) }),
    ...(led?.localProbeFactor === undefined ? {} : { localProbeFactor: led.localProbeFactor }),
    ...ownRulesOf(group, engineKeys),
    lease: isWatched ? null : settleLease(group, kind.unfenceableMs(engineKeys)),
    // A program without data stops by itself when its lease ends.
    ...(!isWatched && led?.hasData === true && group.watchdog ? { hasWatchdog: true } : {}),
    ...(!isWatched && group.watchdog && watchdogDevice !== undefined ? { watchdogDevice } : {}),
    hasVirtualAddress: group.virtual_addresses.length > 0,
    virtualAddresses: group.virtual_addresses.map(({ address, interface: interfaceName }) => ({
      ...address,
      interfaceName,
    })),
    addressMode: group.address_mode,
    virtualAddressConflict: group.address_conflict,
    addressHooks: group.address_hooks ?? null,
    keepalived: settleKeepalived(group),
    minHealthyReplicas: group.min_healthy_replicas ?? null,
    parallelSyncs: group.parallel_syncs ?? group.servers.length,
    auth: settleAuth(group, around.texts),
    tls: settleTls(group, around.texts),
  };
}

function serverIdsOf(listed: GroupTree['servers'], defaultPort: number): GroupConfig['servers'] {
  return listed.map(({ host, port }) => serverId(joinAddress(host, port ?? defaultPort)));
}

/** What most groups do not have. */
function ownRulesOf(group: GroupTree, engineKeys: GroupConfig['engineKeys']): Partial<GroupConfig> {
  const kind = engineOf(group.engine);
  const neverPromoted = serverIdsOf(group.never_promote, kind.defaultPort);
  const { confirm_delay, rejoin, depends_on, labels, servers, power_fence: power } = group;
  return {
    ...(kind.elects === 'servers'
      ? { minWorking: kind.minWorking(engineKeys, servers.length), isActiveActive: kind.isActiveActive }
      : kind.picksFirstMaster && { picksFirstMaster: true }),
    ...(kind.elects === 'monitors' && kind.hasTokens === true ? { hasTokens: true } : {}),
    ...(confirm_delay === 0 ? {} : { confirmDelayMs: confirm_delay }),
    ...(rejoin === 'manual' ? { rejoin } : {}),
    ...(neverPromoted.length === 0 ? {} : { neverPromoted }),
    ...(power && {
      hasPowerFence: true,
      powerFence: { command: power.command, check: power.check, timeoutMs: power.timeout },
    }),
    ...(depends_on === undefined ? {} : { dependsOn: depends_on }),
    ...(labels === undefined ? {} : { labels }),
  };
}

/** The margin covers clocks that run at different rates: a tenth, but at least the time that a message may take. */
function settleLease({ down_after, lease }: GroupTree, unfenceableMs: number): LeaseLength {
  const lengthMs = lease ?? Math.max(500, down_after);
  return { lengthMs, marginMs: Math.max(100, lengthMs / 10), unfenceableMs };
}

function settleAuth({ auth }: GroupTree, textOf: TextOf): Auth | null {
  if (auth === undefined) return null;
  return { user: auth.user ?? null, password: auth.password ?? textOf('auth.password_file') };
}

function settleTls({ tls }: GroupTree, textOf: TextOf): Tls | null {
  if (tls === undefined) return null;
  return {
    ca: textOf('tls.ca_file'),
    cert: textOf('tls.cert_file'),
    key: textOf('tls.key_file'),
    isVerified: tls.verify,
  };
}

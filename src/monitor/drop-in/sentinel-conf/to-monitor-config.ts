import { hkdfSync } from 'node:crypto';
import { join } from 'node:path';
import { monitorId, type DurableRecord } from '../../../../sentinel/index.js';
import { canonicalHost, isLoopback, joinAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupConfig, LogLevel, MonitorConfig } from '../../../config/config.js';
import { NO_NOTIFICATIONS } from '../../../config/notifications.js';
import type { Auth } from '../../../engines/contract/engine-kind.js';
import { MAX_SECRETS } from '../../../platform/secrets.js';
import { inheritedRecord } from './inherited-record.js';
import type { KnownSentinel, Scripts, SentinelConf, SentinelGroup } from './conf.js';

/** The configuration of a monitor that replaces a Sentinel. */
export interface DropInConfig extends MonitorConfig {
  /** The run id of the Sentinel that this monitor replaces; null for a new one. */
  readonly runId: string | null;
  /** The first record of a group; null if the Sentinel has never voted. */
  readonly firstRecord: DurableRecord | null;
  /** The run IDs of other monitors in the Sentinel protocol. */
  readonly knownSentinels: readonly KnownSentinel[];
  readonly scripts: Scripts;
  /** The login that other Sentinels ask for; null when they ask for none. */
  readonly sentinelAuth: Auth | null;
}

/** Facts about the host that the file does not contain. */
export interface DropInSurroundings {
  readonly hostName: string;
  /** The numeric address from which this host reaches the first master. Used if the file names no address. */
  readonly localAddress: string;
}

/** Turns a redis-sentinel's configuration into a monitor's; state goes into `<dir>/quorate-<port>.state`. */
export function toMonitorConfig(conf: SentinelConf, { hostName, localAddress }: DropInSurroundings): DropInConfig {
  const address = ownAddress(conf) ?? localAddress;
  const monitor = monitorId(joinAddress(address, conf.announcePort ?? conf.port));
  const knownSentinels = conf.groups.flatMap((group) => group.knownSentinels);
  const peers = [...new Set(knownSentinels.map((known) => known.monitor))].filter((peer) => peer !== monitor);
  const file = join(conf.dir, `quorate-${conf.port}`);
  return {
    name: hostName,
    address,
    monitor,
    listen: conf.bind,
    respPort: conf.port,
    httpPort: null,
    httpNames: [],
    stateFile: `${file}.state`,
    eventFile: `${file}.events`,
    lockFile: `${file}.lock`,
    lostAndFound: null,
    keepalived: null,
    notifications: NO_NOTIFICATIONS,
    peers,
    secrets: derivedSecrets(conf.groups.map(({ authPass }) => authPass)),
    tls: null,
    password: conf.password,
    logLevel: LOG_LEVELS[conf.logLevel],
    logFile: conf.logFile,
    groups: conf.groups.map((group) => toGroup(group, monitor)),
    warnings: [...conf.warnings, ...accessWarnings(conf)],
    runId: conf.myId,
    firstRecord: conf.knownEpoch > 0 ? inheritedRecord(conf.knownEpoch) : null,
    knownSentinels,
    scripts: { directory: conf.dir, groups: new Map(conf.groups.map(({ name, scripts }) => [name, scripts])) },
    sentinelAuth: authOf(conf.sentinelUser, conf.sentinelPassword),
  };
}

/** `requirepass` protects commands, and the password of the servers protects the links between monitors. */
function accessWarnings({ password, bind, port, groups }: SentinelConf): readonly string[] {
  if (bind.every(isLoopback)) return [];
  const missing = [
    ...(password === null ? ['requirepass'] : []),
    ...(groups.every(({ authPass }) => authPass === null) ? ['sentinel auth-pass'] : []),
  ];
  if (missing.length === 0) return [];
  return [
    `there is no ${missing.join(' and no ')}: everybody who reaches port ${port} can replace all data of the servers`,
  ];
}

const LOG_LEVELS: Readonly<Record<SentinelConf['logLevel'], LogLevel>> = {
  debug: 'debug',
  verbose: 'debug',
  notice: 'info',
  warning: 'warn',
};

function ownAddress(conf: SentinelConf): string | null {
  const announced = conf.announceIp === null ? null : canonicalHost(conf.announceIp);
  if (announced !== null) return announced;
  const bound = conf.bind.map(canonicalHost).find((address) => address !== null && !ANY_ADDRESS.has(address));
  return bound ?? null;
}

const ANY_ADDRESS: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

function toGroup(group: SentinelGroup, self: MonitorConfig['monitor']): GroupConfig {
  const servers = [...new Set([group.master, ...group.knownReplicas])];
  const voters = [...new Set([self, ...group.knownSentinels.map(({ monitor }) => monitor)])];
  return {
    name: group.name,
    engine: 'redis',
    engineKeys: { replica_timeout: 10_000 },
    servers,
    voters,
    quorum: group.quorum,
    downAfterMs: group.downAfterMs,
    rebootAfterMs: Math.max(
      group.rebootAfterMs === 0 ? 10 * group.downAfterMs : group.rebootAfterMs,
      group.downAfterMs,
    ),
    // A Sentinel promotes the best replica however far behind it is.
    maxLagBytes: Number.MAX_SAFE_INTEGER,
    switchoverTimeoutMs: 2000,
    actionTimeoutMs: 1000,
    // A Sentinel never keeps a master from taking writes.
    lease: null,
    hasVirtualAddress: false,
    virtualAddresses: [],
    addressMode: 'quorate',
    virtualAddressConflict: 'refuse',
    addressHooks: null,
    keepalived: null,
    minHealthyReplicas: 0,
    parallelSyncs: Math.max(1, group.parallelSyncs),
    failoverTimeoutMs: group.failoverTimeoutMs,
    isWatched: false,
    discovers: true,
    auth: authOf(group.authUser, group.authPass),
    tls: null,
  };
}

/**
 * The common secrets of the monitors. The file has none, so they are derived from the passwords of the servers. Only a
 * program that knows such a password can act as a monitor, as among Sentinels. All monitors get the same list, in the
 * same order.
 */
function derivedSecrets(passwords: readonly (string | null)[]): readonly string[] {
  const different = [...new Set(passwords.filter((password) => password !== null))].toSorted();
  return different.slice(0, MAX_SECRETS).map(deriveSecret);
}

/** HKDF-SHA256 (RFC 5869), in hex: the password cannot be read from the result. */
function deriveSecret(password: string): string {
  return Buffer.from(hkdfSync('sha256', password, '', 'quorate monitors', 32)).toString('hex');
}

function authOf(user: string | null, password: string | null): Auth | null {
  return user === null && password === null ? null : { user, password };
}

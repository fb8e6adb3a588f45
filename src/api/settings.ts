// The effective configuration of a monitor, with secrets omitted.

import { dirname } from 'node:path';
import { virtualAddressText, type GroupConfig, type MonitorConfig } from '../config/config.js';
import { engineOf } from '../engines/registry.js';
import { toSeconds } from '../platform/values/times.js';

/** Settings by their names in quorate.yaml. Durations are in seconds, sizes in bytes. */
export type Settings = Readonly<Record<string, unknown>>;

/** The group settings that should match on all monitors. They contain no secrets. */
export function sharedSettings(group: GroupConfig): Settings {
  return {
    engine: group.engine,
    watch_only: group.isWatched,
    servers: group.servers,
    quorum: group.quorum,
    down_after: toSeconds(group.downAfterMs),
    lease: toSeconds(group.isWatched ? null : group.lease.lengthMs),
    watchdog: group.hasWatchdog === true,
    min_healthy_replicas: group.minHealthyReplicas,
    reboot_after: toSeconds(group.rebootAfterMs),
    // A bare number would not tell a duration from a size.
    max_lag: group.maxLagMs === undefined ? group.maxLagBytes : `${toSeconds(group.maxLagMs)}s`,
    switchover_timeout: toSeconds(group.switchoverTimeoutMs),
    action_timeout: toSeconds(group.actionTimeoutMs),
    parallel_syncs: group.parallelSyncs,
    virtual_addresses: group.virtualAddresses.map((each) => `${virtualAddressText(each)} on ${each.interfaceName}`),
    address_mode: group.addressMode,
    address_conflict: group.virtualAddressConflict,
    ...(group.isKillForbidden === true && { allow_kill: false }),
    ...(group.confirmDelayMs === undefined ? {} : { confirm_delay: toSeconds(group.confirmDelayMs) }),
    ...(group.neverPromoted === undefined ? {} : { never_promote: group.neverPromoted.toSorted() }),
    ...(group.powerFence === undefined ? {} : { power_fence: true }),
    ...(group.rejoin === undefined ? {} : { rejoin: group.rejoin }),
    ...(group.hasFixedMaster === true && { fixed_master: true }),
    ...(group.dependsOn === undefined ? {} : { depends_on: group.dependsOn }),
    ...(group.tls === null ? {} : { 'tls.verify': group.tls.isVerified }),
    ...(group.keepalived === null
      ? {}
      : {
          'keepalived.virtual_router_id': group.keepalived.virtualRouterId,
          'keepalived.advert_interval': toSeconds(group.keepalived.advertMs),
        }),
    ...Object.fromEntries([...leavesOf('labels', group.labels), ...engineSettings(group)]),
  };
}

type Leaf = readonly [path: string, value: unknown];

/**
 * Engine-specific keys as parsed, with durations in ms. Strings outside `sharedTexts` are omitted: paths and commands
 * may contain secrets.
 */
function engineSettings({ engine, engineKeys }: GroupConfig): readonly Leaf[] {
  const { keys, sharedTexts = [] } = engineOf(engine);
  return (
    Object.entries(keys)
      // An omitted mapping is equivalent to an empty one.
      .flatMap(([key, schema]) => leavesOf(key, engineKeys[key] ?? schema.safeParse({}).data))
      .filter(([path, value]) => ['number', 'boolean'].includes(typeof value) || sharedTexts.includes(path))
  );
}

function leavesOf(path: string, value: unknown): readonly Leaf[] {
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    return value === undefined ? [] : [[path, value]];
  return Object.entries(value).flatMap(([key, inner]) => leavesOf(`${path}.${key}`, inner));
}

/**
 * The running configuration, for support bundles. This is an allowlist, so a new key cannot leak a secret by default.
 * URLs and commands are omitted because they may contain secrets.
 */
export function shownConfig(config: MonitorConfig): Settings {
  const { lostAndFound, tls } = config;
  return {
    name: config.name,
    address: config.address,
    resp_port: config.respPort,
    http_port: config.httpPort,
    ...(config.patroniPorts && { patroni_ports: config.patroniPorts }),
    http_names: config.httpNames,
    data_dir: dirname(config.stateFile),
    peers: config.peers,
    secrets: config.secrets.length,
    has_password: config.password !== null,
    tls: tls === null ? null : { plaintext: tls.acceptsPlain ? 'accept' : 'refuse' },
    lost_and_found: { retention: toSeconds(lostAndFound.retentionMs), max_bytes: lostAndFound.maxBytes },
    notifications: config.notifications.map(({ name, type }) => ({ name, type })),
    log_level: config.logLevel,
    groups: config.groups.map(shownGroup),
  };
}

function shownGroup(group: GroupConfig): Settings {
  const { name, auth, tls } = group;
  return {
    name,
    ...sharedSettings(group),
    auth: auth === null ? null : { user: auth.user, has_password: auth.password !== null },
    tls: tls === null ? null : { verify: tls.isVerified, has_certificate: tls.cert !== null },
  };
}

// Validation rules that involve more than one key.

import { HTTP_PORT, PATRONI_PORT, RESP_PORT, isLoopback, joinAddress } from '../../platform/endpoint/host-port.js';
import { ENGINE_KEYS, likelyEngine } from '../../engines/registry.js';
import { endpoint, hostAddress } from '../../platform/values/address.js';
import { virtualAddressIssues } from './virtual-address-checks.js';
import type { Issue } from '../file/problem.js';
import { mappingAt, pathText, valueAt, type Path } from '../file/path.js';
import { duration } from '../../platform/values/quantity.js';
import { valueOf, type Kind } from '../../platform/values/reading.js';
import { receiverIssues } from './receiver-checks.js';
import { autoRestartIssues, dependencyIssues, isWatched, watchedIssues } from './watched-checks.js';
import { hostNameIssues, monitorHostsIn } from './host-name-checks.js';

/**
 * Works on the raw data and skips invalid values, so that these issues are reported together with schema errors.
 * `isGrowing`: the lists of servers are those that `ts join` extends, so they may not be complete yet.
 */
export function crossIssues(data: unknown, { isGrowing = false } = {}): Issue[] {
  const peers = endpointValues(data, ['monitor', 'peers'], respPortIn(data));
  const monitors = [...selfValue(data), ...peers];
  const voters = new Set(monitors.map(({ identity }) => identity)).size;
  const groups = entries(data, ['groups']);
  const paths = groups.map(({ path }) => path);
  const hosts = monitorHostsIn(data);
  const receivers = entries(data, ['notifications']);
  const servers = groups.flatMap(({ path }) => serverValues(data, path));
  return [
    ...duplicates(peers, 'is already listed', 'list each monitor once'),
    ...samePorts(data),
    ...missingSecret(data),
    ...watchdogDeviceIssues(data, groups),
    ...passwordConflict(data, ['monitor']),
    ...duplicates(nameValues(data, receivers), 'is the name of another receiver', 'receiver names must be unique'),
    ...receivers.flatMap(({ path }) => receiverIssues(data, path)),
    ...duplicates(nameValues(data, groups), 'is the name of another group', 'group names must be unique'),
    ...duplicates(
      servers.map((server) => withRoute(data, server)),
      'is already listed',
      'list each server once, in one group',
    ),
    ...serversAtMonitors(servers, monitors),
    ...virtualAddressIssues(data, paths),
    ...groups.flatMap(({ path }) => groupIssues(data, path, voters, hosts)),
    ...paths.flatMap((path) => replicaIssues(data, path, isGrowing)),
    ...dependencyIssues(data, paths),
    ...autoRestartIssues(data, paths),
  ];
}

interface UniqueValue {
  readonly path: Path;
  readonly identity: string;
}

function selfValue(data: unknown): UniqueValue[] {
  const path = ['monitor', 'address'];
  const local = valueOf(hostAddress, valueAt(data, path));
  return local === null ? [] : [{ path, identity: joinAddress(local, respPortIn(data)) }];
}

function respPortIn(data: unknown): number {
  return read(data, ['monitor', 'resp_port'], RESP_PORT);
}

function serverValues(data: unknown, group: Path): UniqueValue[] {
  const { defaultPort } = likelyEngine(valueAt(data, [...group, 'engine']));
  return endpointValues(data, [...group, 'servers'], defaultPort);
}

/** A web service that is reached through another has the same address, and a path of its own. */
function withRoute(data: unknown, { path, identity }: UniqueValue): UniqueValue {
  const group = path.slice(0, 2);
  const route = valueAt(data, [...group, 'http', 'path']);
  const isRouted = typeof route === 'string' && valueAt(data, [...group, 'depends_on']) !== undefined;
  return { path, identity: isRouted ? identity + route : identity };
}

function endpointValues(data: unknown, list: Path, defaultPort: number): UniqueValue[] {
  return entries(data, list).flatMap(({ path, value }) => {
    const known = valueOf(endpoint, value);
    return known === null ? [] : [{ path, identity: joinAddress(known.host, known.port ?? defaultPort) }];
  });
}

function nameValues(data: unknown, named: readonly Entry[]): UniqueValue[] {
  return named.flatMap(({ path }) => {
    const name = valueAt(data, [...path, 'name']);
    return typeof name === 'string' ? [{ path: [...path, 'name'], identity: name }] : [];
  });
}

function duplicates(items: readonly UniqueValue[], problem: string, hint: string): Issue[] {
  const first = new Map<string, Path>();
  return items.flatMap(({ path, identity }) => {
    const other = first.get(identity);
    if (other !== undefined) return [{ path, problem: `${problem}, at ${pathText(other)}`, hint }];
    first.set(identity, path);
    return [];
  });
}

function serversAtMonitors(servers: readonly UniqueValue[], monitors: readonly UniqueValue[]): Issue[] {
  return servers
    .filter(({ identity }) => monitors.some((monitor) => monitor.identity === identity))
    .map(({ path }) => ({
      path,
      problem: 'is the address of a monitor',
      hint: 'use the port that the server listens on',
    }));
}

function samePorts(data: unknown): Issue[] {
  const listed = valueAt(data, ['monitor', 'patroni_ports']);
  const keys = [
    ['resp_port', ['monitor', 'resp_port'], RESP_PORT] as const,
    ['http_port', ['monitor', 'http_port'], HTTP_PORT] as const,
    ...(Array.isArray(listed) ? listed : []).map(
      (_, index) =>
        [`patroni_ports[${index}].port`, ['monitor', 'patroni_ports', index, 'port'], PATRONI_PORT] as const,
    ),
  ].map(([name, path, fallback]) => ({ name, path, port: read(data, path, fallback) }));
  return keys.flatMap(({ path, port }, index) => {
    const same = keys.slice(0, index).find((each) => each.port === port);
    return same === undefined ? [] : { path, problem: `is the same as ${same.name}`, hint: 'use different ports' };
  });
}

/**
 * Without a secret, one connection could write a foreign master into the group state, and all servers would replicate
 * from it.
 */
function missingSecret(data: unknown): Issue[] {
  const path = ['monitor', 'secret_file'];
  const isIntended = valueAt(data, ['monitor', 'without_secret']) === 'anybody-may-command';
  const peers = entries(data, ['monitor', 'peers']).flatMap(({ value }) => valueOf(endpoint, value)?.host ?? []);
  if (valueAt(data, path) !== undefined || isIntended || peers.every(isLoopback)) return [];
  return [{ path, problem: 'is required when peers are on other hosts', hint: HOW_TO_MAKE_A_SECRET }];
}

const HOW_TO_MAKE_A_SECRET =
  'run (umask 027; head -c 32 /dev/urandom | base64 > /etc/quorate/secret; chgrp quorate /etc/quorate/secret) on one host, copy that file to the others, ' +
  'and set secret_file on every host';

function groupIssues(data: unknown, group: Path, voters: number, hosts: readonly string[]): Issue[] {
  const issues: Issue[] = [];
  const quorum = valueAt(data, [...group, 'quorum']);
  if (typeof quorum === 'number' && quorum > voters) {
    const hint = `1 to ${voters}: this monitor and its peers`;
    issues.push({ path: [...group, 'quorum'], problem: 'is larger than the number of voters', hint });
  }
  const timeout: Kind<number> = duration('100ms', '24h');
  const rebootAfter = valueOf(timeout, valueAt(data, [...group, 'reboot_after']));
  const downAfter = valueOf(timeout, valueAt(data, [...group, 'down_after']) ?? '5s');
  if (rebootAfter !== null && downAfter !== null && rebootAfter < downAfter) {
    const path = [...group, 'reboot_after'];
    issues.push({
      path,
      problem: 'is shorter than down_after',
      hint: 'use at least down_after; the default is 10 times as long',
    });
  }
  return [
    ...issues,
    ...hostNameIssues(data, group, hosts),
    ...restrictionIssues(data, group),
    ...powerFenceIssues(data, group),
    ...foreignKeys(data, group),
    ...missingKeys(data, group),
    ...watchedIssues(data, group),
    ...authIssues(data, [...group, 'auth']),
    ...tlsIssues(data, [...group, 'tls']),
    ...managedTlsIssues(data, [...group, 'tls']),
  ];
}

/** Keys that require more replicas than exist. */
function replicaIssues(data: unknown, group: Path, isGrowing: boolean): Issue[] {
  const replicas = entries(data, [...group, 'servers']).length - 1;
  const problem = 'is larger than the number of replicas, so the master would refuse all writes';
  return [['min_healthy_replicas'], ['postgres', 'acknowledgements']].flatMap((key) => {
    const [path, wanted] = [[...group, ...key], valueAt(data, [...group, ...key])];
    // A group that begins with a primary alone waits for no standby, except for those that it had before.
    const isFounding = key.includes('acknowledgements') && (replicas === 0 || isGrowing);
    return typeof wanted === 'number' && replicas >= 0 && wanted > replicas && !isFounding
      ? [{ path, problem, hint: `0 to ${replicas}` }]
      : [];
  });
}

/** A mistyped address would leave the intended server without its restriction. */
function restrictionIssues(data: unknown, group: Path): Issue[] {
  const { defaultPort } = likelyEngine(valueAt(data, [...group, 'engine']));
  const acknowledgements = read(data, [...group, 'postgres', 'acknowledgements'], 0);
  const restrictions = [
    [['never_promote'], 1, 'lists all servers, so none could be the master'],
    [['never_read'], 0, ''],
    [
      ['postgres', 'never_synchronous'],
      acknowledgements && acknowledgements + 1,
      'leaves too few standbys for acknowledgements',
    ],
  ] as const;
  return restrictions.flatMap(([keys, minOthers, problem]) => {
    const path = [...group, ...keys];
    const barred = endpointValues(data, path, defaultPort);
    if (barred.length === 0) return [];
    const servers = serverValues(data, group).map(({ identity }) => identity);
    const others = servers.filter((server) => !barred.some(({ identity }) => identity === server));
    if (servers.length > 0 && others.length < minOthers) return [{ path, problem, hint: 'remove at least one' }];
    return barred
      .filter(({ identity }) => !servers.includes(identity))
      .map((item) => ({ path: item.path, problem: 'is not in servers', hint: `one of: ${servers.join(', ')}` }));
  });
}

/** A device counts whole seconds. With a shorter lease it could reset the host between two renewals. */
const MIN_DEVICE_LEASE_MS = 3000;

function watchdogDeviceIssues(data: unknown, groups: readonly Entry[]): Issue[] {
  const path = ['monitor', 'watchdog_device'];
  const device = valueAt(data, path);
  if (typeof device !== 'string') return [];
  if (!/^\/dev\/watchdog\d*$/.test(device)) {
    return [{ path, problem: 'is not a watchdog device', hint: 'use /dev/watchdog or /dev/watchdogN' }];
  }
  return groups.flatMap(({ path: group }) => {
    if ('guardsOnlyAddress' in likelyEngine(valueAt(data, [...group, 'engine']))) return [];
    if (isWatched(data, group) || valueAt(data, [...group, 'watchdog']) === false) return [];
    const key = [...group, valueAt(data, [...group, 'lease']) === undefined ? 'down_after' : 'lease'];
    const leaseMs = valueOf(duration('100ms', '10m'), valueAt(data, key)) ?? MIN_DEVICE_LEASE_MS;
    const issue = { path: key, problem: 'is too short for monitor.watchdog_device', hint: 'set lease to 3s or more' };
    return leaseMs < MIN_DEVICE_LEASE_MS ? [issue] : [];
  });
}

/** Without the placeholder, the command would always power off the same host. */
function powerFenceIssues(data: unknown, group: Path): Issue[] {
  const path = [...group, 'power_fence', 'command'];
  const args = entries(data, path);
  if (args.length === 0 || args.some(({ value }) => String(value).includes('{host}'))) return [];
  return [{ path, problem: 'does not name the host', hint: "add the argument '{host}'" }];
}

/** Keys that belong to another engine. */
function foreignKeys(data: unknown, group: Path): Issue[] {
  const { name, keys } = likelyEngine(valueAt(data, [...group, 'engine']));
  return Object.keys(ENGINE_KEYS)
    .filter((key) => !Object.hasOwn(keys, key) && valueAt(data, [...group, key]) !== undefined)
    .map((key) => ({ path: [...group, key], problem: `does not apply to the engine ${name}`, hint: 'remove it' }));
}

/** Keys that the engine requires in a led group. */
function missingKeys(data: unknown, group: Path): Issue[] {
  const { name, neededKeys = [] } = likelyEngine(valueAt(data, [...group, 'engine']));
  if (valueAt(data, [...group, 'watch_only']) === true) return [];
  return neededKeys
    .filter((key) => valueAt(data, [...group, key]) === undefined)
    .map((key) => ({ path: [...group, key], problem: 'is missing', hint: `the engine ${name} requires it` }));
}

function passwordConflict(data: unknown, parent: Path): Issue[] {
  const paths = ['password', 'password_file'].map((key) => [...parent, key]);
  if (!paths.every((path) => valueAt(data, path) !== undefined)) return [];
  return [
    { path: [...parent, 'password_file'], problem: 'cannot be used together with password', hint: 'keep one of them' },
  ];
}

function authIssues(data: unknown, auth: Path): Issue[] {
  const has = (key: string) => valueAt(data, [...auth, key]) !== undefined;
  if (!has('user') || has('password') || has('password_file')) return passwordConflict(data, auth);
  return [{ path: [...auth, 'user'], problem: 'has no password', hint: 'add password or password_file' }];
}

function tlsIssues(data: unknown, tls: Path): Issue[] {
  const [cert, key] = ['cert_file', 'key_file'].map((name) => [...tls, name] as const);
  if (cert === undefined || key === undefined) return [];
  const [hasCert, hasKey] = [valueAt(data, cert) !== undefined, valueAt(data, key) !== undefined];
  if (hasCert === hasKey) return [];
  const other = hasCert ? 'key_file' : 'cert_file';
  return [{ path: hasCert ? cert : key, problem: `requires ${other}`, hint: `add ${other}, or omit both` }];
}

/** Root overwrites the `ca_file` of such a group. */
function managedTlsIssues(data: unknown, tls: Path): Issue[] {
  const [caFile, ofMonitor] = [valueAt(data, [...tls, 'ca_file']), mappingAt(data, ['monitor', 'tls'])];
  const isComplete = ofMonitor['ca_key_file'] !== undefined && caFile !== undefined && caFile !== ofMonitor['ca_file'];
  if (valueAt(data, [...tls, 'managed']) !== true || isComplete) return [];
  const problem = "requires monitor.tls.ca_key_file, and a ca_file other than the monitor's";
  return [{ path: [...tls, 'managed'], problem, hint: 'omit it, or let ts setup --tls write these keys' }];
}

interface Entry {
  readonly path: Path;
  readonly value: unknown;
}

function entries(data: unknown, path: Path): Entry[] {
  const list = valueAt(data, path);
  return Array.isArray(list) ? list.map((value: unknown, index) => ({ path: [...path, index], value })) : [];
}

function read(data: unknown, path: Path, fallback: number): number {
  const value = valueAt(data, path) ?? fallback;
  return typeof value === 'number' ? value : Number.NaN;
}

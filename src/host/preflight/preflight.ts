// Checks that this host has the programs, privileges, servers and interfaces that its configuration needs.

import { splitAddress } from '../../platform/endpoint/host-port.js';
import { addressesOf } from '../../platform/endpoint/resolver.js';
import { assignsAddresses, type GroupConfig, type MonitorConfig, type VirtualAddress } from '../../config/config.js';
import type { Issue } from '../../config/file/problem.js';
import type { Path } from '../../config/file/path.js';
import { missingIn, mayKill, type HostView, type Capability, type InterfaceView } from './host-view.js';
import { monitorProgramFindings } from './programs.js';
import { dirname } from 'node:path';
import type { ServerId } from '../../../sentinel/index.js';
import type { Binding } from '../virtual-address/netlink/address-message.js';
import { mismatchedSubnets } from '../virtual-address/own/address-problems.js';

/** The groups that have a server on this host. Empty if the configuration is for another host. */
export function localGroups({ config, host }: Preflight): readonly LocalGroup[] {
  if (!host.isOwnAddress(config.address)) return [];
  return config.groups
    .map((group, index): LocalGroup => ({ group, path: ['groups', index] }))
    .filter(({ group }) => hasServer(group, config.address));
}

/** Runs all checks. Findings are in file order. */
export async function findingsOf(preflight: Preflight): Promise<readonly Finding[]> {
  const here = localGroups(preflight);
  const local = here.filter(({ group }) => group.virtualAddresses.length > 0);
  const views = await inspectInterfaces(
    preflight,
    local.filter(({ group }) => usesInterfaces(group)),
  );
  const findings = dynamicAddressFinding(preflight.config, views);
  for (const each of here) {
    const [ofServers, ofPrograms] = await Promise.all([
      serverFindings(preflight, each),
      monitorProgramFindings(preflight.host, each.group),
    ]);
    const placed = ofPrograms.map((finding) => ({ ...finding, path: [...each.path, ...finding.path] }));
    findings.push(...ofServers, ...placed, ...agentProgramFindings(preflight.host, each));
    if (!local.includes(each) || !usesInterfaces(each.group)) continue;
    findings.push(...(await moverFindings(preflight, each)), ...virtualAddressFindings(preflight, views, each));
  }
  return findings;
}

/** A host that is known by its name may change its address, so it never matches. */
function dynamicAddressFinding(config: MonitorConfig, views: InterfaceViews): Finding[] {
  const bindings = [...views.values()].flatMap(({ all }) => all ?? []);
  if (!bindings.some(({ address, validSeconds }) => address === config.address && validSeconds !== null)) return [];
  const problem = `${config.address} is assigned dynamically, and this host would drop out of the cluster if it changed`;
  const hint = 'unless it is reserved for this host, make it static or use a host name';
  return [{ path: ['monitor', 'address'], problem, hint, isBlocking: false }];
}

function usesInterfaces(group: GroupConfig): boolean {
  return group.addressMode === 'keepalived' || assignsAddresses(group);
}

async function moverFindings(preflight: Preflight, local: LocalGroup): Promise<readonly Finding[]> {
  return assignsAddresses(local.group)
    ? privilegeFindings(preflight, local)
    : keepalivedFindings(preflight.host, local);
}

function hasServer({ servers }: GroupConfig, address: string): boolean {
  return servers.some((server) => splitAddress(server).host === address);
}

/** A mismatch between this host and the configuration. */
export interface Finding extends Issue {
  /** Whether it prevents this host from holding an address. Otherwise it is a warning. */
  readonly isBlocking: boolean;
  /** Informational: Quorate will make this change itself. */
  readonly isPlanned?: true;
}

export interface Preflight {
  readonly config: MonitorConfig;
  readonly host: HostView;
}

/** A group with a local server, and its path in the configuration file. */
export interface LocalGroup {
  readonly group: GroupConfig;
  readonly path: Path;
}

/** These are only warnings, because the agent's privileges may differ from the current user's. */
function agentProgramFindings(host: HostView, { group, path }: LocalGroup): readonly Finding[] {
  return Object.entries(group.engineKeys['command'] ?? {}).flatMap(([name, args]): readonly Finding[] => {
    const program: unknown = Array.isArray(args) ? args[0] : undefined;
    const problem = typeof program === 'string' ? host.whyNotRun(program) : null;
    const hint = 'failovers need this program: use its absolute path';
    return problem === null ? [] : [{ path: [...path, 'command', name, 0], problem, hint, isBlocking: false }];
  });
}

/** Runs the watchdog that removes the addresses if the monitor dies. */
const PERL = '/usr/bin/perl';

/** Debian always includes Perl, but container images may not. */
function perlFindings(host: HostView, { path }: LocalGroup): readonly Finding[] {
  const why = host.whyNotRun(PERL);
  if (why === null) return [];
  const problem = `needs ${PERL}, which ${why}`;
  const at = [...path, 'virtual_addresses', 0, 'address'];
  return [{ path: at, problem, hint: 'apt-get install --reinstall perl-base', isBlocking: true }];
}

function keepalivedFindings(host: HostView, { group, path }: LocalGroup): readonly Finding[] {
  const missing: Finding = {
    path: [...path, 'address_mode'],
    problem: 'needs keepalived, which is not installed on this host',
    hint: 'apt-get install keepalived',
    isBlocking: true,
  };
  const directory = dirname(group.keepalived?.trackFile ?? '/');
  const noDirectory: Finding = {
    path: [...path, 'keepalived', 'track_file'],
    problem: `its directory ${directory} does not exist`,
    hint: 'create it before keepalived starts, with a line in /etc/tmpfiles.d',
    isBlocking: true,
  };
  const ofKeepalived = host.keepalived() === null ? [missing] : [];
  const ofDirectory = host.isDirectory(directory) ? [] : [noDirectory];
  return [...perlFindings(host, { group, path }), ...ofKeepalived, ...ofDirectory];
}

/** The package's units provide the privileged programs. */
const USE_UNITS = 'install the package, and run the monitor as its service: systemctl restart quorated';

const FOR_ADDRESSES: readonly Capability[] = ['CAP_NET_ADMIN', 'CAP_NET_RAW'];

/** Checks that the monitor may move addresses, and that the current user may probe the network. */
async function privilegeFindings({ config, host }: Preflight, local: LocalGroup): Promise<readonly Finding[]> {
  const path: Path = [...local.path, 'virtual_addresses', 0, 'address'];
  const withoutPerl = perlFindings(host, local);
  if (withoutPerl.length > 0) return withoutPerl;
  const monitor = host.offers('quorate-wire') ? null : await host.runningMonitor(config.lockFile);
  const missing = missingIn(monitor?.capabilities ?? null, FOR_ADDRESSES).join(' and ');
  const problem = `the local monitor (process ${monitor?.pid}) is missing ${missing}`;
  const ofMonitor = missing === '' ? [] : [{ path, problem, hint: USE_UNITS, isBlocking: true }];
  return [...ofMonitor, ...userFindings(path, missingIn(await host.capabilities(), FOR_ADDRESSES))];
}

function userFindings(path: Path, missing: readonly string[]): Finding[] {
  if (missing.length === 0) return [];
  const problem = `this user is missing ${missing.join(' and ')}, so the network was not probed for conflicts`;
  return [{ path, problem, hint: 'run this as root', isBlocking: false }];
}

/** Checks the settings of the local servers, and that their processes can be killed. */
async function serverFindings(preflight: Preflight, { group, path }: LocalGroup): Promise<readonly Finding[]> {
  const { config, host } = preflight;
  const own = group.servers.flatMap((server, index) =>
    splitAddress(server).host === config.address ? [{ server, at: [...path, 'servers', index] }] : [],
  );
  const found = await Promise.all(
    own.map(async ({ server, at }) => {
      const advice = await host.adviseOn(server, group);
      const ofServer = advice.map((each): Finding => ({ path: at, ...each, isBlocking: false }));
      // An engine that acts only locally kills the server itself.
      return [
        ...ofServer,
        ...(group.isWatched || group.actsFrom === 'own-host' ? [] : await killFindings(preflight, server, at)),
      ];
    }),
  );
  return found.flat();
}

/** A hung server must be killed before its lease expires, or it could resume as a second master. */
async function killFindings({ config, host }: Preflight, server: ServerId, path: Path): Promise<readonly Finding[]> {
  const isBlocking = false;
  const answer = await host.findProcess(server);
  if (answer !== null) {
    const reason = answer.isAnswered
      ? (/^skipped (it runs as.*|its process.*)/.exec(answer.line)?.[1] ?? null)
      : answer.reason;
    if (reason === null) return [];
    const ofUser = 'run systemctl edit quorate-process@ and set User= and Group= under [Service] to match the server';
    // A helper whose user does not exist gives no answer either.
    const hint = answer.isAnswered ? ofUser : `unless the host is overloaded, ${ofUser}`;
    return [{ path, problem: `could not be killed if it hung: ${reason}`, hint, isBlocking }];
  }
  const monitor = await host.runningMonitor(config.lockFile);
  if (monitor === null || missingIn(monitor.capabilities, ['CAP_KILL', 'CAP_SYS_PTRACE']).length === 0) return [];
  const found = await host.serverProcess(server);
  // In a container both often run as the same user, who needs no capability for that.
  if (found !== null && mayKill(monitor, found)) return [];
  const problem = `could not be killed if it hung: the local monitor (process ${monitor.pid}) does not have permission`;
  return [{ path, problem, hint: USE_UNITS, isBlocking }];
}

/** The interfaces of this host, by name. */
export type InterfaceViews = ReadonlyMap<string, InterfaceView>;

/** Inspects each interface once for all groups, and probes their addresses on its link. */
async function inspectInterfaces({ config, host }: Preflight, local: readonly LocalGroup[]): Promise<InterfaceViews> {
  const wanted = local.flatMap(({ group }) => group.virtualAddresses);
  const hosts = local.flatMap(({ group }) => hostsOf({ config, host }, group));
  const names = [...new Set(wanted.map(({ interfaceName }) => interfaceName))];
  const inspections = names.map(async (name) => {
    const own = wanted.filter(({ interfaceName }) => interfaceName === name).map(({ address }) => address);
    return [name, await host.inspectInterface(name, [...new Set([...own, ...hosts])])] as const;
  });
  return new Map(await Promise.all(inspections));
}

function virtualAddressFindings(
  { config, host }: Preflight,
  views: InterfaceViews,
  local: LocalGroup,
): readonly Finding[] {
  const { group, path } = local;
  return group.virtualAddresses.flatMap((wanted, index): readonly Finding[] => {
    const view = views.get(wanted.interfaceName);
    const at = [...path, 'virtual_addresses', index];
    if (view === undefined) return [];
    const obstacle = interfaceFinding({ wanted, view, path: [...at, 'interface'] }, host.interfaceNames());
    if (obstacle !== null) return [obstacle];
    const here: AddressCheck = { wanted, view, path: [...at, 'address'] };
    // keepalived adds addresses without a lifetime, too.
    const permanent = group.addressMode === 'keepalived' ? [] : permanentFinding(here);
    // A routed address may be in any subnet, and the network may respond for it.
    if (group.addressMode === 'hooks') return permanent;
    return [...outsideFinding(here), ...permanent, ...conflictFinding(here, hostsOf({ config, host }, group))];
  });
}

function hostsOf({ config: { peers }, host }: Preflight, { servers, voters }: GroupConfig): readonly string[] {
  return [
    ...new Set([...servers, ...voters, ...peers].flatMap((id) => addressesOf(splitAddress(id).host, host.resolver))),
  ];
}

interface AddressCheck {
  readonly wanted: VirtualAddress;
  readonly view: InterfaceView;
  readonly path: Path;
}

function interfaceFinding({ wanted, view, path }: AddressCheck, names: readonly string[]): Finding | null {
  const isBlocking = true;
  switch (view.state) {
    case 'missing': {
      const hint = names.length === 0 ? 'it has none' : `it has ${names.join(', ')}`;
      return { path, problem: 'no such interface on this host', hint, isBlocking };
    }
    case 'down': {
      const hint = `ip link set ${wanted.interfaceName} up, and make that permanent`;
      return { path, problem: 'is down on this host', hint, isBlocking };
    }
    case 'no carrier':
      return { path, problem: 'has no carrier on this host', hint: 'check its cable or switch', isBlocking };
    case 'up':
      return null;
  }
}

function outsideFinding({ wanted, view, path }: AddressCheck): Finding[] {
  const networks = view.all === null ? null : mismatchedSubnets(wanted, view.own);
  if (networks === null) return [];
  const problem = `is outside the subnets of ${wanted.interfaceName}, which are ${networks}`;
  const hint = 'clients may be unable to reach it: correct it, or route it to the host that holds it';
  return [{ path, problem, hint, isBlocking: false }];
}

/** Quorate always sets a lifetime, so a permanent address was added by another program. */
function permanentFinding({ wanted, view, path }: AddressCheck): Finding[] {
  const permanent = (view.all ?? []).filter(
    ({ address, validSeconds }) => address === wanted.address && validSeconds === null,
  );
  const text = permanent.map(({ address, prefix }: Binding) => `${address}/${prefix}`).join(', ');
  if (text === '') return [];
  const problem = `is statically configured on this host, as ${text}`;
  const hint = 'remove it from the network configuration (netplan, interfaces, keepalived)';
  return [{ path, problem, hint, isBlocking: true }];
}

/** A machine belongs to the group if its MAC address also responds for one of the group's hosts. */
function conflictFinding({ wanted, view, path }: AddressCheck, hosts: readonly string[]): Finding[] {
  if (view.macs === null || view.all?.some(({ address }) => address === wanted.address)) return [];
  const known = new Set(hosts.flatMap((host) => view.macs?.get(host) ?? []));
  const foreign = (view.macs.get(wanted.address) ?? []).filter((mac) => !known.has(mac));
  if (foreign.length === 0) return [];
  const problem = `in use by another machine: ${foreign.join(' and ')} on ${wanted.interfaceName} responds for it`;
  const hint = 'find it by its MAC address and remove the address there, or choose another one';
  return [{ path, problem, hint, isBlocking: true }];
}

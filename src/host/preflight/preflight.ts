// Checks that this host has the programs, privileges, servers and interfaces that its configuration needs.

import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { GroupConfig, MonitorConfig, VirtualAddress } from '../../config/config.js';
import type { Issue } from '../../config/file/problem.js';
import type { Path } from '../../config/file/path.js';
import { missingIn, mayEnd, type HostView, type Capability, type InterfaceView } from './host-view.js';
import { dirname } from 'node:path';
import type { ServerId } from '../../../sentinel/index.js';
import type { Copy } from '../virtual-address/netlink/address-message.js';
import { networksBeside } from '../virtual-address/own/address-problems.js';

/** The groups that have a server on this host. Empty if the configuration is for another host. */
export function groupsHere({ config, host }: Preflight): readonly PlacedGroup[] {
  if (!host.isOwnAddress(config.address)) return [];
  return config.groups
    .map((group, place): PlacedGroup => ({ group, path: ['groups', place] }))
    .filter(({ group }) => hasServer(group, config.address));
}

/** Runs all checks. Findings are in file order. */
export async function findingsOf(preflight: Preflight): Promise<readonly Finding[]> {
  const here = groupsHere(preflight);
  const placed = here.filter(({ group }) => group.virtualAddresses.length > 0);
  // Addresses that hooks move depend on the network's API, not on the interfaces here.
  const views = await inspectInterfaces(
    preflight,
    placed.filter(({ group }) => group.addressMode !== 'hooks'),
  );
  const findings: Finding[] = [];
  for (const each of here) {
    findings.push(...(await serverFindings(preflight, each)), ...failoverProgramFindings(preflight.host, each));
    if (!placed.includes(each)) continue;
    const found = await programFindings(preflight, each);
    const isOurs = each.group.addressMode !== 'hooks';
    findings.push(...found, ...(isOurs ? virtualAddressFindings(preflight, views, each) : []));
  }
  return findings;
}

async function programFindings(preflight: Preflight, placed: PlacedGroup): Promise<readonly Finding[]> {
  switch (placed.group.addressMode) {
    case 'hooks':
      return hooksFindings(preflight.host, placed);
    case 'keepalived':
      return keepalivedFindings(preflight.host, placed);
    case 'quorate':
      return rightsFindings(preflight, placed);
  }
}

function hasServer({ servers }: GroupConfig, address: string): boolean {
  return servers.some((server) => splitAddress(server).host === address);
}

/** A mismatch between this host and the configuration. */
export interface Finding extends Issue {
  /** Whether it prevents this host from holding an address. Otherwise it is a warning. */
  readonly isObstacle: boolean;
  /** Informational: Quorate will make this change itself. */
  readonly isPlanned?: true;
}

export interface Preflight {
  readonly config: MonitorConfig;
  readonly host: HostView;
}

/** A group with a local server, and its path in the configuration file. */
export interface PlacedGroup {
  readonly group: GroupConfig;
  readonly path: Path;
}

const HOOKS = ['claim', 'release', 'verify'] as const;

/** A hook that cannot be run would otherwise go unnoticed until a failover. */
function hooksFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  return HOOKS.flatMap((hook): readonly Finding[] => {
    const program = group.addressHooks?.[hook][0];
    const why = program === undefined ? null : host.whyNotRun(program);
    if (why === null) return [];
    const hint = 'name a program that the user of the monitor may run, by its absolute path';
    return [{ path: [...path, 'address_hooks', hook, 0], problem: why, hint, isObstacle: true }];
  });
}

/** These are only warnings, because the agent's privileges may differ from the current user's. */
function failoverProgramFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  const commands = [
    ...Object.entries(group.engineKeys['command'] ?? {}).map(([name, words]) => ['command', name, words] as const),
    ...Object.entries(group.powerFence ?? {}).map(([name, words]) => ['power_fence', name, words] as const),
  ];
  return commands.flatMap(([key, name, words]): readonly Finding[] => {
    const program: unknown = Array.isArray(words) ? words[0] : undefined;
    const problem = typeof program === 'string' ? host.whyNotRun(program) : null;
    const hint = 'a failover needs it: name a program by its absolute path';
    return problem === null ? [] : [{ path: [...path, key, name, 0], problem, hint, isObstacle: false }];
  });
}

/** Runs the watchdog that removes the addresses if the monitor dies. */
const PERL = '/usr/bin/perl';

/** Debian always includes Perl, but container images may not. */
function perlFindings(host: HostView, { path }: PlacedGroup): readonly Finding[] {
  const why = host.whyNotRun(PERL);
  if (why === null) return [];
  const problem = `needs ${PERL} to be moved, which ${why}`;
  const at = [...path, 'virtual_addresses', 0, 'address'];
  return [{ path: at, problem, hint: 'apt-get install perl-base', isObstacle: true }];
}

function keepalivedFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  const missing: Finding = {
    path: [...path, 'address_mode'],
    problem: 'needs keepalived, which is not installed on this host',
    hint: 'apt-get install keepalived',
    isObstacle: true,
  };
  const directory = dirname(group.keepalived?.trackFile ?? '/');
  const homeless: Finding = {
    path: [...path, 'keepalived', 'track_file'],
    problem: `its directory ${directory} does not exist`,
    hint: 'make it before keepalived starts, with a line in /etc/tmpfiles.d',
    isObstacle: true,
  };
  const ofKeepalived = host.keepalived() === null ? [missing] : [];
  const ofDirectory = host.isDirectory(directory) ? [] : [homeless];
  return [...perlFindings(host, { group, path }), ...ofKeepalived, ...ofDirectory];
}

/** Installs the units that provide the privileged programs. */
const INSTALL_UNITS =
  'cp /opt/quorate/conf/systemd/* /etc/systemd/system/ && systemctl daemon-reload && systemctl restart quorated';

const FOR_ADDRESSES: readonly Capability[] = ['CAP_NET_ADMIN', 'CAP_NET_RAW'];

/** Checks that the monitor may move addresses, and that the current user may probe the network. */
async function rightsFindings({ config, host }: Preflight, placed: PlacedGroup): Promise<readonly Finding[]> {
  const path: Path = [...placed.path, 'virtual_addresses', 0, 'address'];
  const withoutPerl = perlFindings(host, placed);
  if (withoutPerl.length > 0) return withoutPerl;
  const monitor = host.offers('quorate-wire') ? null : await host.monitorBy(config.lockFile);
  const lacking = missingIn(monitor?.capabilities ?? null, FOR_ADDRESSES).join(' and ');
  const problem = `the monitor here (process ${monitor?.pid}) lacks ${lacking}`;
  const ofMonitor = lacking === '' ? [] : [{ path, problem, hint: INSTALL_UNITS, isObstacle: true }];
  return [...ofMonitor, ...ownFindings(path, missingIn(await host.capabilities(), FOR_ADDRESSES))];
}

function ownFindings(path: Path, missing: readonly string[]): Finding[] {
  if (missing.length === 0) return [];
  const problem = `this user lacks ${missing.join(' and ')}, so the network was not asked who has it`;
  return [{ path, problem, hint: 'run this as root', isObstacle: false }];
}

/** Checks the settings of the local servers, and that their processes can be killed. */
async function serverFindings(preflight: Preflight, { group, path }: PlacedGroup): Promise<readonly Finding[]> {
  const { config, host } = preflight;
  const own = group.servers.flatMap((server, place) =>
    splitAddress(server).host === config.address ? [{ server, at: [...path, 'servers', place] }] : [],
  );
  const found = await Promise.all(
    own.map(async ({ server, at }) => {
      const advice = await host.adviseOn(server, group);
      const ofServer = advice.map((each): Finding => ({ path: at, ...each, isObstacle: false }));
      // An engine that acts only locally kills the server itself.
      return [
        ...ofServer,
        ...(group.lease === null || group.actsFrom === 'own-host' ? [] : await endingFindings(preflight, server, at)),
      ];
    }),
  );
  return found.flat();
}

/** A hung server must be killed before its lease expires, or it could resume as a second master. */
async function endingFindings({ config, host }: Preflight, server: ServerId, path: Path): Promise<readonly Finding[]> {
  const isObstacle = false;
  const answer = await host.findProcess(server);
  if (answer !== null) {
    const reason = answer.isAnswered
      ? (/^skipped (it runs as.*|its process.*)/.exec(answer.line)?.[1] ?? null)
      : answer.reason;
    if (reason === null) return [];
    const hint = 'name its user as User= and Group= under [Service] in systemctl edit quorate-process@';
    return [{ path, problem: `could not be killed if it hung: ${reason}`, hint, isObstacle }];
  }
  const monitor = await host.monitorBy(config.lockFile);
  if (monitor === null || missingIn(monitor.capabilities, ['CAP_KILL', 'CAP_SYS_PTRACE']).length === 0) return [];
  const found = await host.serverProcess(server);
  // In a container both often run as the same user, who needs no capability for that.
  if (found !== null && mayEnd(monitor, found)) return [];
  const problem = `could not be killed if it hung: the monitor here (process ${monitor.pid}) has no right to`;
  return [{ path, problem, hint: INSTALL_UNITS, isObstacle }];
}

/** The interfaces of this host, by name. */
export type InterfaceViews = ReadonlyMap<string, InterfaceView>;

/** Inspects each interface once for all groups, and probes their addresses on its link. */
async function inspectInterfaces({ config, host }: Preflight, placed: readonly PlacedGroup[]): Promise<InterfaceViews> {
  const wanted = placed.flatMap(({ group }) => group.virtualAddresses);
  const hosts = placed.flatMap(({ group }) => hostsOf(config, group));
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
  placed: PlacedGroup,
): readonly Finding[] {
  const { group, path } = placed;
  return group.virtualAddresses.flatMap((wanted, place): readonly Finding[] => {
    const view = views.get(wanted.interfaceName);
    const at = [...path, 'virtual_addresses', place];
    if (view === undefined) return [];
    const obstacle = interfaceFinding({ wanted, view, path: [...at, 'interface'] }, host.interfaceNames());
    if (obstacle !== null) return [obstacle];
    const here: Here = { wanted, view, path: [...at, 'address'] };
    // keepalived adds addresses without a lifetime, too.
    const lasting = group.addressMode === 'keepalived' ? [] : lastingFinding(here);
    return [...outsideFinding(here), ...lasting, ...strangerFinding(here, hostsOf(config, group))];
  });
}

function hostsOf({ peers }: MonitorConfig, { servers, voters }: GroupConfig): readonly string[] {
  return [...new Set([...servers, ...voters, ...peers].map((id) => splitAddress(id).host))];
}

interface Here {
  readonly wanted: VirtualAddress;
  readonly view: InterfaceView;
  readonly path: Path;
}

function interfaceFinding({ wanted, view, path }: Here, names: readonly string[]): Finding | null {
  const isObstacle = true;
  switch (view.state) {
    case 'missing': {
      const hint = names.length === 0 ? 'it has none' : `it has ${names.join(', ')}`;
      return { path, problem: 'there is no such interface on this host', hint, isObstacle };
    }
    case 'down': {
      const hint = `ip link set ${wanted.interfaceName} up, and make that permanent`;
      return { path, problem: 'is down on this host', hint, isObstacle };
    }
    case 'no carrier':
      return { path, problem: 'has no carrier on this host', hint: 'check its cable or switch', isObstacle };
    case 'up':
      return null;
  }
}

function outsideFinding({ wanted, view, path }: Here): Finding[] {
  const networks = view.all === null ? null : networksBeside(wanted, view.own);
  if (networks === null) return [];
  const problem = `is outside the networks of ${wanted.interfaceName}, which are ${networks}`;
  const hint = 'machines there may not ask for it by ARP: correct it, or route it to the host that has it';
  return [{ path, problem, hint, isObstacle: false }];
}

/** Quorate always sets a lifetime, so a permanent address was added by another program. */
function lastingFinding({ wanted, view, path }: Here): Finding[] {
  const lasting = (view.all ?? []).filter(
    ({ address, validSeconds }) => address === wanted.address && validSeconds === null,
  );
  const text = lasting.map(({ address, prefix }: Copy) => `${address}/${prefix}`).join(', ');
  if (text === '') return [];
  const problem = `is permanently on this host, as ${text}`;
  const hint = "remove it from the system's own configuration (netplan, interfaces, keepalived)";
  return [{ path, problem, hint, isObstacle: true }];
}

/** A machine belongs to the group if its MAC address also responds for one of the group's hosts. */
function strangerFinding({ wanted, view, path }: Here, hosts: readonly string[]): Finding[] {
  if (view.macs === null || view.all?.some(({ address }) => address === wanted.address)) return [];
  const known = new Set(hosts.flatMap((host) => view.macs?.get(host) ?? []));
  const strangers = (view.macs.get(wanted.address) ?? []).filter((mac) => !known.has(mac));
  if (strangers.length === 0) return [];
  const problem = `another machine has it: ${strangers.join(' and ')} on ${wanted.interfaceName} answers for it`;
  const hint = 'find it by its MAC address and remove the address there, or choose another one';
  return [{ path, problem, hint, isObstacle: true }];
}

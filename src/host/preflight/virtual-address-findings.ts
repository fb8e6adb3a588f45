import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Copy } from '../virtual-address/netlink/address-message.js';
import { networksBeside } from '../virtual-address/own/address-problems.js';
import type { VirtualAddress } from '../../config/virtual-address.js';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import type { Path } from '../../config/file/path.js';
import type { Finding } from './finding.js';
import type { InterfaceView } from './host-view.js';
import type { PlacedGroup, Preflight } from './placed-group.js';

/** The interfaces of this host, by name. */
export type InterfaceViews = ReadonlyMap<string, InterfaceView>;

/** Inspects each interface once for all groups, and probes their addresses on its link. */
export async function inspectInterfaces(
  { config, host }: Preflight,
  placed: readonly PlacedGroup[],
): Promise<InterfaceViews> {
  const wanted = placed.flatMap(({ group }) => group.virtualAddresses);
  const hosts = placed.flatMap(({ group }) => hostsOf(config, group));
  const names = [...new Set(wanted.map(({ interfaceName }) => interfaceName))];
  const inspections = names.map(async (name) => {
    const own = wanted.filter(({ interfaceName }) => interfaceName === name).map(({ address }) => address);
    return [name, await host.inspectInterface(name, [...new Set([...own, ...hosts])])] as const;
  });
  return new Map(await Promise.all(inspections));
}

/** Problems of one group's addresses on the interfaces and their links. */
export function virtualAddressFindings(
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

/** Quorate gives every copy a lifetime: a copy without one comes from another program. */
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

/** A machine belongs to the group if its MAC address also answers for one of the group's hosts. */
function strangerFinding({ wanted, view, path }: Here, hosts: readonly string[]): Finding[] {
  if (view.macs === null || view.all?.some(({ address }) => address === wanted.address)) return [];
  const known = new Set(hosts.flatMap((host) => view.macs?.get(host) ?? []));
  const strangers = (view.macs.get(wanted.address) ?? []).filter((mac) => !known.has(mac));
  if (strangers.length === 0) return [];
  const problem = `another machine has it: ${strangers.join(' and ')} on ${wanted.interfaceName} answers for it`;
  const hint = 'find it by its MAC address and remove the address there, or choose another one';
  return [{ path, problem, hint, isObstacle: true }];
}

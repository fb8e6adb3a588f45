// Generates the keepalived configuration for the groups that use it.

import { PlanError, renderFiles, type AddressPlan, type FilePlan } from 'keepalived-conf';
import { serverId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import {
  virtualAddressText,
  type GroupConfig,
  type MonitorConfig,
  type KeepalivedFileConfig,
  type KeepalivedConfig,
} from '../../../config/config.js';
import { AppError } from '../../../platform/errors.js';

/** The complete keepalived.conf of one host. */
export interface KeepalivedFile {
  /** The host's IP address. */
  readonly host: string;
  readonly text: string;
}

/**
 * Generates a file for each host with a server. The result depends only on the configuration, so it is identical on
 * every host. Throws E_CONFIG if the configuration cannot be expressed.
 */
export function keepalivedFiles(config: Pick<MonitorConfig, 'keepalived' | 'groups'>): readonly KeepalivedFile[] {
  const moved = movedGroups(config);
  if (config.keepalived === null || moved.length === 0) return [];
  const hosts = new Map(moved.flatMap(hostsOf).map((address) => [nameOf(address), address]));
  try {
    const files = renderFiles({ ...filePlan(config.keepalived), groups: moved.map(addressPlan) });
    return files.map(({ host, text }) => ({ host: hosts.get(host) ?? host, text }));
  } catch (cause) {
    if (!(cause instanceof PlanError)) throw cause;
    throw new AppError('E_CONFIG', `cannot generate keepalived.conf: ${cause.message}`, { cause });
  }
}

/**
 * Replaces the servers of each group that `members` has. Their order does not depend on that of the members, which a
 * switchover changes. This host's server stays, because it may be about to join.
 */
export function withPresentServers(
  config: MonitorConfig,
  members: ReadonlyMap<string, readonly string[]>,
): MonitorConfig {
  const groups = config.groups.map((group) => {
    const present = members.get(group.name)?.map(serverId) ?? group.servers;
    const kept = group.servers.filter((each) => present.includes(each) || splitAddress(each).host === config.address);
    return { ...group, servers: [...new Set([...kept, ...present.toSorted()])] };
  });
  return { ...config, groups };
}

function filePlan({ mail, notify }: KeepalivedFileConfig): Omit<FilePlan, 'groups'> {
  return {
    ...(mail === null ? {} : { mail }),
    ...(notify === null ? {} : { notifyCommand: notify.command, notifyUser: notify.user }),
  };
}

function addressPlan(group: MovedGroup): AddressPlan {
  const { keepalived, name, virtualAddresses } = group;
  const interfaceName = virtualAddresses[0]?.interfaceName ?? '';
  return {
    group: name,
    hosts: hostsOf(group).map((address) => ({ name: nameOf(address), address, interface: interfaceName })),
    virtualRouterId: keepalived.virtualRouterId,
    addresses: virtualAddresses.map(virtualAddressText),
    trackFile: keepalived.trackFile,
    advertMs: keepalived.advertMs,
    ...(keepalived.password === null ? {} : { password: keepalived.password }),
  };
}

/** Distinct hosts, in order of preference. */
function hostsOf({ servers }: GroupConfig): readonly string[] {
  return [...new Set(servers.map((server) => splitAddress(server).host))];
}

/** Hosts are named by address, which all of them know. keepalived does not allow colons in names. */
function nameOf(address: string): string {
  return address.replaceAll(':', '-');
}

/** A group whose addresses keepalived moves. */
export type MovedGroup = GroupConfig & { readonly keepalived: KeepalivedConfig };

export function movedGroups({ groups }: Pick<MonitorConfig, 'groups'>): readonly MovedGroup[] {
  return groups.filter(isMoved);
}

function isMoved(group: GroupConfig): group is MovedGroup {
  return group.addressMode === 'keepalived' && group.keepalived !== null && group.virtualAddresses.length > 0;
}

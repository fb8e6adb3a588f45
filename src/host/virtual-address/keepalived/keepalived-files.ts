// Generates the keepalived configuration for the groups that use it.

import { PlanError, renderFiles, type AddressPlan, type FilePlan } from 'keepalived-conf';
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
  /** Its address. */
  readonly host: string;
  readonly text: string;
}

/**
 * The files of all hosts with servers of these groups, made from the configuration alone: every host makes the same
 * ones. Throws AppError E_CONFIG where no file can be made of it.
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
    throw new AppError('E_CONFIG', `no keepalived.conf can be made of the configuration: ${cause.message}`, { cause });
  }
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

/** Each host once, the preferred one first. */
function hostsOf({ servers }: GroupConfig): readonly string[] {
  return [...new Set(servers.map((server) => splitAddress(server).host))];
}

/** The address serves as name, because all hosts know it. keepalived accepts no colons in names. */
function nameOf(address: string): string {
  return address.replaceAll(':', '-');
}

/** A group whose addresses keepalived moves. */
export type MovedGroup = GroupConfig & { readonly keepalived: KeepalivedConfig };

/** The groups of a configuration whose addresses keepalived moves. */
export function movedGroups({ groups }: Pick<MonitorConfig, 'groups'>): readonly MovedGroup[] {
  return groups.filter(isMoved);
}

function isMoved(group: GroupConfig): group is MovedGroup {
  return group.addressMode === 'keepalived' && group.keepalived !== null && group.virtualAddresses.length > 0;
}

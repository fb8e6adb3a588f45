// The allowlist that confines the privileged helpers. Root writes it before each start and reload
// (conf/systemd/quorated.service), so a faulty or compromised monitor cannot affect anything else.

import { serverId } from '../../sentinel/index.js';
import { engineOf } from '../engines/registry.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { assignsAddresses, type MonitorConfig } from './config.js';
import { isOwnAddress, ownInterfaces, type Interfaces } from '../platform/endpoint/own-address.js';
import { listenerOf } from '../platform/endpoint/resolver.js';
import { readIfExists } from '../platform/files/optional-file.js';
import { allowlistFile } from '../platform/processes/launcher.js';

/** One item per line: the local servers, their virtual addresses, and the watchdog device. */
export function allowlistOf(config: MonitorConfig, interfaces: Interfaces | null): string {
  const { address, groups } = config;
  const isHere = (host: string): boolean => host === address || isOwnAddress(host, interfaces);
  const lines = groups.flatMap((group) => {
    const { engine, servers, isWatched, virtualAddresses, readerAddresses = [], watchdogDevice } = group;
    const local = isWatched ? [] : servers.filter((server) => isHere(splitAddress(server).host));
    const moved = local.length > 0 && assignsAddresses(group) ? [...virtualAddresses, ...readerAddresses] : [];
    const fenced = 'guardsOnlyAddress' in engineOf(engine) ? [] : local;
    return [
      ...fenced.map((server) => `server ${listenerOf(server, config)}`),
      ...(local.length > 0 && watchdogDevice !== undefined ? [`device ${watchdogDevice}`] : []),
      ...moved.map(({ interfaceName, address: ip, prefix }) => `address ${interfaceName} ${ip}/${prefix}`),
    ];
  });
  return lines.map((line) => `${line}\n`).join('');
}

/** The lines for the rights of verified permits. Servers of other hosts are omitted. */
export function allowlistLinesOf(rights: readonly string[], config: MonitorConfig): readonly string[] {
  return rights.flatMap((right) => {
    const [kind, server = ''] = right.split(' ');
    if (kind !== 'server') return kind === 'address' ? right : [];
    return splitAddress(server).host === config.address ? `server ${listenerOf(serverId(server), config)}` : [];
  });
}

/** The lines that these groups need and root has not written. Empty if the monitor does not use the confined programs. */
export function unallowedIn(config: MonitorConfig): readonly string[] {
  const file = allowlistFile();
  if (file === null) return [];
  const allowed = new Set(readIfExists(file).split('\n'));
  return allowlistOf(config, ownInterfaces())
    .split('\n')
    .filter((line) => line !== '' && !allowed.has(line));
}

// The allowlist that confines the privileged helpers. Root writes it before the monitor starts
// (conf/systemd/quorated.service), so a faulty or compromised monitor cannot affect anything else.

import { splitAddress } from '../platform/endpoint/host-port.js';
import type { MonitorConfig } from './config.js';
import { isOwnAddress, type Interfaces } from '../platform/endpoint/own-address.js';

/** One item per line: the local servers, their virtual addresses, and the watchdog device. */
export function allowlistOf({ address, groups }: MonitorConfig, interfaces: Interfaces | null): string {
  const isHere = (host: string): boolean => host === address || isOwnAddress(host, interfaces);
  const lines = groups.flatMap(({ servers, isWatched, addressMode, virtualAddresses, watchdogDevice }) => {
    const local = isWatched ? [] : servers.filter((server) => isHere(splitAddress(server).host));
    const moved = local.length > 0 && addressMode === 'quorate' ? virtualAddresses : [];
    return [
      ...local.map((server) => `server ${server}`),
      ...(local.length > 0 && watchdogDevice !== undefined ? [`device ${watchdogDevice}`] : []),
      ...moved.map(({ interfaceName, address: ip, prefix }) => `address ${interfaceName} ${ip}/${prefix}`),
    ];
  });
  return lines.map((line) => `${line}\n`).join('');
}

import { splitAddress } from '../platform/endpoint/host-port.js';
import type { MonitorConfig } from './config.js';
import { isOwnAddress, type Interfaces } from '../platform/endpoint/own-address.js';

/**
 * What privileged programs may change on this host, one item per line: the configured servers on this host, the
 * virtual addresses that may come here, and the watchdog device. Root writes the list before the monitor starts (conf/systemd/quorated.service),
 * so a faulty or hijacked monitor can harm nothing else.
 */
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

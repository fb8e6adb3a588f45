// The state of a network interface of this host.

import { readdirSync, readFileSync } from 'node:fs';
import { macBytes, macText } from './ip-bytes.js';

export interface LinkState {
  readonly index: number;
  readonly mac: Buffer;
  readonly isUp: boolean;
  readonly hasCarrier: boolean;
}

const UP = 1;

/** Null if there is no such interface. */
export function readLinkState(interfaceName: string): LinkState | null {
  const read = (file: string): string => readFileSync(`/sys/class/net/${interfaceName}/${file}`, 'latin1').trim();
  try {
    const mac = macBytes(read('address'));
    if (mac === null) return null;
    const isUp = (Number(read('flags')) & UP) !== 0;
    // The carrier of an interface that is down cannot be read.
    return { index: Number(read('ifindex')), mac, isUp, hasCarrier: isUp && read('carrier') === '1' };
  } catch {
    return null;
  }
}

/** Whether any interface of this host has the MAC address. False if they cannot be listed. */
export function isLocalMac(mac: string): boolean {
  try {
    const states = readdirSync('/sys/class/net').map(readLinkState);
    return states.some((state) => state !== null && macText(state.mac) === mac);
  } catch {
    return false;
  }
}

/** Why the interface cannot carry a virtual address; null if it can. */
export function interfaceProblemOf(
  { interfaceName }: { readonly interfaceName: string },
  state: LinkState | null,
): string | null {
  if (state === null) return `there is no interface ${interfaceName} on this host: correct virtual_addresses`;
  if (!state.isUp) return `the interface ${interfaceName} is down: ip link set ${interfaceName} up`;
  return state.hasCarrier ? null : `the interface ${interfaceName} has no carrier: check its cable or switch`;
}

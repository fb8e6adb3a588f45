// Diagnoses why a virtual address would not work on this host. Each function returns null if it finds no problem.

import type { KernelAddress } from '../netlink/address-message.js';
import { isInSubnet } from '../../../platform/endpoint/ip-bytes.js';
import { interfaceProblemOf } from '../../../platform/endpoint/link-state.js';
import type { AssignmentOptions } from './assignment-options.js';
import type { NetworkLink } from './network-interface.js';
import type { VirtualAddress } from '../../../config/config.js';

/** Checks that probes and announcements can be sent. */
export function linkProblemOf(link: NetworkLink): string | null {
  const problem = link.problem();
  const isForbidden = problem?.includes('not permitted') === true;
  return isForbidden
    ? 'this process is missing the capability CAP_NET_RAW (CAP_NET_ADMIN is needed, too): see docs/guides/virtual-address.md'
    : problem;
}

/** Runs all checks, and returns the first problem. `all` lists the host's addresses. */
export function problemOf({ wanted, link, isRouted }: AssignmentOptions, all: readonly KernelAddress[]): string | null {
  const state = link.readState();
  const obstacle = interfaceProblemOf(wanted, state) ?? linkProblemOf(link);
  if (obstacle !== null || isRouted === true) return obstacle;
  const own = all.filter((each) => each.interfaceIndex === state?.index);
  const networks = mismatchedSubnets(wanted, own);
  if (networks === null) return null;
  return `it is outside the subnets of ${wanted.interfaceName} (${networks}), so clients may be unable to reach it: correct the address, or route it to these hosts`;
}

/** Lists the interface's subnets if none of them contains the address. */
export function mismatchedSubnets(wanted: VirtualAddress, own: readonly KernelAddress[]): string | null {
  const isIpv6 = wanted.address.includes(':');
  const others = own.filter(({ address }) => address !== wanted.address && address.includes(':') === isIpv6);
  if (others.some((each) => isInSubnet(wanted.address, each))) return null;
  return others.map(({ address, prefix }) => `${address}/${prefix}`).join(', ') || 'none';
}

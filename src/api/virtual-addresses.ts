// The state of a group's virtual addresses on one host.

import * as z from 'zod/mini';
import type { GroupSnapshot } from '../../sentinel/index.js';
import type { VirtualAddressReport } from '../host/virtual-address/mover.js';
import { boolean, documentSchema, numberOrNull, string, stringOrNull, type Infer } from './schema.js';

export const virtualAddressesDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** The monitor whose host should hold the addresses; null until there is a group state. */
  local_monitor: stringOrNull,
  /** The state of each address on this host, in configuration order. */
  addresses: z.array(virtualAddressDocumentSchema),
}));
export type VirtualAddressesDocument = Infer<typeof virtualAddressesDocumentSchema>;

const virtualAddressDocumentSchema = documentSchema(() => ({
  /** In CIDR notation. */
  address: string,
  /** The network interface. */
  interface: string,
  /** Whether the address is assigned to this host, according to its kernel or the `verify` hook. */
  is_assigned: boolean,
  /** How long this monitor has held the address; null if it does not hold it. */
  held_seconds: numberOrNull,
  /** The time until the kernel removes the address unless it is renewed; null if the address is absent or permanent. */
  lifetime_seconds: numberOrNull,
  /** The MAC address that responds for the address, as seen from this host; null if unknown. */
  mac_address: stringOrNull,
  /** What is wrong with the address on this host, if anything. */
  problem: stringOrNull,
}));
export type VirtualAddressDocument = Infer<typeof virtualAddressDocumentSchema>;

export function virtualAddressesDocument(
  { group, self, lease }: GroupSnapshot,
  reports: readonly VirtualAddressReport[],
): VirtualAddressesDocument {
  const addresses = reports.map(
    (report): VirtualAddressDocument => ({
      address: report.address,
      interface: report.interfaceName,
      is_assigned: report.isHere,
      held_seconds: report.heldForMs === null ? null : Math.floor(report.heldForMs / 1000),
      lifetime_seconds: report.kernelSeconds,
      mac_address: report.seenAt,
      problem: report.problem,
    }),
  );
  return { group, monitor: self, local_monitor: lease.localMonitor, addresses };
}

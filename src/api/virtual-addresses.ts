// The state of a group's virtual addresses on one host.

import * as z from 'zod/mini';
import type { GroupSnapshot } from '../../sentinel/index.js';
import type { VirtualAddressReport } from '../host/virtual-address/mover.js';
import { boolean, documentSchema, numberOrNull, string, stringOrNull, type Infer } from './schema.js';

export const virtualAddressesDocumentSchema = documentSchema(() => ({
  group: string,
  monitor: string,
  /** The monitor whose host should hold the addresses; null until there is a group state. */
  local_monitor: stringOrNull,
  /** In configuration order. */
  addresses: z.array(virtualAddressDocumentSchema),
}));
export type VirtualAddressesDocument = Infer<typeof virtualAddressesDocumentSchema>;

const virtualAddressDocumentSchema = documentSchema(() => ({
  address: string,
  interface: string,
  is_assigned: boolean,
  held_seconds: numberOrNull,
  lifetime_seconds: numberOrNull,
  mac_address: stringOrNull,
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

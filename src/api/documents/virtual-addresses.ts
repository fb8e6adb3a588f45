import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { VirtualAddressReport } from '../../host/virtual-address/mover.js';

/** The virtual addresses of a group as they stand on the host of the answering monitor. */
export interface VirtualAddressesDocument {
  readonly group: string;
  readonly monitor: string;
  /** The monitor whose host should have the addresses; null before the first table. */
  readonly local_monitor: string | null;
  /** In the order of the configuration. */
  readonly addresses: readonly VirtualAddressDocument[];
}

/** One virtual address. */
export interface VirtualAddressDocument {
  readonly address: string;
  readonly interface: string;
  readonly is_here: boolean;
  readonly held_seconds: number | null;
  readonly kernel_seconds: number | null;
  readonly seen_at: string | null;
  readonly problem: string | null;
}

/** Makes the public document; pure. */
export function virtualAddressesDocument(
  { group, self, lease }: GroupSnapshot,
  reports: readonly VirtualAddressReport[],
): VirtualAddressesDocument {
  const addresses = reports.map(
    (report): VirtualAddressDocument => ({
      address: report.address,
      interface: report.interfaceName,
      is_here: report.isHere,
      held_seconds: report.heldForMs === null ? null : Math.floor(report.heldForMs / 1000),
      kernel_seconds: report.kernelSeconds,
      seen_at: report.seenAt,
      problem: report.problem,
    }),
  );
  return { group, monitor: self, local_monitor: lease.localMonitor, addresses };
}

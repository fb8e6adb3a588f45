import type { GroupSnapshot } from '../../../sentinel/index.js';

/**
 * The host that may let the master take writes, and the monitors that promise not to replace it. Times are as last
 * heard.
 */
export interface LeaseDocument {
  /** False when the master has no local monitor, or when leases are off. */
  readonly is_on: boolean;
  readonly local_monitor: string | null;
  /** For how much longer the local monitor may let the master take writes; null while it holds no lease. */
  readonly held_ms: number | null;
  /** How many promises the lease needs, including the local monitor's own. */
  readonly needed: number;
  readonly promises: readonly { readonly monitor: string; readonly local_monitor: string; readonly left_ms: number }[];
}

/** Makes the public document of a group's lease; pure. */
export function leaseDocument({ lease, majority }: GroupSnapshot): LeaseDocument {
  return {
    is_on: lease.isOn,
    local_monitor: lease.localMonitor,
    held_ms: lease.heldMs,
    needed: majority,
    promises: lease.promises.map(({ monitor, localMonitor, leftMs }) => ({
      monitor,
      local_monitor: localMonitor,
      left_ms: leftMs,
    })),
  };
}

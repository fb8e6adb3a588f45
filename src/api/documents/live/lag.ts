import type { GroupSnapshot } from '../../../../sentinel/index.js';
import { shownAddresses } from '../../../platform/endpoint/host-port.js';

/** How far the replicas were behind their master in the last hour. */
export interface LagDocument {
  /** Time between two samples. */
  readonly every_seconds: number;
  readonly servers: readonly {
    readonly server: string;
    /** Oldest first; the last one is from now. Null where unknown, and on a master. */
    readonly lag_bytes: readonly (number | null)[];
  }[];
}

/** Makes the public document; pure. */
export function lagDocument(
  { order }: GroupSnapshot,
  lags: ReadonlyMap<string, readonly (number | null)[]>,
  everyMs: number,
): LagDocument {
  const shown = shownAddresses(order);
  const servers = order.map((server) => ({ server: shown(server), lag_bytes: lags.get(server) ?? [] }));
  return { every_seconds: everyMs / 1000, servers };
}

// The documents that are streamed to the live page.

import * as z from 'zod/mini';
import type { GroupSnapshot } from '../../sentinel/index.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';
import type { EventDocument } from './event.js';
import type { GroupDocument } from './group.js';
import type { TimelineEntry } from './history.js';
import { documentSchema, number, numberOrNull, string, type Infer } from './schema.js';
import type { StatusDocument } from './status.js';
import type { VirtualAddressesDocument } from './virtual-addresses.js';

/** The status without the overviews of the groups, which are sent separately when they change. */
export interface LiveStatus extends Omit<StatusDocument, 'groups'> {
  /** The names of the groups, in configuration order. */
  readonly groups: readonly string[];
}

/** The live page's detail view. Each field is sent when it changes. */
export interface GroupDetails {
  readonly group: GroupDocument;
  /** The steps of the current or most recent master change, oldest first. */
  readonly change: readonly EventDocument[];
  /** Recent entries, oldest first. */
  readonly history: readonly TimelineEntry[];
  readonly lag: LagDocument;
  readonly addresses: VirtualAddressesDocument;
}

/** Replication lag over the last hour. */
export const lagDocumentSchema = documentSchema(() => ({
  /** The sampling interval. */
  interval_seconds: number,
  /** One series for each server. */
  servers: z.array(
    z.object({
      /** The server. */
      server: string,
      /** The samples, oldest first, ending with the current value. Null if unknown, and for a master. */
      lag_bytes: z.array(numberOrNull),
    }),
  ),
}));
export type LagDocument = Infer<typeof lagDocumentSchema>;

export function lagDocument(
  { order }: GroupSnapshot,
  lags: ReadonlyMap<string, readonly (number | null)[]>,
  everyMs: number,
): LagDocument {
  const shown = shownAddresses(order);
  const servers = order.map((server) => ({ server: shown(server), lag_bytes: lags.get(server) ?? [] }));
  return { interval_seconds: everyMs / 1000, servers };
}

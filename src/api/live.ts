// The documents that are streamed to the live page.

import * as z from 'zod/mini';
import type { GroupSnapshot } from '../../sentinel/index.js';
import { shownAddresses } from '../platform/endpoint/host-port.js';
import type { EventDocument } from './event.js';
import type { GroupDocument, MonitorDocument } from './group.js';
import type { TimelineEntry } from './history.js';
import { documentSchema, number, numberOrNull, string, type Infer } from './schema.js';
import type { ServerDocument } from './server.js';
import type { VirtualAddressesDocument } from './virtual-addresses.js';

/**
 * A group in the live page's overview. It omits ages and offsets, so it needs resending only when something happens.
 */
export interface GroupOverview
  extends Pick<
    GroupDocument,
    'group' | 'engine' | 'state' | 'phase' | 'master' | 'target' | 'last_changed_at' | 'notes' | 'summary'
  > {
  readonly servers: readonly Pick<ServerDocument, 'server' | 'role' | 'role_label' | 'status' | 'is_ok'>[];
  readonly monitors: readonly Pick<MonitorDocument, 'monitor' | 'is_live'>[];
}

export function groupOverview(document: GroupDocument): GroupOverview {
  const { group, engine, state, phase, master, target, last_changed_at, notes, servers, monitors } = document;
  return {
    group,
    engine,
    state,
    phase,
    master,
    target,
    last_changed_at,
    notes,
    ...(document.summary === undefined ? {} : { summary: document.summary }),
    servers: servers.map(({ server, role, role_label, status, is_ok }) => ({
      server,
      role,
      ...(role_label === undefined ? {} : { role_label }),
      status,
      is_ok,
    })),
    monitors: monitors.map(({ monitor, is_live }) => ({ monitor, is_live })),
  };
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

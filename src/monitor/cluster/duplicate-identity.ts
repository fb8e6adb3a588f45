// Reports processes that share a monitor ID. They vote independently as one voter, so an epoch could have two leaders.

import type { GroupSnapshot, MonitorId, Note } from '../../../sentinel/index.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';

export interface DuplicateIdentities {
  /** `names` describes the processes that claim this ID. */
  found(monitor: MonitorId, names: readonly string[]): void;
  /** The snapshot, with a note for each such monitor of the group. */
  addTo(snapshot: GroupSnapshot): GroupSnapshot;
}

/** Duplicates keep replacing each other's link. After this long without that, one of them has stopped. */
const NOTE_MS = 30_000;

export function createDuplicateIdentities({
  log,
  timers,
}: {
  log: Pick<Log, 'warn'>;
  timers: Timers;
}): DuplicateIdentities {
  const notes = new Map<MonitorId, { readonly note: Note; readonly untilMs: number }>();
  const isActive = (monitor: MonitorId): boolean => (notes.get(monitor)?.untilMs ?? 0) > timers.nowMs();
  return {
    found: (monitor, names) => {
      if (!isActive(monitor)) log.warn({ peer: monitor, names }, 'duplicate monitor identity');
      notes.set(monitor, { note: { kind: 'duplicateIdentity', monitor, names }, untilMs: timers.nowMs() + NOTE_MS });
    },
    addTo: (snapshot) => {
      if (notes.size === 0) return snapshot;
      const own = snapshot.monitors.filter(({ monitor }) => isActive(monitor));
      return {
        ...snapshot,
        notes: [...snapshot.notes, ...own.flatMap(({ monitor }) => notes.get(monitor)?.note ?? [])],
      };
    },
  };
}

import type { GroupSnapshot, MonitorId, Note } from '../../sentinel/index.js';
import type { Log } from '../platform/log.js';
import type { Timers } from '../platform/timers.js';

/**
 * Notes about monitors that run twice under one identity. Their votes count as one: an epoch could have two leaders.
 */
export interface DuplicateIdentities {
  /** Processes of these names both speak as the monitor. */
  found(monitor: MonitorId, names: readonly string[]): void;
  /** The snapshot, with a note for each such monitor of the group. */
  addTo(snapshot: GroupSnapshot): GroupSnapshot;
}

/** Two such monitors replace each other all the time. When that has stopped for this long, one of them was stopped. */
const NOTE_MS = 30_000;

/** Knows of none at first. */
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
      if (!isActive(monitor)) log.warn({ peer: monitor, names }, 'two processes run under one identity');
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

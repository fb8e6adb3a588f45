// Caches snapshots, so that their cost does not grow with the rate of client requests.

import type { GroupSnapshot } from '../../sentinel/index.js';
import type { Supervisor } from '../api/supervisor.js';
import type { Timers } from '../platform/timers.js';

/** Grows with the number of groups, so that reading all of them stays cheap. */
const TTL_MS = { min: 10, perGroup: 1 };

/** An event invalidates its group's snapshot. `close` unsubscribes from events. */
export function cacheSnapshots(supervisor: Supervisor, timers: Timers): { supervisor: Supervisor; close: () => void } {
  const cache = new Map<string, { readonly snapshot: GroupSnapshot | undefined; readonly atMs: number }>();
  const ttlMs = Math.max(TTL_MS.min, TTL_MS.perGroup * supervisor.groupNames().length);
  const close = supervisor.listen((group) => cache.delete(group));
  const snapshot = (group: string, maxAgeMs = 0): GroupSnapshot | undefined => {
    const nowMs = timers.nowMs();
    const last = cache.get(group);
    if (last !== undefined && nowMs - last.atMs < Math.max(ttlMs, maxAgeMs)) return last.snapshot;
    const made = supervisor.snapshot(group);
    if (made !== undefined) cache.set(group, { snapshot: made, atMs: nowMs });
    return made;
  };
  return { supervisor: { ...supervisor, snapshot }, close };
}

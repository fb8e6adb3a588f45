// Caches snapshots, so that their cost does not grow with the rate of client requests.

import type { GroupSnapshot } from '../../../sentinel/index.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Timers } from '../../platform/timers.js';

const TTL_MS = 10;
/** The cache is emptied at this size, so that a scan of thousands of groups leaves nothing behind. */
const MAX_ENTRIES = 256;

/** An event invalidates its group's snapshot. `close` unsubscribes from events. */
export function cacheSnapshots(supervisor: Supervisor, timers: Timers): { supervisor: Supervisor; close: () => void } {
  const cache = new Map<string, { readonly snapshot: GroupSnapshot | undefined; readonly atMs: number }>();
  const close = supervisor.listen((group) => cache.delete(group));
  const snapshot = (group: string, maxAgeMs = 0): GroupSnapshot | undefined => {
    const nowMs = timers.nowMs();
    const last = cache.get(group);
    if (last !== undefined && nowMs - last.atMs < Math.max(TTL_MS, maxAgeMs)) return last.snapshot;
    const made = supervisor.snapshot(group);
    if (last === undefined && cache.size >= MAX_ENTRIES) cache.clear();
    if (made !== undefined) cache.set(group, { snapshot: made, atMs: nowMs });
    return made;
  };
  return { supervisor: { ...supervisor, snapshot }, close };
}

import type { GroupSnapshot } from '../../sentinel/index.js';
import type { Supervisor } from '../api/supervisor.js';
import type { Timers } from '../platform/timers.js';

/** How long a snapshot is valid, in ms. It grows with the number of groups, so that reading all of them costs little. */
const LIFE = { least: 10, ofEachGroup: 1 };

/**
 * A supervisor for clients, with cached snapshots: one is made again only after a change or after some ms, however often
 * it is read. `close` stops listening to changes.
 */
export function cacheSnapshots(supervisor: Supervisor, timers: Timers): { supervisor: Supervisor; close: () => void } {
  const kept = new Map<string, { readonly snapshot: GroupSnapshot | undefined; readonly atMs: number }>();
  const lifeMs = Math.max(LIFE.least, LIFE.ofEachGroup * supervisor.groupNames().length);
  const close = supervisor.listen((group) => kept.delete(group));
  const snapshot = (group: string, maxAgeMs = 0): GroupSnapshot | undefined => {
    const nowMs = timers.nowMs();
    const last = kept.get(group);
    if (last !== undefined && nowMs - last.atMs < Math.max(lifeMs, maxAgeMs)) return last.snapshot;
    const made = supervisor.snapshot(group);
    if (made !== undefined) kept.set(group, { snapshot: made, atMs: nowMs });
    return made;
  };
  return { supervisor: { ...supervisor, snapshot }, close };
}

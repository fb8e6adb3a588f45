import type { GroupPicture } from '../../sentinel/index.js';
import type { Supervisor } from '../api/supervisor.js';
import type { Timers } from '../platform/timers.js';

/** How long a picture is valid, in ms. It grows with the number of groups, so that reading all of them costs little. */
const LIFE = { least: 10, ofEachGroup: 1 };

/**
 * A supervisor for clients, with cached pictures: one is made again only after a change or after some ms, however often
 * it is read. `close` stops listening to changes.
 */
export function keepPictures(supervisor: Supervisor, timers: Timers): { supervisor: Supervisor; close: () => void } {
  const kept = new Map<string, { readonly picture: GroupPicture | undefined; readonly atMs: number }>();
  const lifeMs = Math.max(LIFE.least, LIFE.ofEachGroup * supervisor.groupNames().length);
  const close = supervisor.listen((group) => kept.delete(group));
  const picture = (group: string, mostAgeMs = 0): GroupPicture | undefined => {
    const nowMs = timers.nowMs();
    const last = kept.get(group);
    if (last !== undefined && nowMs - last.atMs < Math.max(lifeMs, mostAgeMs)) return last.picture;
    const made = supervisor.picture(group);
    if (made !== undefined) kept.set(group, { picture: made, atMs: nowMs });
    return made;
  };
  return { supervisor: { ...supervisor, picture }, close };
}

// Computes a response that covers all groups. With many groups the work is done in slices, and is shared by the clients
// that wait for it. It starts after their requests, so unlike a cached response it is never older than they are.

import { mapInSlices, pause, type Timers } from '../../platform/timers.js';

export interface GroupScanOptions<Part, Whole> {
  readonly groupNames: () => readonly string[];
  readonly timers: Timers;
  /** In a scan of many groups, the group may have been removed by now. */
  readonly each: (group: string, index: number) => readonly Part[];
  readonly finish: (parts: readonly Part[]) => Whole;
}

/** Up to this number a scan is synchronous, so that the scheduler charges it to the client. */
export const FEW_GROUPS = 32;
/** After a scan, the next one waits this many times its duration, which bounds the cost however often clients ask. */
const REST = { factor: 3, maxMs: 1000 };

export function createGroupScan<Part, Whole>(options: GroupScanOptions<Part, Whole>): () => Whole | Promise<Whole> {
  const { groupNames, timers, each, finish } = options;
  let latest: Promise<unknown> = Promise.resolve();
  let waiting: Promise<Whole> | null = null;
  let restUntilMs = 0;
  const scan = async (): Promise<Whole> => {
    if (timers.nowMs() < restUntilMs) await pause(timers, restUntilMs - timers.nowMs());
    waiting = null;
    const startMs = timers.nowMs();
    const parts = await mapInSlices(timers, groupNames().entries(), ([index, group]) => each(group, index));
    const whole = finish(parts.flat());
    restUntilMs = timers.nowMs() + Math.min(REST.maxMs, REST.factor * (timers.nowMs() - startMs));
    return whole;
  };
  return () => {
    if (groupNames().length <= FEW_GROUPS) return finish(groupNames().flatMap(each));
    if (waiting === null) latest = waiting = latest.then(scan, scan);
    return waiting;
  };
}

/** Continues with the result of a scan, synchronously if it is there already. */
export function afterScan<T, U>(result: T | Promise<T>, use: (whole: T) => U): U | Promise<U> {
  return result instanceof Promise ? result.then(use) : use(result);
}

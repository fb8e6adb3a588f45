import type { MonitorId } from '../../sentinel/index.js';
import type { Timers } from '../platform/timers.js';

/** The run ids of the other monitors in the Sentinel protocol, known from their links and hellos. */
export interface KnownMonitors {
  /** Notes the run id of a monitor. Returns its former address if it has moved, otherwise null. */
  meet(monitor: MonitorId, runId: string): MonitorId | null;
  /** Notes a hello of a known monitor. */
  greet(monitor: MonitorId): void;
  /** Null until it was heard. */
  runIdOf(monitor: MonitorId): string | null;
  /** Null where no hello came. */
  helloAgoMs(monitor: MonitorId): number | null;
}

/** Knows nobody at first. */
export function createKnownMonitors({ timers }: { readonly timers: Timers }): KnownMonitors {
  const runIds = new Map<MonitorId, string>();
  const helloAtMs = new Map<MonitorId, number>();
  return {
    meet: (monitor, runId) => {
      const former = [...runIds].find(([other, known]) => known === runId && other !== monitor)?.[0] ?? null;
      if (former !== null) runIds.delete(former);
      runIds.set(monitor, runId);
      return former;
    },
    greet: (monitor) => {
      if (runIds.has(monitor)) helloAtMs.set(monitor, timers.nowMs());
    },
    runIdOf: (monitor) => runIds.get(monitor) ?? null,
    helloAgoMs: (monitor) => {
      const atMs = helloAtMs.get(monitor);
      return atMs === undefined ? null : timers.nowMs() - atMs;
    },
  };
}

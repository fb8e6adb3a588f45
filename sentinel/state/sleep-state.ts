// How far a group is on its way to sleep. The rules are in sleep.ts.

import type { MonitorId } from '../model/ids.js';

export interface Sleep {
  /** `quiet`: nothing is happening here, but the voters have not all confirmed that yet. */
  phase: 'awake' | 'quiet' | 'asleep';
  /** What the heartbeats have said since the one with the number `sinceSeq`; null while awake. */
  summary: string | null;
  sinceSeq: number;
  /** The other voters that were present at the last full step. */
  present: readonly MonitorId[];
  /** When a timeout needs a full step. */
  untilMs: number;
  /** The next round of probes while asleep; otherwise when probes were last put off, by sleep or by waiting. */
  roundAtMs: number;
  /** The number of the report interval in which reports were last requested. */
  reportInterval: number;
  /** Distinguishes the groups of a monitor, so that their rounds can be spread evenly. */
  readonly slot: number;
}

export function newSleep(slot: number): Sleep {
  const never = Number.NEGATIVE_INFINITY;
  return {
    phase: 'awake',
    summary: null,
    sinceSeq: 0,
    present: [],
    untilMs: never,
    roundAtMs: never,
    reportInterval: never,
    slot,
  };
}

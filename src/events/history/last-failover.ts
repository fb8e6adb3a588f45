// Derives the phase durations of the last failover from the history, for `ts why`.

import * as z from 'zod/mini';
import type { EventDocument } from '../../api/event.js';
import type { FailoverTimes } from '../../api/why.js';
import { isRequestFor } from './timeline.js';

/** Ignores switchovers; null if there was no failover. Expects the oldest event first. */
export function lastFailover(events: readonly EventDocument[]): FailoverTimes | null {
  const index = events.findLastIndex((event) => phasesOf(event) !== null);
  const ended = events[index];
  const phases = ended === undefined ? null : phasesOf(ended);
  if (ended === undefined || phases === null) return null;
  const sum = (isPart: (phase: string) => boolean): number =>
    phases.reduce((total, { phase, duration_ms: ms }) => total + (isPart(phase) ? ms : 0), 0);
  const startedAtMs = Date.parse(ended.at) - sum(() => true);
  const last = events.slice(0, index).findLast((event) => LOSS.some((name) => isFrom(ended, event, name)));
  // The time before an operator's request is not fencing time.
  const isRequested = events.slice(index).some((event) => isRequestFor(ended, event));
  const down = last?.event === 'master-down' ? last : undefined;
  const silentMs = down?.data['silent_ms'];
  const hasWaited = isRequested || down?.data['is_paused'] === true;
  return {
    noticeMs: typeof silentMs === 'number' ? silentMs : null,
    fenceMs: down === undefined || hasWaited ? null : Math.max(0, Math.round(startedAtMs - Date.parse(down.at))),
    voteMs: Math.round(sum((phase) => VOTE.has(phase))),
    promoteMs: Math.round(sum((phase) => !VOTE.has(phase))),
    addressMs: addressMs(events, ended),
  };
}

/** The most recent of these shows whether the leader itself saw the master go down. */
const LOSS = ['master-down', 'master-up', 'failover-ended'] as const;

/** The leader's phases before the promotion (docs/internals/failover.md). */
const VOTE: ReadonlySet<string> = new Set(['election', 'recording']);

const summarySchema = z.object({
  failover: z.object({
    cause: z.literal('master-down'),
    outcome: z.literal('done'),
    phases: z.array(z.object({ phase: z.string(), duration_ms: z.number() })),
  }),
});

type Phases = z.output<typeof summarySchema>['failover']['phases'];

/** Null unless the event ends a successful failover. */
function phasesOf({ event, data }: EventDocument): Phases | null {
  if (event !== 'failover-ended') return null;
  const reading = summarySchema.safeParse(data);
  return reading.success ? reading.data.failover.phases : null;
}

/** Because of clock skew, timestamps are compared only between events of the same monitor. */
function isFrom(other: EventDocument, { event, reported_by: by }: EventDocument, name: string): boolean {
  return event === name && by === other.reported_by;
}

/** The time from unfencing the new master to acquiring the addresses, both done by its local monitor. */
function addressMs(events: readonly EventDocument[], { epoch, version, master }: EventDocument): number | null {
  const later = events.filter((event) => event.epoch === epoch && event.version === version);
  const unfenced = later.find(({ event, data }) => event === 'server-unfenced' && data['server'] === master);
  const taken = unfenced && later.find((event) => isFrom(unfenced, event, 'address-acquired'));
  return unfenced === undefined || taken === undefined ? null : Date.parse(taken.at) - Date.parse(unfenced.at);
}

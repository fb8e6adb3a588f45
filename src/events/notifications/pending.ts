// Tracks a channel's progress through the history, and selects the next events to send.

import type { EventDocument } from '../../api/event.js';
import { isVerbose, redundantEvents } from '../history/relevance.js';
import type { Entry, Known } from '../history/event-list.js';
import { reportOf, DUPLICATE_WINDOW_MS } from '../history/timeline.js';

/** The events that a channel has sent or skipped. */
export interface Done {
  /** The number of each monitor's last such event. */
  readonly upTo: Known;
  /** When the channel was first used, as Unix time in ms. Older events of monitors not in `upTo` are skipped. */
  readonly since: number;
}

/** The events to send, oldest first, and the progress up to the first of them. */
export interface Review {
  readonly pending: readonly Entry[];
  readonly done: Done;
}

export interface ReviewOptions {
  readonly done: Done;
  readonly wants: (event: EventDocument) => boolean;
  /** The maximum number of events to return. */
  readonly max: number;
}

/** If several monitors report the same occurrence, only the first report is sent. */
export function review(entries: readonly Entry[], { done, wants, max }: ReviewOptions): Review {
  const others = entries.filter((entry) => !isDone(entry, done));
  const [first] = others;
  if (first === undefined) return { pending: [], done };
  const old = redundantEvents(entries.map(({ event }) => event));
  const ids = new Set(others.map(({ event }) => event.id));
  const isNew = createReports();
  // Only these completed entries can have duplicates among the remaining ones.
  for (const entry of entries) {
    if (isDone(entry, done) && (ids.has(entry.event.id) || entry.number > first.number - DUPLICATE_WINDOW_MS))
      isNew(entry);
  }
  const pending: Entry[] = [];
  const passed: Entry[] = [];
  for (const entry of others) {
    const isOld = done.upTo[entry.event.reported_by] === undefined && entry.number <= done.since;
    if (isNew(entry) && !isOld && !old.has(entry.event) && wants(entry.event)) pending.push(entry);
    else if (pending.length === 0) passed.push(entry);
    if (pending.length >= max) break;
  }
  return { pending, done: withDone(done, passed) };
}

export function withDone({ upTo, since }: Done, entries: readonly Entry[]): Done {
  return {
    upTo: raised(
      upTo,
      entries.map(({ number, event }) => [event.reported_by, number]),
    ),
    since,
  };
}

/** The union of two monitors' progress. */
export function merged(a: Done, b: Done): Done {
  return { upTo: raised(a.upTo, Object.entries(b.upTo)), since: Math.min(a.since, b.since) };
}

function isDone({ number, event }: Entry, { upTo }: Done): boolean {
  return number <= (upTo[event.reported_by] ?? -1);
}

function raised(upTo: Known, numbers: readonly (readonly [monitor: string, number: number])[]): Known {
  const highest = { ...upTo };
  for (const [monitor, number] of numbers) highest[monitor] = Math.max(number, highest[monitor] ?? 0);
  return highest;
}

/**
 * Returns a predicate that is false for duplicates. Changes of the group state are matched by ID; observations such as
 * `server-down` by subject and time.
 */
function createReports(): (entry: Entry) => boolean {
  const ids = new Set<string>();
  const latest = new Map<string, Entry>();
  return (entry) => {
    const { number, event } = entry;
    if (ids.has(event.id)) return false;
    const report = isVerbose(event.event) ? event.id : reportOf(event);
    const last = latest.get(report);
    const isRepeated =
      last !== undefined &&
      last.event.reported_by !== event.reported_by &&
      Math.abs(number - last.number) < DUPLICATE_WINDOW_MS;
    if (isRepeated) return false;
    ids.add(event.id);
    latest.set(report, entry);
    return true;
  };
}

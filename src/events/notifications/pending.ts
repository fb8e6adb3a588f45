import type { EventDocument } from '../../api/event.js';
import { isVerbose, redundantEvents } from '../history/relevance.js';
import type { Entry, Known } from '../history/event-list.js';
import { reportOf, DUPLICATE_WINDOW_MS } from '../history/timeline.js';

/** The events that a channel need not send any more: they were sent, or are not wanted. */
export interface Done {
  /** The number of the last such event of each monitor. */
  readonly upTo: Known;
  /** For all other monitors: the time when the channel was first used, as Unix time in ms. Nothing older is sent. */
  readonly since: number;
}

/** What a channel has to send, oldest first, and what it is done with before that. */
export interface Review {
  readonly pending: readonly Entry[];
  readonly done: Done;
}

export interface ReviewOptions {
  readonly done: Done;
  readonly wants: (event: EventDocument) => boolean;
  /** Most events to look for. */
  readonly max: number;
}

/** Finds the next events to send. If several monitors report the same, the first report counts. Pure. */
export function review(entries: readonly Entry[], { done, wants, max }: ReviewOptions): Review {
  const others = entries.filter((entry) => !isDone(entry, done));
  const [first] = others;
  if (first === undefined) return { pending: [], done };
  const old = redundantEvents(entries.map(({ event }) => event));
  const ids = new Set(others.map(({ event }) => event.id));
  const isNew = createReports();
  // Only these can be the same as one of the others.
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

/** Done with these events, too. */
export function withDone({ upTo, since }: Done, entries: readonly Entry[]): Done {
  return {
    upTo: raised(
      upTo,
      entries.map(({ number, event }) => [event.reported_by, number]),
    ),
    since,
  };
}

/** The events that need not be sent any more according to either of two monitors. */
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
 * Returns a function that says whether a report is new. A change of the table has the same id on all monitors. Several
 * monitors report an observation, such as `server-down`, at about the same time.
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

// Condenses the events of all monitors into the timeline of `ts history`.

import * as z from 'zod/mini';
import type { EventDocument } from '../../api/event.js';
import type { TimelineEntry } from '../../api/history.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { durationText } from '../../platform/values/measure-text.js';
import { isNotable, redundantEvents } from './relevance.js';

/** Matching reports from different monitors within this window are shown once. */
export const DUPLICATE_WINDOW_MS = 10_000;

/** Events that are shown only where they explain another one. */
const EXPLANATIONS: ReadonlySet<string> = new Set(['master-down', 'master-up', 'failover-ended', 'successor-selected']);

/** Expects the oldest event first. */
export function timelineOf(events: readonly EventDocument[]): readonly TimelineEntry[] {
  const changes = events.filter(isMasterChange).toSorted(byVersion);
  const eras = erasOf(events, changes);
  const explanations = new Map(
    changes.map((change, index) => [change, explanationOf(change, eras[index] ?? [], eras[index + 1] ?? [])]),
  );
  const used = new Set([...explanations.values()].flat());
  const old = redundantEvents(events);
  const shown = events.filter(
    (event) => isNotable(event) && !EXPLANATIONS.has(event.event) && !used.has(event) && !old.has(event),
  );
  return withoutRepetitions(shown, used).map((event) => ({
    id: event.id,
    at: event.at,
    event: event.event,
    text: event.text,
    details: (explanations.get(event) ?? []).flatMap((each) => [each.text, ...waitBefore(each, events)]),
  }));
}

/** A failover's phases start at the election, so the whole outage is also reported if it lasted at least this long. */
const NOTABLE_MS = 1000;

function waitBefore(ended: EventDocument, events: readonly EventDocument[]): readonly string[] {
  if (causeOf(ended) !== 'master-down') return [];
  const down = events.findLast(
    (each) => each.event === 'master-down' && each.reported_by === ended.reported_by && isOlder(each, ended),
  );
  const downMs = down === undefined ? 0 : msBetween(down, ended);
  return downMs < NOTABLE_MS ? [] : [`the master was declared down ${durationText(downMs)} earlier`];
}

function isMasterChange({ event }: EventDocument): boolean {
  return event === 'master-changed';
}

/** Omits events that another monitor has already reported, in `events` or in `explanations`. */
export function withoutRepetitions(
  events: readonly EventDocument[],
  explanations: ReadonlySet<EventDocument> = new Set(),
): readonly EventDocument[] {
  const reported = new Map<string, { readonly first: EventDocument; readonly by: Set<string> }[]>();
  const isNew = (event: EventDocument): boolean => {
    const times = reported.get(reportOf(event)) ?? [];
    reported.set(reportOf(event), times);
    // A second report from the same monitor is a new occurrence.
    const same = times.findLast(
      ({ first, by }) => !by.has(event.reported_by) && msBetween(first, event) < DUPLICATE_WINDOW_MS,
    );
    if (same === undefined) times.push({ first: event, by: new Set([event.reported_by]) });
    else same.by.add(event.reported_by);
    return same === undefined;
  };
  for (const event of explanations) isNew(event);
  return events.filter(isNew);
}

/** Subject to clock skew between the reporting monitors. */
export function msBetween(a: EventDocument, b: EventDocument): number {
  return Math.abs(Date.parse(a.at) - Date.parse(b.at));
}

/** A key that is equal for all monitors' reports of one occurrence. */
export function reportOf({ id, event, data }: EventDocument): string {
  const subject = data['server'] ?? data['monitor'];
  return typeof subject === 'string' ? `${event} ${subject}` : id;
}

/** Splits the events at each master change. They are ordered by group state version, which is immune to clock skew. */
function erasOf(
  events: readonly EventDocument[],
  changes: readonly EventDocument[],
): readonly (readonly EventDocument[])[] {
  const sorted = events.toSorted(byVersion);
  const begins = [0, ...changes.map((change) => sorted.findIndex((event) => !isOlder(event, change)))];
  return begins.map((begin, index) => sorted.slice(begin, begins[index + 1]));
}

function byVersion(a: EventDocument, b: EventDocument): number {
  return a.epoch - b.epoch || a.version - b.version;
}

/** The events that give a master change's cause, requester, duration and data loss. */
function explanationOf(
  change: EventDocument,
  before: readonly EventDocument[],
  after: readonly EventDocument[],
): readonly EventDocument[] {
  const { former } = change.data;
  const isAboutFormer = ({ data }: EventDocument): boolean => data['server'] === former;
  const ended = after.find(({ event }) => event === 'failover-ended');
  // In a watched group, the request may complete before the monitors observe its effect.
  const asked = [...after, ...(change.epoch === 0 ? before : [])].find((each) => isRequestFor(change, each));
  const cause = causeOf(ended);
  const autoSwitchover =
    cause === 'auto-switchover' ? before.findLast(({ event }) => event === 'auto-switchover-started') : undefined;
  const isPlanned =
    cause === 'switchover' || cause === 'auto-switchover' || (cause !== 'master-down' && asked !== undefined);
  const losses = ['server', 'master'].map((subject) => {
    const last = (end: string) => before.findLast((each) => each.event === `${subject}-${end}` && isAboutFormer(each));
    return cause !== 'master-down' && isLongOver(last('down'), last('up'), change) ? undefined : last('down');
  });
  const promoted = before.findLast(({ event }) => event === 'promotion-started');
  const cost = promoted?.data['missing_bytes'] === undefined ? undefined : promoted;
  const lost = after.filter((each) => each.event === 'diverged-writes-saved' && isAboutFormer(each));
  return [...(isPlanned ? [] : losses), autoSwitchover, asked, cost, ended, ...lost].filter(
    (event) => event !== undefined,
  );
}

/** A master may still be replaced just after a restart, but an older outage cannot be the cause. */
function isLongOver(down: EventDocument | undefined, up: EventDocument | undefined, change: EventDocument): boolean {
  return down !== undefined && up !== undefined && up.at >= down.at && msBetween(up, change) > DUPLICATE_WINDOW_MS;
}

const summarySchema = z.object({ failover: z.object({ cause: z.string() }) });

/** `master-down`, `switchover`, `auto-switchover` or `resumed`; undefined if no end was reported. */
function causeOf(ended: EventDocument | undefined): string | undefined {
  return summarySchema.safeParse(ended?.data).data?.failover.cause;
}

/** Matches requests that can change the master. */
const MASTER_CHANGES = /failover|order$|^a change of master$/i;
const CLOCK_SKEW_MS = 1000;

/** Whether the request was in progress when the master changed. A request's timestamp is that of its completion. */
export function isRequestFor(change: EventDocument, { event, at, data, reported_by }: EventDocument): boolean {
  if (event !== 'request' || data['outcome'] !== 'done') return false;
  const request = String(data['request']);
  const isDrainOfFormer =
    request === 'a drain' && splitAddress(reported_by).host === splitAddress(String(change.data['former'])).host;
  if (!MASTER_CHANGES.test(request) && !isDrainOfFormer) return false;
  const sinceChangeMs = Date.parse(at) - Date.parse(change.at);
  return sinceChangeMs >= -CLOCK_SKEW_MS && sinceChangeMs <= Number(data['duration_ms']) + CLOCK_SKEW_MS;
}

/** Whether `a` belongs to an earlier version of the group state. */
export function isOlder(a: EventDocument, b: EventDocument): boolean {
  return a.epoch < b.epoch || (a.epoch === b.epoch && a.version < b.version);
}

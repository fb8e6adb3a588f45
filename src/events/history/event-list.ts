// The bounded in-memory history of one group, and the format of its entries on disk and between monitors.

import * as z from 'zod/mini';
import type { EventDocument } from '../../api/event.js';
import { isVerbose } from './relevance.js';
import { countSchema, monitorSchema, nameSchema, serverSchema, textSchema } from '../../platform/values/schemas.js';

/** An event in the history of a group. */
export interface Entry {
  /** Grows with each event of the monitor that reports it. */
  readonly number: number;
  readonly event: EventDocument;
}

/** Longest fields of one kind of event, as JSON. */
const MAX_DATA_CHARACTERS = 16_384;

const isData = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  JSON.stringify(value).length <= MAX_DATA_CHARACTERS;

const eventSchema: z.ZodMiniType<EventDocument> = z.object({
  id: z.string().check(z.minLength(1), z.maxLength(1024)),
  group: nameSchema,
  event: nameSchema,
  at: z.iso.datetime(),
  text: textSchema,
  reported_by: monitorSchema,
  epoch: countSchema,
  version: countSchema,
  master: z.nullable(serverSchema),
  data: z.custom<EventDocument['data']>(isData, 'expected the fields of an event'),
});

/** The form in which entries are on disk and go to other monitors. */
export const entrySchema: z.ZodMiniType<Entry> = z.object({ number: countSchema, event: eventSchema });

/** The number of the latest known event of each monitor. */
export type Known = Readonly<Record<string, number>>;

/** The latest events of one group, reported by all its monitors. */
export interface EventList {
  /** False if the event is known. The events of one monitor must come in their order. */
  add(entry: Entry): boolean;
  /** All events, oldest first. Several monitors may report the same change of the group state: it is listed once. */
  events(): readonly EventDocument[];
  /** All entries in the order of their numbers. */
  entries(): readonly Entry[];
  known(): Known;
}

/** Most events of one group. */
const MAX_EVENTS = 4000;
/** More monitors than this never report events of one group, not even one after the other. */
const MAX_MONITORS = 256;

/** When the list is full, verbose events are evicted first. */
export function createEventList(max = MAX_EVENTS): EventList {
  const entries: Entry[] = [];
  const latest = new Map<string, number>();
  /** Kept until there is a new event, because the live page asks again and again. */
  let listed: readonly EventDocument[] | null = null;
  let details = 0;
  const evict = (): void => {
    const index = details > max / 2 ? entries.findIndex(({ event }) => isVerbose(event.event)) : 0;
    const [lost] = entries.splice(index, 1);
    if (lost !== undefined && isVerbose(lost.event.event)) details -= 1;
  };
  return {
    add: (entry) => {
      const { number, event } = entry;
      const last = latest.get(event.reported_by);
      if (last === undefined ? latest.size >= MAX_MONITORS : number <= last) return false;
      latest.set(event.reported_by, number);
      listed = null;
      entries.splice(entries.findLastIndex((other) => other.number <= number) + 1, 0, entry);
      if (isVerbose(event.event)) details += 1;
      if (entries.length > max) evict();
      return true;
    },
    events: () => (listed ??= deduplicate(entries)),
    entries: () => entries,
    known: () => Object.fromEntries(latest),
  };
}

function deduplicate(entries: readonly Entry[]): readonly EventDocument[] {
  const first = new Map<string, EventDocument>();
  for (const { event } of entries) if (!first.has(event.id)) first.set(event.id, event);
  return [...first.values()].toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
}

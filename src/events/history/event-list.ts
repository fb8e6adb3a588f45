// The bounded in-memory history of one group, and the format of its entries on disk and between monitors.

import * as z from 'zod/mini';
import type { EventDocument } from '../../api/event.js';
import { isVerbose } from './relevance.js';
import { countSchema, monitorSchema, nameSchema, serverSchema, textSchema } from '../../platform/values/schemas.js';

export interface Entry {
  /** A sequence number that increases per reporting monitor. */
  readonly number: number;
  readonly event: EventDocument;
}

/** The maximum length of an event's `data` as JSON. */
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

export const entrySchema: z.ZodMiniType<Entry> = z.object({ number: countSchema, event: eventSchema });

/** The highest known entry number of each monitor. */
export type Known = Readonly<Record<string, number>>;

export interface EventList {
  /** False for a duplicate. Each monitor's events must be added in order. */
  add(entry: Entry): boolean;
  /** Oldest first. A change of the group state is listed once, however many monitors reported it. */
  events(): readonly EventDocument[];
  /** Ordered by number. */
  entries(): readonly Entry[];
  known(): Known;
  resize(max: number): void;
}

const MAX_EVENTS = 4000;
/** The groups share this number, which bounds the memory and the file, but each keeps enough to explain a failover. */
const SHARED_EVENTS = { total: 40_000, minPerGroup: 48 };
/** An upper bound on the monitors that a group has over its lifetime. */
const MAX_MONITORS = 256;

export function eventsPerGroup(groups: number): number {
  return Math.min(MAX_EVENTS, Math.max(SHARED_EVENTS.minPerGroup, Math.floor(SHARED_EVENTS.total / groups)));
}

/** When the list is full, verbose events are evicted first. */
export function createEventList(initialMax = MAX_EVENTS): EventList {
  let max = initialMax;
  const entries: Entry[] = [];
  const latest = new Map<string, number>();
  /** Cached until the next event, because the live page polls it. */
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
    resize: (next) => {
      max = next;
      if (entries.length > max) listed = null;
      while (entries.length > max) evict();
    },
  };
}

function deduplicate(entries: readonly Entry[]): readonly EventDocument[] {
  const first = new Map<string, EventDocument>();
  for (const { event } of entries) if (!first.has(event.id)) first.set(event.id, event);
  return [...first.values()].toSorted((a, b) => Number(a.at > b.at) - Number(a.at < b.at));
}

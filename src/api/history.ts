// The history of a group, as raw events and as a condensed timeline.

import * as z from 'zod/mini';
import { eventDocumentSchema } from './event.js';
import { documentSchema, string, type Infer } from './schema.js';

/** An event, together with the events that explain it. */
export const timelineEntrySchema = documentSchema(() => ({
  /** The [event ID](events.md#the-id-of-an-event). */
  id: string,
  /** When it happened. */
  at: string,
  /** The [event name](events.md). */
  event: string,
  /** A human-readable summary. */
  text: string,
  /**
   * Sentences that explain why the master changed, who requested it, how long it took, and which writes were lost or
   * saved.
   */
  details: z.array(string),
}));
export type TimelineEntry = Infer<typeof timelineEntrySchema>;

export const historyDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** The entries, oldest first. */
  history: z.array(timelineEntrySchema),
}));
export type HistoryDocument = Infer<typeof historyDocumentSchema>;

export const eventsDocumentSchema = documentSchema(() => ({
  /** The name of the group. */
  group: string,
  /** The responding monitor. */
  monitor: string,
  /** The events reported by all monitors, oldest first. */
  events: z.array(eventDocumentSchema),
}));
export type EventsDocument = Infer<typeof eventsDocumentSchema>;

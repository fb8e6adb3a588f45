// The history of a group, as raw events and as a condensed timeline.

import * as z from 'zod/mini';
import { eventDocumentSchema } from './event.js';
import { documentSchema, string, type Infer } from './schema.js';

/** An event, together with the events that explain it. */
export const timelineEntrySchema = documentSchema(() => ({
  id: string,
  at: string,
  event: string,
  text: string,
  /** One sentence each for the cause, the duration and any data loss. */
  details: z.array(string),
}));
export type TimelineEntry = Infer<typeof timelineEntrySchema>;

/** The response to GET /api/v1/groups/:name/history, oldest first. */
export const historyDocumentSchema = documentSchema(() => ({
  group: string,
  /** The responding monitor. */
  monitor: string,
  history: z.array(timelineEntrySchema),
}));
export type HistoryDocument = Infer<typeof historyDocumentSchema>;

/** The response to GET /api/v1/groups/:name/events, oldest first. */
export const eventsDocumentSchema = documentSchema(() => ({
  group: string,
  /** The responding monitor. */
  monitor: string,
  events: z.array(eventDocumentSchema),
}));
export type EventsDocument = Infer<typeof eventsDocumentSchema>;

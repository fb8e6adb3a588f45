import * as z from 'zod/mini';
import type { EventDocument } from '../../api/event.js';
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

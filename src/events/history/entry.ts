import * as z from 'zod/mini';
import type { EventDocument } from '../../api/documents/events/event.js';
import { countShape, monitorShape, nameShape, serverShape, textShape } from '../../store/core-values.js';

/** An event in the history of a group. */
export interface Entry {
  /** Grows with each event of the monitor that reports it. */
  readonly number: number;
  readonly event: EventDocument;
}

/** Longest fields of one kind of event, as JSON. */
const MOST_DATA_CHARACTERS = 16_384;

const isData = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  !Array.isArray(value) &&
  JSON.stringify(value).length <= MOST_DATA_CHARACTERS;

const eventShape: z.ZodMiniType<EventDocument> = z.object({
  id: z.string().check(z.minLength(1), z.maxLength(1024)),
  group: nameShape,
  event: nameShape,
  at: z.iso.datetime(),
  text: textShape,
  told_by: monitorShape,
  epoch: countShape,
  version: countShape,
  master: z.nullable(serverShape),
  data: z.custom<EventDocument['data']>(isData, 'expected the fields of an event'),
});

/** The form in which entries are on disk and go to other monitors. */
export const entryShape: z.ZodMiniType<Entry> = z.object({ number: countShape, event: eventShape });

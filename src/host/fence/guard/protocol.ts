// The protocol between a monitor and `quorate-fence`: one JSON document per line, over a Unix socket.

import type { Readable } from 'node:stream';
import * as z from 'zod/mini';
import { deadlineSchema, refusalSchema } from '../../../engines/contract/guard.js';
import { lineSplitter } from '../../../platform/lines.js';

/** The name of the socket in the monitor's data directory. */
export const GUARD_SOCKET = 'fence.sock';

export const requestSchema = z.object({
  id: z.number(),
  /** As `quorate-process` knows it. */
  server: z.string().check(z.regex(/^[\da-fA-F:.*[\]]+:\d{1,5}$/)),
  /** A null deadline disarms the guard, and an absent one changes none. A null order makes it forget the server. */
  order: z.nullable(z.object({ deadline: z.nullish(deadlineSchema), refusal: refusalSchema })),
});

export type GuardRequest = z.output<typeof requestSchema>;

/** Responses may overtake each other. */
export const responseSchema = z.object({ id: z.number(), failure: z.nullable(z.string()) });

/** A request may hold a bundle of certificate authorities. */
const MAX_LINE_CHARS = 4 * 1024 * 1024;

/** Destroys the stream at the first line that is invalid. */
export function onEachMessage<T>(stream: Readable, schema: z.ZodMiniType<T>, listener: (message: T) => void): void {
  const lines = lineSplitter((error) => stream.destroy(error), MAX_LINE_CHARS).on('data', (line: string) => {
    const message = parse(schema, line);
    if (message === null) stream.destroy(new Error('received an invalid message'));
    else listener(message);
  });
  stream.pipe(lines, { end: false });
}

function parse<T>(schema: z.ZodMiniType<T>, line: string): T | null {
  try {
    return schema.parse(JSON.parse(line));
  } catch {
    return null;
  }
}

// Framing for newline-delimited protocols. Memory use is bounded, and an unterminated last line is discarded, because
// it is a truncated message.

import type { Readable, Transform } from 'node:stream';
import split from 'split2';

const MAX_LINE_CHARS = 65_536;
const MAX_BULK_LINE_CHARS = 4 * 1024 * 1024;

/** Accepts bytes and emits lines. Do not end it: that would flush a truncated line. */
export function lineSplitter(onOverflow: (error: Error) => void, maxLength = MAX_LINE_CHARS): Transform {
  return split('\n', { maxLength }).on('error', () => onOverflow(new Error('a line is too long')));
}

/** For short messages; much cheaper than `linesOf`. An overlong line destroys the stream with an error. */
export function onEachLine(stream: Readable, listener: (line: string) => void): void {
  const lines = lineSplitter((error) => stream.destroy(error)).on('data', listener);
  stream.pipe(lines, { end: false });
}

/** For bulk transfers: reads no faster than the caller consumes. Throws on an overlong line. */
export async function* linesOf(stream: Readable): AsyncGenerator<string> {
  const lines = lineSplitter((error) => stream.destroy(error), MAX_BULK_LINE_CHARS);
  for await (const chunk of stream) {
    lines.write(chunk);
    while (lines.readableLength > 0 && lines.errored === null) yield String(lines.read());
  }
}

import { splitWords } from './words.js';

/** The words of an inline request, as typed into telnet; null when its quotes are unbalanced. */
export function splitInlineRequest(line: Buffer): Buffer[] | null {
  const end = line.indexOf(0);
  const text = (end < 0 ? line : line.subarray(0, end)).toString('latin1');
  return splitWords(text)?.map((word) => Buffer.from(word, 'latin1')) ?? null;
}

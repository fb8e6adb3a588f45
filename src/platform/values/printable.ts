/** Control characters, halves of a character, and marks that turn the direction of the text around. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]/gu;

/** Text from others must not steer a terminal, a log or a program: what could do that becomes a question mark. */
export function printable(text: string): string {
  return text.replace(UNPRINTABLE, '?');
}

/** The same for a text of several lines. */
export function printableLines(text: string): string {
  return text.split('\n').map(printable).join('\n');
}

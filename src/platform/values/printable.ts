// Sanitizes untrusted text against terminal escape sequences and log injection.

/** Control characters, lone surrogates and bidirectional overrides. */
const UNPRINTABLE = /[\p{Cc}\p{Cs}\u202a-\u202e\u2066-\u2069]/gu;

export function printable(text: string): string {
  return text.replace(UNPRINTABLE, '?');
}

export function printableLines(text: string): string {
  return text.split('\n').map(printable).join('\n');
}

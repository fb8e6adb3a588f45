// Parses a monitor's log strictly: a duplicate key in a line is an error.

import { parse } from 'yaml';

export function readLogLines(text: string): readonly Readonly<Record<string, unknown>>[] {
  const lines = text.split('\n').filter((line) => line.startsWith('{'));
  return lines.map((line) => {
    try {
      // JSON.parse accepts duplicate keys. A YAML parser also reads JSON, and rejects them.
      parse(line, { uniqueKeys: true });
      return JSON.parse(line) as Record<string, unknown>;
    } catch (cause) {
      throw new Error(`invalid JSON in the log: ${line}`, { cause });
    }
  });
}

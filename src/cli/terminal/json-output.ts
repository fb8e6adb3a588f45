// Formats command results, with or without `--json`.

import { EXIT } from '../../platform/errors.js';
import type { Io } from './io.js';

/** The result of a change. `done` is false for a dry run. */
export function renderDone(
  text: string,
  { json, dryRun }: { readonly json?: boolean | undefined; readonly dryRun?: boolean | undefined },
): string {
  return json === true ? renderJson({ done: dryRun !== true, text }) : `${text}\n`;
}

/** Prints the result of a change that has succeeded, and returns the exit code. */
export function printDone(io: Io, options: Parameters<typeof renderDone>[1], text: string | readonly string[]): number {
  io.stdout.write(renderDone([text].flat().join('\n'), options));
  return EXIT.ok;
}

export function renderJson(content: object): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}

/** One document of a stream, in the JSON Lines format. */
export function renderJsonLine(content: object): string {
  return `${JSON.stringify(content)}\n`;
}

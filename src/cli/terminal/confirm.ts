// Asks the operator a question on the terminal.

import { createInterface } from 'node:readline';
import type { Io } from './io.js';

/** False without a terminal, and at the end of the input. */
export async function confirm(io: Io, question: string): Promise<boolean> {
  return /^y(?:es)?$/i.test((await ask(io, `${question} [y/N]`)) ?? '');
}

/** Null without a terminal; empty at the end of the input. */
export async function ask(io: Io, question: string): Promise<string | null> {
  const terminal = io.openTerminal?.() ?? null;
  if (terminal === null) return null;
  const lines = createInterface({ input: terminal.input, output: terminal.output });
  const answer = await new Promise<string>((resolve) => {
    lines.once('close', () => resolve('')).question(`${question} `, resolve);
  });
  lines.close();
  return answer.trim();
}

// Asks the operator a question on the terminal.

import { createInterface } from 'node:readline';
import { AppError } from '../../platform/errors.js';
import { printableLines } from '../../platform/values/printable.js';
import type { Io } from './io.js';

/** False without a terminal, and at the end of the input. */
export async function confirm(io: Io, question: string): Promise<boolean> {
  return /^y(?:es)?$/i.test((await ask(io, `${question} [y/N]`)) ?? '');
}

/**
 * Sends a request. If the monitor wants its consequences confirmed, shows them, asks, and sends it again. The answer
 * confirms only what was shown.
 * @throws AppError E_UNCONFIRMED unless the operator agrees
 */
export async function withConsent<T>(
  io: Io,
  yes: boolean | string | undefined,
  send: (yes: boolean | string) => Promise<T>,
): Promise<T> {
  try {
    return await send(yes ?? false);
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== 'E_UNCONFIRMED') throw error;
    if (!(await confirm(io, `${printableLines(error.message)}\nContinue?`))) throw error;
    // Loading node:crypto eagerly would slow down every command.
    const { questionDigest } = await import('../../api/consent.js');
    return withConsent(io, questionDigest(error.message), send);
  }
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

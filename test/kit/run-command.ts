// Runs a program to completion.

import { execFile, type ExecFileException } from 'node:child_process';
import { constants } from 'node:os';

/** Resolves with standard output, or rejects with standard error. */
export function runCommand(program: string, args: readonly string[], timeoutMs = 10_000): Promise<string> {
  return new Promise((resolve, reject) => {
    execFile(program, args, { timeout: timeoutMs }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${program} ${args.join(' ')}: ${stderr.trim() || error.message}`, { cause: error }));
    });
  });
}

/** The status that a shell reports for a program: 128 plus the number of a fatal signal, and 127 if it did not run. */
export function exitStatusOf(error: ExecFileException | null): number {
  if (error === null) return 0;
  if (error.signal) return 128 + constants.signals[error.signal];
  return typeof error.code === 'number' ? error.code : 127;
}

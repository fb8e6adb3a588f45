// Reads `password_file`, the keyring and quorate.yaml after the agent has dropped its privileges.

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../../../platform/files/package-file.js';
import { within, type Timers } from '../../../platform/timers.js';

/** A stalled disk must not delay a login for long. */
const TIMEOUT_MS = 500;

/**
 * Spawns a program that retains the current privileges, can read only this file, and exits with the agent. The returned
 * function yields the last content while the file is unreadable or empty.
 */
export function preparePasswordReader(file: string, initial: string, timers: Timers): () => Promise<string> {
  const reader = spawn('/usr/bin/perl', [fileURLToPath(packageFile('bin/quorate-password')), file], {
    cwd: '/',
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const lines = createInterface({ input: reader.stdout })[Symbol.asyncIterator]();
  reader.stdin.on('error', () => undefined);
  let last = initial;
  let reading: Promise<string> | null = null;
  const read = async (): Promise<string> => {
    reader.stdin.write('\n');
    const line = await lines.next();
    if (line.done !== true) last = Buffer.from(line.value, 'hex').toString().trim() || last;
    reading = null;
    return last;
  };
  return () => within({ timers, timeoutMs: TIMEOUT_MS, work: (reading ??= read()), onTimeout: () => last });
}

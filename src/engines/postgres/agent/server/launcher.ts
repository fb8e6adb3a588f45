// Runs `postgres.start` and `postgres.stop` after the agent has dropped its privileges.

import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../../../../platform/files/package-file.js';

/** A command has failed while the host is shutting down. */
export class HostStopping extends Error {}

/**
 * Spawns a shell that retains the current privileges, can run only this command, and exits with the agent. Returns a
 * function that triggers it; null if no command is configured.
 */
export function prepareCommand(
  command: readonly string[],
  timeoutSeconds: number | null = null,
): (() => Promise<void>) | null {
  if (command.length === 0) return null;
  const timeout = timeoutSeconds === null ? [] : ['timeout', '--signal=KILL', String(timeoutSeconds)];
  const shell = spawn('/bin/sh', [fileURLToPath(packageFile('bin/quorate-launcher')), ...timeout, ...command], {
    cwd: '/',
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const codes = createInterface({ input: shell.stdout })[Symbol.asyncIterator]();
  shell.stdin.on('error', () => undefined);
  return async () => {
    shell.stdin.write('\n');
    const line = await codes.next();
    const code = line.done === true ? 'an unknown code' : line.value;
    if (code === 'stopping') throw new HostStopping('the host is shutting down');
    if (code !== '0')
      throw new Error(
        `${[...timeout, ...command].join(' ')} exited with ${code}; see the PostgreSQL and quorate-postgres logs`,
      );
  };
}

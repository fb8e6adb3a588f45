// Runs system administration programs such as `ip`.

import { spawnSync } from 'node:child_process';
import { findProgram } from '../../../../tools/local-hosts/programs.js';

const TIMEOUT_MS = 10_000;

/** The PATH plus the sbin directories, which not every user has. */
export const TOOL_PATH = `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin`;

/** Returns standard output. It is synchronous, so that it also works in an `exit` handler. */
export function runTool(name: string, args: readonly string[], input = ''): string {
  const command = findProgram({ name, path: TOOL_PATH });
  const { status, signal, stdout, stderr, error } = spawnSync(command, args, {
    input,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  if (error) throw error;
  if (status !== 0) throw new Error(`${name} ${args.join(' ')} exited with ${status ?? signal}: ${stderr.trim()}`);
  return stdout;
}

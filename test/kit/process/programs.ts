// Runs the programs in bin/ and captures their output.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { ROOT } from '../../../tools/root.js';
import { runTs } from '../run-ts.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';

/** Runs the program `ts` in this process. */
export async function ts(...args: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  let stdout = '';
  let stderr = '';
  const io = {
    stdout: { write: (text: string) => (stdout += text) },
    stderr: { write: (text: string) => (stderr += text) },
    env: {},
    configFile: '/nonexistent/quorate.yaml',
  };
  const code = await runTs(args, io);
  return { code, stdout, stderr };
}

/** Runs a program of bin/ until it ends. */
export async function runToEnd(program: string, ...args: string[]): Promise<{ code: number | null; output: string }> {
  const child = spawn(process.execPath, [join(ROOT, 'bin', program), ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (output += chunk.toString()));
  const limit = timers.after(30_000, () => child.kill('SIGKILL'));
  await once(child, 'close');
  limit();
  return { code: child.exitCode, output };
}

// Runs the programs in bin/ and captures their output.

import { spawn, type ChildProcess } from 'node:child_process';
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

/** Runs `ts` as a process. The first time that it prints the text of a request, that request's function is called. `token` is for `ts join`. */
export async function tsWithOperator(
  args: readonly string[],
  requests: Readonly<Record<string, (child: ChildProcess) => unknown>>,
  token = '',
): Promise<{ code: number | null; output: string }> {
  const child = spawn(join(ROOT, 'bin/ts'), args, { env: { ...process.env, QUORATE_TOKEN: token } });
  const pending = new Map(Object.entries(requests));
  let output = '';
  const read = (bytes: Buffer): void => {
    output += String(bytes);
    for (const [text, act] of pending) if (output.includes(text) && pending.delete(text)) act(child);
  };
  for (const stream of [child.stdout, child.stderr]) stream.on('data', read);
  await once(child, 'close');
  return { code: child.exitCode, output };
}

/** The token that `ts setup` or `ts invite` has printed; undefined if there is none. */
export function tokenIn(output: string): string | undefined {
  return /^ +([\da-f]{32})\r*$/m.exec(output)?.[1];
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

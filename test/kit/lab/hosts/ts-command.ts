// Runs `ts` on a host of a lab, with the configuration of that host.

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { ROOT } from '../../../../tools/root.js';
import { exitStatusOf } from '../../run-command.js';
import type { LabHost } from './lab-host.js';

export const BIN = join(ROOT, 'bin');

type Host = Pick<LabHost, 'inside' | 'dir'>;

export function tsCommand({ inside, dir }: Host, args: readonly string[]): readonly [string, ...string[]] {
  const [command, ...words] = [...inside, join(BIN, 'ts'), ...args, '--config', join(dir, 'quorate.yaml')];
  return [command, ...words];
}

export function tsOn(host: Host, ...args: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  const [command, ...words] = tsCommand(host, args);
  return new Promise((resolve) => {
    execFile(command, words, { maxBuffer: 1 << 28 }, (error, stdout, stderr) =>
      resolve({ code: exitStatusOf(error), stdout, stderr }),
    );
  });
}

/** Like `tsOn`, but rejects unless the command succeeds. Resolves with its standard output. */
export async function succeedOn(host: Host, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await tsOn(host, ...args);
  if (code !== 0) throw new Error(`ts ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
  return stdout;
}

/** The warnings of `ts check config`. */
export async function warningsOn(host: Host): Promise<string> {
  return (await tsOn(host, 'check', 'config', join(host.dir, 'quorate.yaml'))).stderr;
}

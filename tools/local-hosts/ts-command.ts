// Runs `bin/ts` as a user would.

import { execFile } from 'node:child_process';
import { AppError } from '../../src/platform/errors.js';

export interface TsCommand {
  /** Returns standard output. Rejects with the command's output if its exit code is not in `accepted`. */
  run(args: readonly string[], accepted: readonly number[]): Promise<string>;
}

/** `monitors` are tried in order until one responds. */
export function tsCommand({
  node,
  ts,
  monitors,
}: {
  node: string;
  ts: string;
  monitors: readonly string[];
}): TsCommand {
  const where = monitors.flatMap((monitor) => ['--monitor', monitor]);
  return {
    run: (args, accepted) =>
      new Promise((resolve, reject) => {
        const all = [ts, ...args, ...where];
        execFile(node, all, { timeout: 20_000, maxBuffer: 1 << 20 }, (error, stdout, stderr) => {
          const code = error === null ? 0 : error.code;
          if (typeof code === 'number' && accepted.includes(code)) resolve(stdout);
          else reject(failureOf(args, code ?? error?.signal, `${stderr}${stdout}`));
        });
      }),
  };
}

function failureOf(args: readonly string[], code: unknown, output: string): AppError {
  return new AppError('E_BAD_ANSWER', `ts ${args.join(' ')} exited with ${String(code)}: ${output.trim()}`);
}

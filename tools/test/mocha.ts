// Runs mocha, and collects the numbers of tests and the time of each file from `mocha-plugin.ts`.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { z } from 'zod';
import { launch, type LaunchOptions } from './launch.js';
import type { CommandLine } from './suites.js';

export interface Tally {
  readonly passed: number;
  /** Includes failed hooks, as mocha's own number does. */
  readonly failed: number;
  readonly skipped: number;
  readonly files: readonly FileTime[];
}

export interface FileTime {
  /** Relative to the directory in which mocha ran. */
  readonly file: string;
  /** The tests and their hooks, without the loading of the file. */
  readonly ms: number;
}

export interface WorkResult {
  /** Null on success; otherwise how the command ended. */
  readonly failure: string | null;
  /** Only mocha has one. After a crash or an interruption, it covers what had ended by then. */
  readonly tally?: Tally;
}

const TALLY_LINE = z.union([
  z.object({ kind: z.enum(['passed', 'failed', 'skipped']) }),
  z.object({ kind: z.literal('time'), file: z.string(), ms: z.number() }),
]);
export type TallyLine = z.infer<typeof TALLY_LINE>;

const PLUGIN = join(import.meta.dirname, 'mocha-plugin.ts');

/** `command` is mocha's whole command line. A run without any test is a failure. */
export async function runMocha(command: CommandLine, options: LaunchOptions): Promise<Required<WorkResult>> {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-tally-'));
  try {
    const file = join(directory, 'tally.jsonl');
    writeFileSync(file, '');
    const env = { ...options.env, TALLY_FILE: file };
    const failure = await launch([...command, '--require', PLUGIN], { ...options, env });
    const tally = addUp(readFileSync(file, 'utf8'), options.cwd);
    return { failure: failure ?? hiddenFailure(tally), tally };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

function addUp(text: string, cwd: string): Tally {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  const times = new Map<string, number>();
  for (const json of text.split('\n').slice(0, -1)) {
    const line = TALLY_LINE.parse(JSON.parse(json));
    if (line.kind === 'time') times.set(line.file, (times.get(line.file) ?? 0) + line.ms);
    else counts[line.kind]++;
  }
  return { ...counts, files: [...times].map(([file, ms]) => ({ file: relative(cwd, file), ms })) };
}

/** What is wrong with a run although mocha exited with status 0. */
function hiddenFailure({ passed, failed, skipped }: Tally): string | null {
  if (failed > 0) return 'exit status 0 after a failed test';
  return passed + skipped === 0 ? 'no test ran' : null;
}

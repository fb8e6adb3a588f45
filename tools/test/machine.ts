// Runs the commands of the suites on this machine.

import type { History } from './history.js';
import { launch, type LaunchOptions } from './launch.js';
import { runMocha, type WorkResult } from './mocha.js';
import type { Machine } from './run.js';
import type { CommandLine, Suite } from './suites.js';

export interface MachineOptions extends Pick<LaunchOptions, 'cwd' | 'stop'> {
  readonly history: History;
  /** Mocha's `--grep`. Such a run proves only part of a suite, so it is not recorded. */
  readonly grep: string | null;
}

const KEPT_CHARACTERS = 4096;

export function thisMachine({ history, grep, ...launching }: MachineOptions): Machine {
  return {
    setUp: (command) => setUp(command, launching),
    run: (suite) => run(suite, grep === null ? [] : ['--grep', grep], launching),
    record: (outcome) => {
      if (grep === null) history.record(outcome);
    },
    say,
    nowMs: () => performance.now(),
    stop: launching.stop,
  };
}

/** The last message of `bin/setup` gives the reason and the remedy. */
async function setUp(command: CommandLine, options: LaunchOptions): Promise<string | null> {
  let stderr = '';
  const onStderr = (text: string): void => {
    process.stderr.write(text);
    stderr = (stderr + text).slice(-KEPT_CHARACTERS);
  };
  const failure = await launch(command, { ...options, onStderr });
  if (failure === null) return null;
  const message = stderr.match(/^setup: .*(?:\n {2}.*)*/gm)?.at(-1);
  return message?.replace(/\n +/g, ' ') ?? `setup failed (${failure}). For details, run: ${command.join(' ')}`;
}

async function run({ name, work }: Suite, flags: readonly string[], options: LaunchOptions): Promise<WorkResult> {
  const command: CommandLine = work.kind === 'mocha' ? [...work.command, ...flags, ...work.files] : work.command();
  say(`> ${name}: ${command.join(' ')}`);
  return work.kind === 'mocha' ? await runMocha(command, options) : { failure: await launch(command, options) };
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

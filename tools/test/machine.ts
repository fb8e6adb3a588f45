// Runs the commands of the suites on this machine.

import type { History } from './history.js';
import { launch, type LaunchOptions } from './launch.js';
import { startMocha, type WorkResult } from './mocha.js';
import { isBelow, type Selection } from './options.js';
import type { Machine } from './run.js';
import { Pool, type Started } from './side-by-side.js';
import { filesOf, type CommandLine, type Suite } from './suites.js';

export interface MachineOptions extends Pick<LaunchOptions, 'cwd' | 'stop' | 'env'> {
  /** Null if the results are not to be recorded. */
  readonly history: History | null;
  readonly selection: Selection;
}

const KEPT_CHARACTERS = 4096;
/** Linux may share the processors among sessions first, so the priority of the session is lowered too. */
const AT_LOWEST_PRIORITY = 'echo 19 2> /dev/null > /proc/self/autogroup; exec nice -n 19 "$0" "$@"';

export function thisMachine({ history, selection, ...launching }: MachineOptions): Machine {
  const pool = new Pool();
  return {
    setUp: (command) => setUp(command, launching),
    start: (suite) => start(suite, selection, launching, pool),
    record: (outcome) => history?.record(outcome),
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

async function start(
  suite: Suite,
  { grep, paths }: Selection,
  options: LaunchOptions,
  pool: Pool,
): Promise<Started<WorkResult>> {
  const { name, work } = suite;
  if (work.kind === 'command') {
    const command = work.command();
    say(`> ${name}: ${command.join(' ')}`);
    const line: CommandLine = work.isBackground === true ? ['sh', '-c', AT_LOWEST_PRIORITY, ...command] : command;
    return { ended: launch(line, options).then((failure) => ({ failure })) };
  }
  const files = filesOf(suite).filter((file) => paths.length === 0 || isBelow(file, paths));
  say(`> ${name}: ${files.length === 1 ? files[0] : `${files.length} files`}`);
  return await startMocha({ ...work, files, grep: grep ?? '' }, options, pool);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

// Loaded into mocha with --require. It appends a line of JSON to the file that `TALLY_FILE` names for each test and for
// each outermost `describe`; `mocha.ts` reads them. It also cleans up after an interruption.
//
// A reporter could not measure the files: with --parallel, it receives the events of a file only when the file has
// ended. This listens in the process that runs the tests, and leaves mocha's output as it is.

import { openSync, writeSync } from 'node:fs';
import { inspect } from 'node:util';
import { config } from 'chai';
import fc from 'fast-check';
import Mocha from 'mocha';
import { descendantsOf, killAll } from './descendants.js';
import type { TallyLine } from './mocha.js';

// By default, a failed assertion shows only 40 characters of a value, such as the output of a command.
config.truncateThreshold = 1000;
// A short suite must not fail by chance. The long suites try new inputs.
if (process.env['SHORT_TESTS'] === '1') fc.configureGlobal({ seed: 1 });

const tally = openSync(process.env['TALLY_FILE'] ?? '/dev/null', 'a');
// A worker of --parallel has no handler after its file has ended, and mocha replaces it silently if it crashes then.
process.on('uncaughtExceptionMonitor', (error) => {
  if (process.listenerCount('uncaughtException') === 0)
    write({ kind: 'failed', title: 'after the last test of a file', error: inspect(error) });
});

const { prototype } = Mocha.Runner;
const run = Reflect.get(prototype, 'run');

prototype.run = function (this: Mocha.Runner, ...args) {
  listen(this);
  // A worker of --parallel gets here once for each file.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, cleanUp).on(signal, cleanUp);
  return run.apply(this, args);
};

const load = Reflect.get(Mocha.prototype, 'loadFilesAsync');

/** A worker of --parallel loads one file at a time, as an isolated run does. */
Mocha.prototype.loadFilesAsync = async function (this: Mocha, ...args) {
  const [startMs, [file, ...others]] = [performance.now(), this.files];
  await load.apply(this, args).catch((error: unknown) => {
    write({ kind: 'failed', title: 'loading a test file', error: inspect(error) });
    throw error;
  });
  if (file !== undefined && others.length === 0) write({ kind: 'time', file, ms: performance.now() - startMs });
};

function listen(runner: Mocha.Runner): void {
  let startMs = 0;
  write({ kind: 'begun' });
  runner.on('end', () => write({ kind: 'ended' }));
  runner.on('pass', () => write({ kind: 'passed' }));
  runner.on('fail', (test, error: Error) =>
    write({ kind: 'failed', title: test.fullTitle(), error: error.stack ?? String(error) }),
  );
  runner.on('pending', () => write({ kind: 'skipped' }));
  runner.on('suite', ({ parent }) => {
    if (parent?.root === true) startMs = performance.now();
  });
  runner.on('suite end', ({ parent, file }) => {
    if (parent?.root === true && file !== undefined) write({ kind: 'time', file, ms: performance.now() - startMs });
  });
}

function write(line: TallyLine): void {
  writeSync(tally, `${JSON.stringify(line)}\n`);
}

/**
 * A signal runs no `after` hook, and by default no `exit` handler either. This runs the kit's handlers, and then kills
 * the servers and monitors that remain, including those that started after `launch` had listed them.
 */
function cleanUp(): void {
  process.once('exit', () => killAll(descendantsOf(process.pid)));
  process.exit(130);
}

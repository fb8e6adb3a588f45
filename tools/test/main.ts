// The entry point of `npm run check`, `npm test` and `npm run test:all`.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CommanderError } from '@commander-js/extra-typings';
import { renderTextTable } from '../../src/cli/tables/text-table.js';
import { EXIT } from '../../src/platform/errors.js';
import { ROOT } from '../root.js';
import { History } from './history.js';
import { thisMachine } from './machine.js';
import { COMMAND_OF, readOptions, type TestOptions } from './options.js';
import { exitStatus, runSuites } from './run.js';
import { renderSummary } from './summary.js';

const history = new History(ROOT);

try {
  const options = readOptions(process.argv.slice(2), { env: process.env, history, write });
  if (options.wantsList) list(options);
  else process.exitCode = await run(options);
} catch (error) {
  if (!(error instanceof CommanderError)) throw error;
  process.exitCode = error.exitCode === 0 ? EXIT.ok : EXIT.usage;
}

function list({ suites }: TestOptions): void {
  const rows = suites.map(({ name, stage, summary }) => [name, COMMAND_OF[stage], summary]);
  write(renderTextTable(['Suite', 'Part of', 'Content'], rows));
}

async function run({ suites, passedBefore, selection, isRecorded, isStrict }: TestOptions): Promise<number> {
  const stop = new AbortController();
  // One Ctrl-C arrives twice, from the terminal and from npm, so a second signal must not cut the clean-up short.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort());
  // The reader of the output is gone, such as a `tee` that the same Ctrl-C has ended.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => stop.abort());
  // The test files share what they build, such as the Debian package.
  const env = { TEST_BUILDS: mkdtempSync(join(tmpdir(), 'quorate-builds-')) };
  const machine = thisMachine({ cwd: ROOT, stop: stop.signal, env, history: isRecorded ? history : null, selection });
  const outcomes = await runSuites(suites, passedBefore, machine).finally(() =>
    rmSync(env.TEST_BUILDS, { recursive: true, force: true }),
  );
  write(`\n${renderSummary(outcomes)}`);
  return exitStatus(outcomes, { isStrict, isInterrupted: stop.signal.aborted });
}

function write(text: string): void {
  process.stdout.write(text);
}

// Runs the core's tests against a mutant, as far as `npm test` runs them.

import { closeSync, openSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { globSync } from 'tinyglobby';
import { runMocha } from '../test/mocha.js';

/**
 * The title of the first test of the core that fails in a copy of the project; null if all pass. The tests near
 * the changed file run first. They have no timeouts, because a test that is only slow on a busy machine must not count.
 */
export async function failedTest(tree: string, stop: AbortSignal, changedFile = ''): Promise<string | null> {
  const units = [`${dirname(changedFile)}/*`, '*', '**/*'].map((pattern) => join('test/unit/sentinel', pattern));
  const matches = (pattern: string) => globSync(`${pattern}.test.ts`, { cwd: tree, absolute: true }).toSorted();
  const files = [...new Set([...units, 'test/simulation/core/*'].flatMap(matches))];
  const logFile = join(tree, 'tests.log');
  const output = openSync(logFile, 'w');
  const { failure, tally } = await runMocha(
    { files, mode: 'serial', isShort: true, flags: ['--bail', '--timeout', '0'] },
    { cwd: tree, stop, output },
  ).finally(() => closeSync(output));
  if (failure === null) return null;
  const [first] = tally.failures;
  if (first === undefined) throw new Error(`the tests could not run: ${failure}\n${readFileSync(logFile, 'utf8')}`);
  return first.title;
}

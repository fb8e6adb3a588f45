// Runs the core's tests against a mutant, as far as `npm test` runs them.

import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { globSync } from 'tinyglobby';
import { compile } from '../test/compile.js';

const OPTIONS = ['--no-config', '--bail', '--timeout', '0', '--reporter', 'json', '--grep', '@long', '--invert'];

/**
 * The title of the first test of the core that fails in a copy of the project; null if all pass. The tests near
 * the changed file run first. They have no timeouts, because a test that is only slow on a busy machine must not count.
 */
export async function failedTest(tree: string, changedFile = ''): Promise<string | null> {
  const units = [`${dirname(changedFile)}/*`, '*', '**/*'].map((pattern) => join('test/unit/sentinel', pattern));
  const matches = (pattern: string) => globSync(`${pattern}.test.ts`, { cwd: tree, absolute: true }).toSorted();
  const files = [...new Set([...units, 'test/simulation/core/*'].flatMap(matches))];
  const compiled = await compile(files);
  const args = ['node_modules/mocha/bin/mocha.js', ...OPTIONS, ...files.map(compiled.moduleOf)];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: tree,
    env: { ...process.env, SHORT_TESTS: '1' },
    encoding: 'utf8',
    maxBuffer: 1e9,
  });
  compiled.remove();
  if (status === 0) return null;
  const title = /"failures": \[\s*\{[^}]*?"fullTitle": "((?:[^"\\]|\\.)*)"/.exec(stdout)?.[1];
  if (title === undefined) throw new Error(`the tests could not run: ${stderr}`);
  return title;
}

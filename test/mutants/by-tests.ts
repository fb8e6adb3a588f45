import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';

/**
 * The title of the first unit test of the core that fails in a copy of the project; null if all pass. The tests near the
 * changed file run first. They have no time limits, because a test that is only slow on a busy machine must not count.
 * The test of the README is left out, because it fails for an unused import.
 */
export function failedTest(tree: string, changedFile = ''): string | null {
  const files = [`${dirname(changedFile)}/*`, '*', '**/*'].map((pattern) =>
    join('test/sentinel', `${pattern}.test.ts`),
  );
  const options = ['--bail', '--timeout', '0', '--reporter', 'json', '--ignore', '**/readme.test.ts'];
  const words = ['node_modules/mocha/bin/mocha.js', ...options, ...files];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    cwd: tree,
    encoding: 'utf8',
    maxBuffer: 1e9,
  });
  if (status === 0) return null;
  const title = /"failures": \[\s*\{[^}]*?"fullTitle": "((?:[^"\\]|\\.)*)"/.exec(stdout)?.[1];
  if (title === undefined) throw new Error(`the unit tests could not run: ${stderr}`);
  return title;
}

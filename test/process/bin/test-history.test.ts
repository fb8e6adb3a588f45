import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { History } from '../../../tools/test/history.js';
import type { Outcome } from '../../../tools/test/run.js';
import { readText } from '../../kit/source/source-tree.js';

describe('the history of test runs', () => {
  let root = '';
  let first = '';
  const passed = (name: string): Outcome => ({ name, kind: 'passed', ms: 1 });
  const failed = (name: string): Outcome => ({ name, kind: 'failed', ms: 1, reason: 'exit status 1' });

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'quorate-history-'));
    writeFileSync(join(root, '.gitignore'), readText('.gitignore'));
    git('init');
    first = commit();
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  it('keeps the last result of each suite for a later run', () => {
    record(passed('unit'), failed('lab'), passed('install'), passed('lab'), failed('install'));
    expect(new History(root).commit).to.equal(first);
    expect([...new History(root).passedAt(first)]).to.have.members(['unit', 'lab']);
  });

  it('does not count a result for another commit', () => {
    record(passed('unit'));
    const second = commit();
    expect([...new History(root).passedAt(second)]).to.deep.equal([]);
  });

  it('prefers the results at later commits to those at an earlier one', () => {
    record(passed('unit'), failed('lint'), failed('lab'));
    commit();
    record(passed('lab'), passed('lint'));
    commit();
    record(failed('lint'));
    expect([...new History(root).passedAt(first)]).to.have.members(['unit', 'lab']);
  });

  it('records no result if the tree has changed before or during the run', () => {
    const beforeChange = new History(root);
    writeFileSync(join(root, 'new.ts'), '');
    const afterChange = new History(root);
    beforeChange.record(passed('unit'));
    rmSync(join(root, 'new.ts'));
    afterChange.record(passed('lab'));
    expect(afterChange.commit).to.equal(null);
    expect([...new History(root).passedAt(first)]).to.deep.equal([]);
  });

  it('resolves only the names of commits', () => {
    const history = new History(root);
    expect([first.slice(0, 8), 'lab', '--all'].map((name) => history.resolve(name))).to.deep.equal([first, null, null]);
  });

  it('keeps the time of every file, also outside a repository', () => {
    rmSync(join(root, '.git'), { recursive: true });
    const files = [
      { file: 'a.test.ts', ms: 1.4 },
      { file: 'b.test.ts', ms: 20 },
    ];
    record({ name: 'unit', kind: 'passed', ms: 30, tally: { passed: 2, failures: [], skipped: 0, files } });
    expect(readFileSync(join(root, '.test-results/times/unit.tsv'), 'utf8')).to.equal('20\tb.test.ts\n1\ta.test.ts\n');
  });

  function record(...outcomes: readonly Outcome[]): void {
    const history = new History(root);
    for (const outcome of outcomes) history.record(outcome);
  }

  function commit(): string {
    git('add', '.');
    git('-c', 'user.name=Test', '-c', 'user.email=test@example.org', 'commit', '--allow-empty', '--message=change');
    return git('rev-parse', 'HEAD').trim();
  }

  /** Ignores the user's configuration, and the variables that Git sets for a hook. */
  function git(...args: readonly string[]): string {
    return execFileSync('git', args, {
      cwd: root,
      env: { PATH: process.env['PATH'] },
      encoding: 'utf8',
      stdio: 'pipe',
    });
  }
});

import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { History } from '../../../tools/test/history.js';
import type { Outcome } from '../../../tools/test/run.js';
import { readText } from '../../kit/source/source-tree.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('the history of test runs', () => {
  const at = useTempDirectory();
  let first = '';
  const passed = (name: string): Outcome => ({ name, kind: 'passed', ms: 1 });
  const failed = (name: string): Outcome => ({ name, kind: 'failed', ms: 1, reason: 'exit status 1' });

  beforeEach(() => {
    writeFileSync(at('.gitignore'), readText('.gitignore'));
    git('init');
    first = commit();
  });

  it('keeps the last result of each suite for a later run', () => {
    record(passed('unit'), failed('lab'), passed('install'), passed('lab'), failed('install'));
    expect(new History(at()).commit).to.equal(first);
    expect([...new History(at()).passedAt(first)]).to.have.members(['unit', 'lab']);
  });

  it('does not count a result for another commit', () => {
    record(passed('unit'));
    const second = commit();
    expect([...new History(at()).passedAt(second)]).to.deep.equal([]);
  });

  it('prefers the results at later commits to those at an earlier one', () => {
    record(passed('unit'), failed('lint'), failed('lab'));
    commit();
    record(passed('lab'), passed('lint'));
    commit();
    record(failed('lint'));
    expect([...new History(at()).passedAt(first)]).to.have.members(['unit', 'lab']);
  });

  it('records no result if the tree has changed before or during the run', () => {
    const beforeChange = new History(at());
    writeFileSync(at('new.ts'), '');
    const afterChange = new History(at());
    beforeChange.record(passed('unit'));
    rmSync(at('new.ts'));
    afterChange.record(passed('lab'));
    expect(afterChange.commit).to.equal(null);
    expect([...new History(at()).passedAt(first)]).to.deep.equal([]);
  });

  it('resolves only HEAD and the commits before it', () => {
    const names = [first.slice(0, 8), commit(), 'lab', '--all'];
    git('checkout', first);
    expect(names.map((name) => new History(at()).resolve(name))).to.deep.equal([first, null, null, null]);
  });

  it('keeps the time of every file, also outside a repository', () => {
    rmSync(at('.git'), { recursive: true });
    const files = [
      { file: 'a.test.ts', ms: 1.4 },
      { file: 'b.test.ts', ms: 20 },
    ];
    record({ name: 'unit', kind: 'passed', ms: 30, tally: { passed: 2, failures: [], skipped: 0, files } });
    expect(readFileSync(at('.test-results/times/unit.tsv'), 'utf8')).to.equal('20\tb.test.ts\n1\ta.test.ts\n');
  });

  function record(...outcomes: readonly Outcome[]): void {
    const history = new History(at());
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
      cwd: at(),
      env: { PATH: process.env['PATH'] },
      encoding: 'utf8',
      stdio: 'pipe',
    });
  }
});

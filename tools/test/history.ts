// What earlier runs leave in `.test-results/`: the result of each suite at each commit, and the times of the files.

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Outcome } from './run.js';

export class History {
  /** HEAD when the run began. Null if the tree had changes or is not a Git repository: results are then not recorded. */
  readonly commit: string | null;
  readonly #root: string;
  readonly #directory: string;
  /** Each line has a commit, a suite and its result, separated by tabs. Later lines are newer. */
  readonly #resultsFile: string;

  /** `root` is the root of the checkout. */
  constructor(root: string) {
    this.#root = root;
    this.#directory = join(root, '.test-results');
    this.#resultsFile = join(this.#directory, 'results.tsv');
    this.commit = this.#cleanHead();
  }

  /** @returns the full hash, or null if `revision` is neither HEAD nor one of its ancestors */
  resolve(revision: string): string | null {
    const hash = this.#git('rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`);
    return hash !== null && this.#git('merge-base', '--is-ancestor', hash, 'HEAD') !== null ? hash : null;
  }

  /**
   * The names of the suites whose last run at `commit`, a full hash, passed. Results at the commits since then take
   * precedence, so that a run can be resumed after each fix.
   */
  passedAt(commit: string): ReadonlySet<string> {
    const text = existsSync(this.#resultsFile) ? readFileSync(this.#resultsFile, 'utf8') : '';
    const lines = text.split('\n').map((line) => line.split('\t'));
    const since = this.#git('rev-list', '--reverse', `${commit}..HEAD`)?.split('\n') ?? [];
    const relevant = [commit, ...since].flatMap((wanted) => lines.filter(([hash]) => hash === wanted));
    const results = new Map(relevant.map(([, suite = '', result]) => [suite, result]));
    return new Set([...results].filter(([, result]) => result === 'passed').map(([suite]) => suite));
  }

  /**
   * Replaces `times/SUITE.tsv`, in which each line has the milliseconds, a file and, if known, its milliseconds of
   * processor time. Adds the result if the tree is unchanged.
   */
  record(outcome: Outcome): void {
    mkdirSync(join(this.#directory, 'times'), { recursive: true });
    if ('tally' in outcome) {
      const lines = outcome.tally.files
        .toSorted((a, b) => b.ms - a.ms)
        .map(({ file, ms, cpuMs }) => `${[Math.round(ms), file, cpuMs ?? []].flat().join('\t')}\n`);
      writeFileSync(join(this.#directory, 'times', `${outcome.name}.tsv`), lines.join(''));
    }
    if (this.commit !== null && this.commit === this.#cleanHead())
      appendFileSync(this.#resultsFile, `${this.commit}\t${outcome.name}\t${outcome.kind}\n`);
  }

  #cleanHead(): string | null {
    return this.#git('status', '--porcelain') === '' ? this.resolve('HEAD') : null;
  }

  #git(...args: string[]): string | null {
    const { status, stdout } = spawnSync('git', args, { cwd: this.#root, encoding: 'utf8' });
    return status === 0 ? stdout.trim() : null;
  }
}

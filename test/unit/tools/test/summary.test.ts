import { expect } from 'chai';
import type { Outcome } from '../../../../tools/test/run.js';
import { renderSummary } from '../../../../tools/test/summary.js';

describe('the summary of a test run', () => {
  const files = [
    { file: 'a.test.ts', ms: 1200 },
    { file: 'b.test.ts', ms: 119_600, cpuMs: 30_000 },
  ];
  const OUTCOMES: readonly Outcome[] = [
    { name: 'build', kind: 'passed', ms: 2500 },
    { name: 'lint', kind: 'passed before' },
    {
      name: 'unit',
      kind: 'failed',
      reason: 'exit status 2',
      ms: 125_000,
      tally: { passed: 7, failures: [{ title: 'a sum is right', error: 'Error: got\n3 apples' }], skipped: 1, files },
    },
    { name: 'lab', kind: 'not run', reason: 'run it as root' },
    { name: 'install', kind: 'not run', reason: 'run it as root' },
  ];

  it('shows the slowest files, the suites, the reasons and the failed tests', () => {
    expect(renderSummary(OUTCOMES).split('\n')).to.deep.equal([
      'Slowest files    Suite    Time       CPU',
      '---------------  -------  ---------  ------',
      'b.test.ts        unit     2 min 0 s  30.0 s',
      'a.test.ts        unit     1.2 s      -',
      '',
      'Suite    Result         Passed    Failed    Skipped    Time',
      '-------  -------------  --------  --------  ---------  ---------',
      'build    passed         -         -         -          2.5 s',
      'lint     passed before  -         -         -          -',
      'unit     failed         7         1         1          2 min 5 s',
      'lab      not run        -         -         -          -',
      'install  not run        -         -         -          -',
      '',
      'unit: exit status 2',
      'lab, install: run it as root',
      '',
      'Failed: a sum is right',
      '  | Error: got',
      '  | 3 apples',
      '',
    ]);
  });

  it('shows ten files, from all suites together', () => {
    const outcomes = [0, 1].map((odd): Outcome => {
      const times = Array.from({ length: 8 }, (_, at) => ({ file: `file-${2 * at + odd}`, ms: 2 * at + odd }));
      return {
        name: `suite-${odd}`,
        kind: 'passed',
        ms: 0,
        tally: { passed: 8, failures: [], skipped: 0, files: times },
      };
    });
    expect(
      renderSummary(outcomes)
        .match(/(?<=^file-)\d+/gm)
        ?.join(' '),
    ).to.equal('15 14 13 12 11 10 9 8 7 6');
  });

  it('has no line that .ci/run could take for a count of mocha', () => {
    expect(renderSummary(OUTCOMES)).not.to.match(/^\s*\d|passing|failing|pending/m);
  });
});

import { expect } from 'chai';
import { readOptions } from '../../../../tools/test/options.js';
import { SUITES } from '../../../../tools/test/suites.js';

describe('the options of the test runner', () => {
  const CHECK = ['build', 'format', 'lint', 'types', 'unit'];

  for (const [args, names] of [
    ['--stage check', CHECK],
    ['--stage test', [...CHECK, 'simulation', 'servers']],
    ['--stage all', SUITES.map(({ name }) => name)],
    ['--stage all seeds servers', ['build', 'seeds', 'servers']],
    ['--stage test ./test/lab/faults test/unit/tidy.test.ts', ['build', 'unit', 'servers']],
    ['--stage all test/lab/faults/cuts.test.ts', ['build', 'servers', 'variants']],
    ['--stage test format', ['format']],
  ] as const) {
    it(`choose the suites for ${args}`, () => {
      expect(read(args).suites.map(({ name }) => name)).to.deep.equal(names);
    });
  }

  it('are strict on request, for named suites, and in CI except for test:all', () => {
    expect(read('--stage test').isStrict).to.equal(false);
    expect(read('--stage test', { isCi: true }).isStrict).to.equal(true);
    expect(read('--stage all', { isCi: true }).isStrict).to.equal(false);
    expect(read('--stage all docker').isStrict).to.equal(true);
    expect(read('--stage all --strict').isStrict).to.equal(true);
  });

  it('resume at HEAD or at the given commit', () => {
    expect([...read('--stage all').passedBefore]).to.deep.equal([]);
    expect([...read('--stage all --resume').passedBefore]).to.deep.equal(['passed at head']);
    expect([...read('--stage all --resume v1', { commit: null }).passedBefore]).to.deep.equal(['passed at old']);
  });

  it('refuse an unknown suite, an unknown commit, and HEAD with changes', () => {
    expect(() => read('--stage all labs')).to.throw('there is no suite labs');
    expect(() => read('--stage check test/lab')).to.throw('no test of npm run check; run: npm test -- test/lab');
    expect(() => read('--stage all -g (')).to.throw('Invalid regular expression');
    expect(() => read('--stage all --resume v2')).to.throw('v2 is not a commit');
    expect(() => read('--stage all --resume', { commit: null })).to.throw('use --resume COMMIT');
  });
});

function read(args: string, { isCi = false, commit = 'head' }: { isCi?: boolean; commit?: string | null } = {}) {
  const history = {
    commit,
    resolve: (revision: string) => (revision === 'v1' ? 'old' : null),
    passedAt: (hash: string) => new Set([`passed at ${hash}`]),
  };
  return readOptions(args.split(' '), { isCi, history, write: () => undefined });
}

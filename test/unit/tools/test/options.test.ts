import { expect } from 'chai';
import { readOptions } from '../../../../tools/test/options.js';
import { SUITES } from '../../../../tools/test/suites.js';

describe('the options of the test runner', () => {
  const CHECK = ['build', 'format', 'lint', 'types', 'unit'];

  for (const [args, names] of [
    ['--stage check', CHECK],
    ['--stage test', [...CHECK, 'simulation', 'servers', 'demo']],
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
    expect(read('--stage test', { env: { CI: 'true' } }).isStrict).to.equal(true);
    expect(read('--stage all', { env: { CI: 'true' } }).isStrict).to.equal(false);
    expect(read('--stage all docker').isStrict).to.equal(true);
    expect(read('--stage all --strict').isStrict).to.equal(true);
  });

  it('resume at HEAD or at the given commit', () => {
    expect([...read('--stage all').passedBefore]).to.deep.equal([]);
    expect([...read('--stage all --resume').passedBefore]).to.deep.equal(['passed at head']);
    expect([...read('--stage all --resume v1').passedBefore]).to.deep.equal(['passed at old']);
  });

  it('refuse an unknown suite or commit, and a suite without any of the files', () => {
    expect(() => read('--stage all labs')).to.throw('there is no suite labs');
    expect(() => read('--stage check test/lab')).to.throw('no test of npm run check; run: npm test -- test/lab');
    expect(() => read('--stage all -g (')).to.throw('Invalid regular expression');
    expect(() => read('--stage all --resume v2')).to.throw('v2 is neither HEAD nor a commit before it');
    expect(() => read('--stage all lint unit test/unit')).to.throw('the suite lint has no test in test/unit');
  });

  it('refuse to resume a run that differs from the recorded ones', () => {
    expect(() => read('--stage all --resume v1', { commit: null })).to.throw('commit the changes');
    expect(() => read('--stage all test/unit --resume')).to.throw('cannot be used with files');
    expect(() => read('--stage all --resume', { env: { POSTGRES_BIN: '/opt' } })).to.throw('with POSTGRES_BIN');
  });
});

function read(args: string, { env = {}, commit = 'head' }: { env?: NodeJS.ProcessEnv; commit?: string | null } = {}) {
  const history = {
    commit,
    resolve: (revision: string) => (revision === 'v1' ? 'old' : null),
    passedAt: (hash: string) => new Set([`passed at ${hash}`]),
  };
  return readOptions(args.split(' '), { env, history, write: () => undefined });
}

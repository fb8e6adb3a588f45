import { expect } from 'chai';
import { spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { ROOT } from '../../../tools/root.js';

const BUILD = 'run --silent build';
const LOCKED = { 'node_modules/a': { version: '1.0.0' }, 'node_modules/b': { version: '2.0.0', optional: true } };

describe('bin/setup', () => {
  let root = '';
  let programs = '';

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'set up '));
    chmodSync(root, 0o755);
    programs = join(root, 'some programs');
    place('bin/setup', '');
    for (const name of ['setup', 'node-version.js']) copyFileSync(join(ROOT, 'bin', name), join(root, 'bin', name));
    place('package.json', '{"type":"module"}');
    place('package-lock.json', JSON.stringify({ packages: { '': {}, ...LOCKED } }));
    place('node_modules/.package-lock.json', JSON.stringify({ packages: LOCKED }));
    place('some programs/npm', '#!/bin/sh\necho "$@" >> npm-calls\n');
    for (const program of ['redis-server', 'redis-cli']) place(`some programs/${program}`, '#!/bin/sh\n');
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  function place(path: string, content: string): void {
    const file = join(root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content, { mode: 0o755 });
  }

  function npmCalls(): readonly string[] {
    return readFileSync(join(root, 'npm-calls'), 'utf8').trim().split('\n');
  }

  /** Runs setup with a PATH that has only the programs of the test. */
  function run(args: readonly string[], asOrdinaryUser = false) {
    const isRoot = process.getuid?.() === 0;
    const user = asOrdinaryUser && isRoot ? { uid: 65534, gid: 65534 } : {};
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(root, 'bin', 'setup'), ...args], {
      env: { PATH: programs },
      encoding: 'utf8',
      ...user,
    });
    return { status, stdout, stderr };
  }

  it('builds, and prints little, when nothing is missing', () => {
    expect(run(['redis'])).to.deep.equal({ status: 0, stdout: '', stderr: 'setup: building\n' });
    expect(npmCalls()).to.deep.equal([BUILD]);
  });

  it('prints nothing when the build exists', () => {
    place('dist/programs/quorated.js', '');
    expect(run([])).to.deep.equal({ status: 0, stdout: '', stderr: '' });
  });

  for (const [what, installed] of [
    ['are missing', undefined],
    ['have another version', { ...LOCKED, 'node_modules/a': { version: '1.0.1' } }],
    ['are incomplete', {}],
  ] as const) {
    it(`runs npm ci when packages ${what}`, () => {
      const lockFile = 'node_modules/.package-lock.json';
      if (installed === undefined) rmSync(join(root, lockFile));
      else place(lockFile, JSON.stringify({ packages: installed }));
      expect(run(['redis']).status).to.equal(0);
      const [first, ...others] = npmCalls();
      expect(first).to.match(/^ci /);
      expect(others).to.deep.equal([BUILD]);
    });
  }

  it('installs but does not build with --no-build', () => {
    rmSync(join(root, 'node_modules/.package-lock.json'));
    expect(run(['--no-build', 'redis']).status).to.equal(0);
    expect(npmCalls().map((call) => call.split(' ')[0])).to.deep.equal(['ci']);
  });

  it('does not require the optional packages of other systems', () => {
    const packages = { 'node_modules/a': LOCKED['node_modules/a'] };
    place('node_modules/.package-lock.json', JSON.stringify({ packages }));
    expect(run([]).status).to.equal(0);
    expect(npmCalls()).to.deep.equal([BUILD]);
  });

  it('fails when the build fails, and names the command that shows the reason', () => {
    place('some programs/npm', '#!/bin/sh\nexit 2\n');
    const { status, stderr } = run([]);
    expect(status).to.equal(1);
    expect(stderr).to.contain(`cd '${root}' && npm run build`);
  });

  it('tells an ordinary user the command that installs the missing packages', () => {
    rmSync(join(programs, 'redis-cli'));
    place('some programs/apt-get', '#!/bin/sh\nexit 1\n');
    const { status, stderr } = run(['redis'], true);
    expect(status).to.equal(1);
    expect(stderr).to.equal(
      'setup: missing: redis-cli. Run as root:\n' +
        '  apt-get update && apt-get install -y --no-install-recommends redis-tools\n',
    );
  });

  it('says that apt-get is missing', () => {
    rmSync(join(programs, 'redis-server'));
    const { status, stderr } = run(['redis'], true);
    expect(status).to.equal(1);
    expect(stderr).to.contain('missing: redis-server. apt-get is not available');
  });

  for (const args of [['nonsense'], ['toString'], ['redis', 'test']]) {
    it(`refuses ${args.join(' ')}`, () => {
      expect(run(args)).to.deep.equal({
        status: 1,
        stdout: '',
        stderr:
          'setup: usage: bin/setup [--no-build] [redis|postgres|patroni|bench|answers|lab|test|engines|hosts|docker|kubernetes|device|screenshots|address|package|lintian]\n',
      });
    });
  }
});

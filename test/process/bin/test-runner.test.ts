// Real mocha on tiny files. Its output goes to a file, because `.ci/run` would count it as that of these tests.

import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { basename } from 'node:path';
import { expect } from 'chai';
import { readProcStat } from '../../../src/platform/processes/proc-stat.js';
import { ROOT } from '../../../tools/root.js';
import { runMocha } from '../../../tools/test/mocha.js';
import type { Mode } from '../../../tools/test/suites.js';
import { waitFor } from '../../kit/wait-for.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const HOUR_MS = 3_600_000;
/** `spend` advances the clock that the plugin reads by an hour, beside which the real time is negligible. */
const PRELUDE = `
  import fs from 'node:fs';
  import { execSync, spawn } from 'node:child_process';
  function spend() {
    const now = performance.now.bind(performance);
    performance.now = () => now() + ${HOUR_MS};
  }`;

describe('mocha under the test runner', () => {
  const at = useTempDirectory();
  const read = (name: string): string => readFileSync(at(name), 'utf8');

  for (const mode of ['serial', 'parallel', 'isolated', 'online'] as const) {
    it(`counts the tests and measures each file with its hooks, in the mode ${mode}`, async () => {
      const files = {
        a: `describe('first', () => { before(spend); it('passes', spend); it('is skipped'); });
            describe('second', () => { describe('inner', () => { after(spend); it('passes', () => {}); }); });`,
        b: `describe('third', () => { it('fails', () => { throw new Error('no'); }); });
            describe('fourth', () => { before(() => { spend(); throw new Error('no'); }); it('is not reached', spend); });`,
      };
      const { failure, tally } = await run(files, mode);
      const isEachAlone = mode === 'isolated' || mode === 'online';
      expect(failure).to.equal(isEachAlone ? `failures in ${at('b.ts')}` : 'exit status 2');
      expect(tally).to.include({ passed: 2, skipped: 1 });
      expect(tally.failures.map(({ title, error }) => `${title}: ${error.split('\n')[0]}`)).to.deep.equal([
        'third fails: Error: no',
        'fourth "before all" hook for "is not reached": Error: no',
      ]);
      const hours = tally.files.map(({ file, ms }) => `${basename(file)} ${Math.round(ms / HOUR_MS)}`);
      expect(hours).to.have.members(['a.ts 3', 'b.ts 1']);
      const counts = [...read('output').matchAll(/(\d+) passing/g)].map(([, count]) => Number(count));
      expect(counts.reduce((sum, count) => sum + count)).to.equal(2);
    });
  }

  for (const mode of ['serial', 'parallel'] as const) {
    it(`fails a test that leaves a rejection unhandled, in the mode ${mode}`, async () => {
      // The test never calls `done`, so nothing of it remains to run after the rejection has ended it.
      const a = `it('a', (done) => { Promise.reject(new Error('lost')); });`;
      const { tally } = await run({ a, b: `it('b', () => {});` }, mode);
      expect(tally.failures.map(({ title }) => title)).to.deep.equal(['a']);
      expect(tally.failures[0]?.error).to.include('lost');
    });
  }

  it('fails if a worker crashes after its file has ended', async () => {
    // The other file keeps the run alive. With one processor both files share a worker, and that test fails instead.
    const a = `it('a', () => {
      process.on('uncaughtExceptionMonitor', () => fs.writeFileSync(process.env.SHARED + '/crashed', ''));
      setTimeout(() => Promise.reject(new Error('late')), 200);
    });`;
    const b = `it('b', async () => { while (!fs.existsSync(process.env.SHARED + '/crashed')) await new Promise((go) => setTimeout(go, 20)); });`;
    expect((await run({ a, b }, 'parallel')).tally.failures[0]?.error).to.include('late');
  });

  for (const [what, source, failure] of [
    ['passes if its tests pass', `describe('a', () => { it('passes', () => {}); });`, null],
    ['fails if a file cannot be loaded', `throw new Error('no');`, 'exit status 1'],
    ['fails if a file cannot be compiled', 'describe(', 'the tests cannot be compiled: Build failed with 1 error'],
    ['fails if a test is skipped', `it('passes', () => {}); it('is skipped');`, 'a test was skipped'],
    [
      'fails if a test exits',
      `it('a', () => {}); it('b', () => process.exit(0));`,
      'exit status 0 before the last test',
    ],
    ['fails if there is no test', '', 'no test ran'],
  ] as const) {
    it(what, async () => {
      expect((await run({ a: source })).failure?.replace(/: \S+a\.ts:.*/, '') ?? null).to.equal(failure);
    });
  }

  it('runs the tests of a module that is imported only for them', async () => {
    writeFileSync(at('package.json'), '{ "sideEffects": false }');
    writeFileSync(at('cases.ts'), `it('imported', () => {});`);
    expect((await run({ a: `import './cases.js'; it('own', () => {});` })).tally.passed).to.equal(2);
  });

  it('lets the users of an isolated file reach a checkout in a private directory, and nothing else there', () => {
    for (const name of ['checkout', 'other']) mkdirSync(at(name));
    const script = `test -d ${at('checkout')} && ! test -d ${at('other')}`;
    const asNobody = ['setpriv', '--reuid=65534', 'sh', '-c', script];
    const options = { cwd: at('checkout'), env: { ...process.env, TMPDIR: '/run' } };
    expect(spawnSync(`${ROOT}/tools/test/isolate.sh`, asNobody, options).status).to.equal(0);
    expect(spawnSync('env', asNobody).status).to.equal(1);
  });

  it('runs its exit handlers and leaves no process when it is interrupted', async () => {
    const a = `describe('a', () => {
      it('passes', () => {});
      it('never ends', (done) => {
        process.once('exit', () => fs.writeFileSync(process.env.SHARED + '/cleaned', 'yes'));
        const { pid } = spawn('sleep', ['100'], { detached: true, stdio: 'ignore' });
        fs.writeFileSync(process.env.SHARED + '/server', String(pid));
      });
    });`;
    const stop = new AbortController();
    const running = run({ a }, 'serial', stop.signal);
    await waitFor('the server', () => existsSync(at('server')), 50_000).finally(() => stop.abort());
    const { failure, tally } = await running;
    expect([failure, tally.passed, read('cleaned')]).to.deep.equal(['exit status 130', 1, 'yes']);
    await waitFor('the end of the server', () => readProcStat(Number(read('server'))) === null);
  });

  it('leaves no process when it is interrupted before a file has loaded', async () => {
    const a = `const { pid } = spawn('sleep', ['100'], { detached: true, stdio: 'ignore' });
      fs.writeFileSync(process.env.SHARED + '/server', String(pid));
      await new Promise(() => {});`;
    const stop = new AbortController();
    const running = run({ a, b: `it('b', () => {});` }, 'parallel', stop.signal);
    await waitFor('the server', () => existsSync(at('server')), 50_000).finally(() => stop.abort());
    await running;
    await waitFor('the end of the server', () => readProcStat(Number(read('server'))) === null);
  });

  it('gives an isolated file all ports, and leaves no process, namespace, mount or file of it after an interruption', async () => {
    const server = createServer().listen(6379, '127.0.0.1');
    const a = `describe('a', () => {
      it('never ends', (done) => {
        execSync('redis-server --daemonize yes --dir $TMPDIR && ip netns add left && mkdir $TMPDIR/m && mount -t tmpfs left $TMPDIR/m');
        execSync('until redis-cli PING; do sleep 0.1; done');
        fs.writeFileSync(process.env.SHARED + '/ready', process.env.TMPDIR);
      });
    });`;
    const stop = new AbortController();
    const running = run({ a }, 'isolated', stop.signal);
    await waitFor('the server', () => existsSync(at('ready'))).finally(() => stop.abort());
    await running.finally(() => server.close());
    await waitFor('the end of the server', () => spawnSync('pgrep', ['-x', 'redis-server']).status === 1);
    expect([read('ready'), '/run/netns/left'].filter((path) => existsSync(path))).to.deep.equal([]);
    expect(readFileSync('/proc/mounts', 'utf8')).not.to.match(/^left /m);
  });

  async function run(sources: Record<string, string>, mode: Mode = 'serial', stop = new AbortController().signal) {
    const files = Object.entries(sources).map(([name, source]) => {
      writeFileSync(at(`${name}.ts`), PRELUDE + source);
      return at(`${name}.ts`);
    });
    const output = openSync(at('output'), 'w');
    try {
      const env = { SHARED: at(), MOCHA_OPTIONS: '--dry-run' };
      return await runMocha({ files, mode, isShort: true }, { cwd: ROOT, stop, output, env });
    } finally {
      closeSync(output);
    }
  }
});

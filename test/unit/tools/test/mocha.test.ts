// Real mocha on tiny files. Its output goes to a file, because `.ci/run` would count it as that of these tests.

import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { expect } from 'chai';
import { readProcStat } from '../../../../tools/local-hosts/proc-stat.js';
import { runMocha } from '../../../../tools/test/mocha.js';
import { MOCHA } from '../../../../tools/test/suites.js';
import { ROOT } from '../../../kit/source/source-tree.js';
import { waitFor } from '../../../kit/wait-for.js';

const HOUR_MS = 3_600_000;
/** `spend` advances the clock that the plugin reads by an hour, beside which the real time is negligible. */
const PRELUDE = `
  const fs = require('node:fs');
  function spend() {
    const now = performance.now.bind(performance);
    performance.now = () => now() + ${HOUR_MS};
  }`;

describe('mocha under the test runner', () => {
  let directory = '';
  const read = (name: string): string => readFileSync(join(directory, name), 'utf8');

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-mocha-'));
  });

  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  for (const [mode, flags] of [
    ['in one process', []],
    ['with --parallel', ['--parallel', '--jobs', '2']],
  ] as const) {
    it(`counts the tests and measures each file with its hooks, ${mode}`, async () => {
      const files = {
        a: `describe('first', () => { before(spend); it('passes', spend); it('is skipped'); });
            describe('second', () => { describe('inner', () => { after(spend); it('passes', () => {}); }); });`,
        b: `describe('third', () => { it('fails', () => { throw new Error('no'); }); });
            describe('fourth', () => { before(() => { spend(); throw new Error('no'); }); it('is not reached', spend); });`,
      };
      const { failure, tally } = await run(files, flags);
      expect(failure).to.equal('exit status 2');
      expect(tally).to.include({ passed: 2, failed: 2, skipped: 1 });
      const hours = tally.files.map(({ file, ms }) => `${basename(file)} ${Math.round(ms / HOUR_MS)}`);
      expect(hours).to.have.members(['a.cjs 3', 'b.cjs 1']);
      expect(
        read('output')
          .match(/\d+ (?:passing|pending|failing)/g)
          ?.join(),
      ).to.equal('2 passing,1 pending,2 failing');
    });
  }

  for (const [what, source, failure] of [
    ['passes if its tests pass', `describe('a', () => { it('passes', () => {}); });`, null],
    ['fails if a file cannot be loaded', `throw new Error('no');`, 'exit status 1'],
    ['fails if there is no test', '', 'no test ran'],
  ] as const) {
    it(what, async () => {
      expect((await run({ a: source })).failure).to.equal(failure);
    });
  }

  it('runs its exit handlers and leaves no process when it is interrupted', async () => {
    const a = `describe('a', () => {
      it('passes', () => {});
      it('never ends', (done) => {
        process.once('exit', () => fs.writeFileSync(__dirname + '/cleaned', 'yes'));
        const { pid } = require('node:child_process').spawn('sleep', ['100'], { detached: true, stdio: 'ignore' });
        fs.writeFileSync(__dirname + '/server', String(pid));
      });
    });`;
    const stop = new AbortController();
    const running = run({ a }, [], stop.signal);
    await waitFor('the server', () => existsSync(join(directory, 'server')), 50_000).finally(() => stop.abort());
    const { failure, tally } = await running;
    expect([failure, tally.passed, read('cleaned')]).to.deep.equal(['exit status 130', 1, 'yes']);
    await waitFor('the end of the server', () => readProcStat(Number(read('server'))) === null);
  });

  async function run(
    files: Record<string, string>,
    flags: readonly string[] = [],
    stop = new AbortController().signal,
  ) {
    for (const [name, source] of Object.entries(files)) writeFileSync(join(directory, `${name}.cjs`), PRELUDE + source);
    const output = openSync(join(directory, 'output'), 'w');
    try {
      return await runMocha(['node', MOCHA, ...flags, join(directory, '*.cjs')], { cwd: ROOT, stop, output });
    } finally {
      closeSync(output);
    }
  }
});

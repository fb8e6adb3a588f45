import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { createRunCommand } from '../../../../src/platform/processes/run-command.js';
import { readProcStat } from '../../../../src/platform/processes/proc-stat.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { waitFor } from '../../../kit/wait-for.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const run = createRunCommand({ timers });

describe('a command', () => {
  const at = useTempDirectory();

  /** A script that starts a daemon, records its PID and hangs. */
  const waiting = () => ['/bin/sh', '-c', `(setsid sleep 60 & echo $! >${at('pid')}); sleep 60`];
  const pid = () => Number(readFileSync(at('pid'), 'utf8'));
  const isAlive = () => readProcStat(pid()) !== null;

  it('runs without a shell and reports the start of standard error on failure', async () => {
    expect(await run([process.execPath, '-e', 'process.exit(0)', '$(false)'], 5000)).to.equal(null);
    const failing = [process.execPath, '-e', 'console.error("no such region\\nat all"); process.exit(3)'];
    expect(await run(failing, 5000)).to.equal(`${process.execPath}: no such region`);
    expect(await run(['/bin/sh', '-c', 'exit 3'], 5000)).to.equal('/bin/sh: exited with 3');
    expect(await run(['/bin/sh', '-c', 'kill -9 $$'], 5000)).to.equal('/bin/sh: exited with SIGKILL');
    expect(await run(['/nothing/here'], 5000)).to.include('ENOENT');
    expect(await run([], 5000)).to.equal('there is no command');
  });

  it('succeeds even if a descendant holds its output open', async () => {
    expect(await run(['/bin/sh', '-c', `sleep 60 & echo $! >${at('pid')}`], 5000)).to.equal(null);
    expect(isAlive()).to.equal(true);
    process.kill(pid());
  });

  it('is killed with its descendants on timeout', async () => {
    expect(await run(waiting(), 1000)).to.equal('/bin/sh: timed out after 1000 ms');
    expect(isAlive()).to.equal(false);
  });

  it('is killed with its descendants on cancellation, and does not start if already cancelled', async () => {
    const control = new AbortController();
    const running = run(waiting(), 5000, control.signal);
    await waitFor('the program to run', () => pid() > 0);
    control.abort();
    expect(await running).to.include('cancelled');
    expect(isAlive()).to.equal(false);
    expect(await run(['/bin/sh', '-c', `echo >${at('begun')}`], 5000, control.signal)).to.include('cancelled');
    expect(existsSync(at('begun'))).to.equal(false);
  });
});

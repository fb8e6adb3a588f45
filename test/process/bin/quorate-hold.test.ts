import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { waitFor } from '../../kit/wait-for.js';
import { SOON_MS } from '../../kit/soon.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

/** The program may be preempted between reading the clock and going to sleep. */
const OVERSLEEP_SECONDS = 1;
/** For a deadline before which the test must take another step. */
const LATER_MS = 3000;
const NOBODY = 65534;

describe('quorate-hold', () => {
  const at = useTempDirectory();
  let file: string;
  let child: ChildProcessWithoutNullStreams;
  let said: string;
  let complaint: string;

  beforeEach(() => {
    file = at('g.hold');
    [said, complaint] = ['', ''];
    put('1\n');
    const [program, ...words] = launcherFor('quorate-hold').command;
    start(spawn(program, [...words, file]));
  });

  function start(started: ChildProcessWithoutNullStreams): void {
    child = started;
    child.stdout.on('data', (piece: Buffer) => void (said += String(piece)));
    child.stderr.on('data', (piece: Buffer) => void (complaint += String(piece)));
  }

  afterEach(async () => {
    child.kill('SIGKILL');
    await ended();
  });

  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const ended = (): Promise<void> => waitFor('its end', hasEnded, SOON_MS);
  const gone = (): Promise<void> => waitFor('the file to be removed', () => !existsSync(file), SOON_MS);

  /** Writes the track file as the monitor does. */
  function put(text: string): void {
    writeFileSync(`${file}.new`, text);
    renameSync(`${file}.new`, file);
  }

  /** Sends one command for each delay, in one write. @returns the last deadline, in seconds of /proc/uptime */
  async function order(...delaysMs: readonly number[]): Promise<number> {
    const deadlines = delaysMs.map(uptimeAfter);
    const lines = `${deadlines.join('\n')}\n`;
    child.stdin.write(lines);
    await waitFor('the order to be confirmed', () => said.endsWith(lines));
    return Number(deadlines.at(-1));
  }

  const isAsleep = (): boolean => !hasEnded() && readFileSync(`/proc/${child.pid}/stat`, 'utf8').includes(') S ');
  const uptime = (): number => Number(uptimeAfter(0));

  /** A busy machine may keep the program waiting for a processor, but cannot make it sleep beyond its deadline. */
  async function expectAt(deadline: number, what: string, isDone: () => boolean): Promise<void> {
    let hasOverslept = false;
    await waitFor(what, () => {
      hasOverslept ||= uptime() > deadline + OVERSLEEP_SECONDS && isAsleep() && !isDone();
      return isDone();
    });
    expect(uptime()).to.be.at.least(deadline);
    expect(hasOverslept, 'asleep after the deadline').to.equal(false);
  }
  const expectGoneAt = (deadline: number) => expectAt(deadline, 'the file to be removed', () => !existsSync(file));

  it('removes the file at the given time, not before, and waits for the next command', async () => {
    await expectGoneAt(await order(300));
    put('1\n');
    await order(100);
    await gone();
    expect(hasEnded()).to.equal(false);
  });

  it('follows only the latest command', async () => {
    await order(60_000);
    await expectGoneAt(await order(100, 600));
  });

  it('removes a file that was replaced, as long as its monitor runs', async () => {
    await order(LATER_MS);
    put('1\n');
    await gone();
  });

  it('removes the file after its monitor has exited, and then exits', async () => {
    const deadline = await order(300);
    child.stdin.end();
    await expectGoneAt(deadline);
    await ended();
    expect([child.exitCode, complaint]).to.deep.equal([0, '']);
  });

  it('does not remove a file that another monitor has written since then', async () => {
    const deadline = await order(LATER_MS);
    child.stdin.end();
    await waitFor('it to have heard of the end', () => child.stdin.writableFinished && isAsleep());
    put('1\n');
    await expectAt(deadline, 'its end', hasEnded);
    expect(existsSync(file)).to.equal(true);
  });

  for (const [what, text] of [
    ['has the number 0', '0\n'],
    ['has no number', ''],
  ] as const) {
    it(`exits together with its monitor if the file ${what}`, async () => {
      await order(60_000);
      put(text);
      child.stdin.end();
      await ended();
      expect([child.exitCode, existsSync(file)]).to.deep.equal([0, true]);
    });
  }

  it('exits together with its monitor if the file is missing', async () => {
    await order(60_000);
    rmSync(file);
    child.stdin.end();
    await ended();
    expect([child.exitCode, complaint]).to.deep.equal([0, '']);
  });

  it('does not wait after its monitor exits if it gets a signal', async () => {
    await order(60_000);
    child.kill('SIGTERM');
    child.stdin.end();
    await gone();
    await ended();
  });

  it('tries again if the file cannot be removed', async () => {
    child.kill('SIGKILL');
    await ended();
    // Root may write everywhere, and other users may not be able to read the directory of the program.
    const isRoot = process.getuid?.() === 0;
    const [program, source = ''] = launcherFor('quorate-hold').command;
    copyFileSync(source, at('program'));
    chmodSync(at(), 0o555);
    start(spawn(program, [at('program'), file], isRoot ? { uid: NOBODY } : {}));
    await order(100);
    await waitFor('its words', () => complaint.includes('Permission denied'));
    chmodSync(at(), 0o777);
    await gone();
  });

  it('exits if a command is not a time', async () => {
    child.stdin.write('soon\n');
    await ended();
    await waitFor('its words', () => complaint === "'soon' is not a time\n");
  });
});

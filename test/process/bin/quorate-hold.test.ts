import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { SOON_MS } from '../../kit/soon.js';

/** /proc/uptime has two decimal places. */
const COARSE_MS = 15;
/** The delay that is allowed on a busy machine. */
const LATE_MS = 1000;
const NOBODY = 65534;

describe('quorate-hold', () => {
  let dir: string;
  let file: string;
  let child: ChildProcessWithoutNullStreams;
  let said: string;
  let complaint: string;

  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'quorate-hold-'));
    file = join(dir, 'g.hold');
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
    rmSync(dir, { recursive: true });
  });

  const hasEnded = (): boolean => child.exitCode !== null || child.signalCode !== null;
  const ended = (): Promise<void> => waitFor('its end', hasEnded, SOON_MS);
  const gone = (): Promise<void> => waitFor('the file to be removed', () => !existsSync(file), SOON_MS);

  /** Writes the track file as the monitor does. */
  function put(text: string): void {
    writeFileSync(`${file}.new`, text);
    renameSync(`${file}.new`, file);
  }

  /** @returns the time in the command, on the clock of the test */
  async function order(afterMs: number): Promise<number> {
    const dueMs = timers.nowMs() + afterMs;
    const line = `${uptimeAfter(afterMs)}\n`;
    child.stdin.write(line);
    await waitFor('the order to be confirmed', () => said.endsWith(line));
    return dueMs;
  }

  it('removes the file at the given time, not before, and waits for the next command', async () => {
    const dueMs = await order(300);
    await gone();
    expect(timers.nowMs() - dueMs).to.be.within(-COARSE_MS, LATE_MS);
    put('1\n');
    await order(100);
    await gone();
    expect(hasEnded()).to.equal(false);
  });

  it('follows only the latest command', async () => {
    await order(1000);
    const dueMs = await order(1400);
    await gone();
    expect(timers.nowMs() - dueMs).to.be.within(-COARSE_MS, LATE_MS);
  });

  it('removes a file that was replaced, as long as its monitor runs', async () => {
    await order(1000);
    put('1\n');
    await gone();
  });

  it('removes the file after its monitor has exited, and then exits', async () => {
    const dueMs = await order(300);
    child.stdin.end();
    await gone();
    expect(timers.nowMs() - dueMs).to.be.within(-COARSE_MS, LATE_MS);
    await ended();
    expect([child.exitCode, complaint]).to.deep.equal([0, '']);
  });

  it('does not remove a file that another monitor has written since then', async () => {
    const dueMs = await order(1200);
    child.stdin.end();
    await waitFor('it to have heard of the end', () => timers.nowMs() > dueMs - 600);
    put('1\n');
    await ended();
    expect(timers.nowMs() - dueMs).to.be.within(-COARSE_MS, LATE_MS);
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
    copyFileSync(source, join(dir, 'program'));
    chmodSync(dir, 0o555);
    start(spawn(program, [join(dir, 'program'), file], isRoot ? { uid: NOBODY } : {}));
    await order(100);
    await waitFor('its words', () => complaint.includes('Permission denied'));
    chmodSync(dir, 0o777);
    await gone();
  });

  it('exits if a command is not a time', async () => {
    child.stdin.write('soon\n');
    await ended();
    await waitFor('its words', () => complaint === "'soon' is not a time\n");
  });
});

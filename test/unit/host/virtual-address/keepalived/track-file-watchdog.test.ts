import { existsSync } from 'node:fs';
import { expect } from 'chai';
import {
  openTrackFileWatchdog,
  type TrackFileWatchdog,
} from '../../../../../src/host/virtual-address/keepalived/track-file.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { listLog } from '../../../../kit/list-log.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

const ECHO = "process.stdin.on('data', (bytes) => process.stdout.write(bytes));";
const SILENT = 'process.stdin.resume();';
const CRASHING = "process.stdin.once('data', () => { process.stderr.write('by ' + process.pid); process.exit(3); });";
/** Works for a moment after its input has ended, and then writes its file. */
const BUSY = `
process.stdin.resume();
process.stdin.on('end', () => setTimeout(() => require('node:fs').writeFileSync(process.argv[1], 'done'), 200));
`;

describe('the watchdog of a track file', () => {
  const at = useTempDirectory();
  const opened: TrackFileWatchdog[] = [];

  function open(script: string, trackFile = '/run/g.hold') {
    const timers = createManualTimers();
    const launcher = { name: 'quorate-hold', command: [process.execPath, '-e', script], socket: null } as const;
    const watchdog = openTrackFileWatchdog({ trackFile, timers, log: listLog([]), launcher });
    opened.push(watchdog);
    return { watchdog, timers };
  }

  afterEach(() => Promise.all(opened.splice(0).map((watchdog) => watchdog.close())));

  it('has accepted a deadline once it echoes it', async () => {
    const { watchdog } = open(ECHO);
    expect(await Promise.all([watchdog.arm(100), watchdog.arm(200)])).to.deep.equal([null, null]);
  });

  it('is kept while it is slow to start', async () => {
    const { watchdog, timers } = open(ECHO);
    const first = watchdog.arm(100);
    timers.advance(9000);
    expect(await first).to.equal('quorate-hold does not answer');
    expect(await watchdog.arm(200)).to.equal(null);
  });

  it('is replaced when it does not respond', async () => {
    const { watchdog, timers } = open(SILENT);
    timers.advance(10_000);
    const orders = [watchdog.arm(100), watchdog.arm(200)];
    timers.advance(500);
    const text = 'quorate-hold does not answer';
    expect(await Promise.all(orders)).to.deep.equal([text, text]);
    expect(await watchdog.arm(300)).to.match(/^quorate-hold: (it exited with SIGKILL|its input is closed)$/);
  });

  it('has not accepted a deadline if it exits before echoing it, and is restarted for the next one', async () => {
    const { watchdog, timers } = open(CRASHING);
    const first = await watchdog.arm(100);
    expect(first).to.match(/^quorate-hold: by \d+$/);
    expect(await watchdog.arm(100)).to.equal(first);
    timers.advance(500);
    expect(await watchdog.arm(100))
      .to.match(/^quorate-hold: by \d+$/)
      .and.not.equal(first);
  });

  it('keeps running if it still has work after the monitor exits', async () => {
    const { watchdog, timers } = open(BUSY, at('g.hold'));
    const closing = watchdog.close();
    timers.advance(500);
    await closing;
    expect(existsSync(at('g.hold'))).to.equal(false);
    await waitFor('the guard to do it', () => existsSync(at('g.hold')));
  });
});

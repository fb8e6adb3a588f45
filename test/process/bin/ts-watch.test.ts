import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect } from 'chai';
import { startHttpBed, type HttpBed } from '../../kit/monitor/http-bed.js';
import { waitFor } from '../../kit/wait-for.js';

const TS = join(import.meta.dirname, '../../../bin/ts');
const GIVEN_BACK = '\u001B[?7h\u001B[?25h\u001B[?1049l';

describe('bin/ts watch', () => {
  let bed: HttpBed;
  before(async () => {
    bed = await startHttpBed();
  });
  after(() => bed.server.close());

  /** Runs it in a pseudo terminal until the table is there, ends it, and returns everything that was written. */
  async function runUntilEnd(end: (type: (keys: string) => void, pid: number) => void): Promise<string> {
    const watch = `"${process.execPath}" "${TS}" watch --monitor 127.0.0.1:${bed.server.port}`;
    const command = `stty rows 24 cols 80; stty -g; sh -c 'echo "pid $$"; exec "$@"' sh ${watch}; echo "exit code $?"; stty -g`;
    const child = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], {
      stdio: ['pipe', 'pipe', 'inherit'],
      env: { ...process.env, TERM: 'xterm' },
    });
    let written = '';
    child.stdout.on('data', (chunk: Buffer) => (written += chunk.toString()));
    await waitFor('the table', () => /\n.*> 10\.0\.0\.5 {2}master/.test(written));
    end((keys) => child.stdin.write(keys), Number(/pid (\d+)/.exec(written)?.[1]));
    await once(child, 'close');
    return written;
  }

  for (const [how, end, exitCode] of [
    ['q', (type) => type('q'), 0],
    ['SIGTERM', (_type, pid) => process.kill(pid, 'SIGTERM'), 143],
    ['SIGHUP', (_type, pid) => process.kill(pid, 'SIGHUP'), 129],
  ] as const satisfies readonly (readonly [string, Parameters<typeof runUntilEnd>[0], number])[]) {
    it(`restores the terminal after ${how}`, async () => {
      const lines = (await runUntilEnd(end)).split('\r\n');
      expect(lines.at(-3)).to.match(new RegExp(`exit code ${exitCode}$`));
      expect(lines.at(-3)?.includes(GIVEN_BACK)).to.equal(true);
      expect(lines.at(-2)).to.equal(lines[0]);
    });
  }
});

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { readProcStat } from '../../../src/platform/processes/proc-stat.js';
import { ProcessTree, type ProcessTreeOptions } from '../../../src/platform/processes/process-tree.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { completeLines } from '../../kit/complete-lines.js';

/** Starts a plain child, one in a process group of its own, and a daemon that ignores SIGTERM. Each writes its PID. */
const SCRIPT = `work='echo $$ >> pids; exec sleep 60'
  sh -c "$work" & timeout 60 sh -c "$work" & (setsid sh -c "trap '' TERM; $work" &)
  sleep 60`;

describe('a program under a guard', () => {
  const at = useTempDirectory();
  let tree: ProcessTree;
  const pids = () => completeLines(at('pids')).map(Number);
  const living = () => pids().filter((pid) => readProcStat(pid) !== null);
  async function start(mode: ProcessTreeOptions['mode']): Promise<void> {
    const outputs = ['ignore', 'ignore'] as const;
    tree = new ProcessTree({ command: ['sh', '-c', SCRIPT], mode, timeoutMs: null, outputs, directory: at(), timers });
    await waitFor('three processes', () => living().length === 3);
  }

  afterEach(async () => {
    tree.killAfter(0);
    await tree.ended;
  });

  // A command never has a cgroup.
  for (const mode of ['leased', 'command'] as const) {
    it(`leaves no process behind after its timeout, in ${mode} mode`, async () => {
      await start(mode);
      tree.killAfter(30);
      expect(await tree.ended).to.deep.equal({ kind: 'killed', signal: 9 });
      expect(living()).to.deep.equal([]);
    });

    it(`leaves no process behind when its caller exits, in ${mode} mode`, async () => {
      await start(mode);
      tree.guard.stdio[3]?.destroy();
      await tree.ended;
      expect(living()).to.deep.equal([]);
    });
  }

  it('leaves no process behind after SIGTERM', async () => {
    await start('leased');
    tree.terminate();
    expect(await tree.ended).to.deep.equal({ kind: 'killed', signal: 15 });
    expect(living()).to.deep.equal([]);
  });

  it('is killed by the kernel when its guard is killed', async () => {
    await start('command');
    const fds = `/proc/${tree.guard.pid}/fd`;
    /** Counts the pipes of which the guard holds both ends. */
    const armed = (): number => {
      try {
        const links = readdirSync(fds).map((fd) => readlinkSync(join(fds, fd)));
        return links.filter((link, index) => link.startsWith('pipe:') && links.indexOf(link) < index).length;
      } catch {
        return 0;
      }
    };
    await waitFor('a pipe for each of the three process groups', () => armed() === 3);
    tree.guard.kill('SIGKILL');
    expect(await tree.ended).to.deep.equal({ kind: 'guardLost', reason: 'its guard exited with SIGKILL' });
    await waitFor('the end of all processes', () => living().length === 0);
  });

  it('has a cgroup where one can be created, which is empty and gone after its guard was killed', async () => {
    await start('leased');
    const root = ['/sys/fs/cgroup', '/sys/fs/cgroup/unified'].find((each) => existsSync(`${each}/cgroup.controllers`));
    const cgroupOf = (pid: number | undefined) =>
      `${root}${/^0::(.*)/m.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.[1]}`;
    const own = cgroupOf(process.pid);
    const cgroup = join(own, `quorate-guard-${tree.guard.pid}`);
    const canCreate = spawnSync('test', ['-w', own]).status === 0;
    expect(pids().map(cgroupOf)).to.deep.equal(Array(3).fill(canCreate ? cgroup : own));
    tree.guard.kill('SIGKILL');
    await tree.ended;
    await waitFor('the end of all processes', () => living().length === 0);
    expect(existsSync(cgroup)).to.equal(false);
  });
});

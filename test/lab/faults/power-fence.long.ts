import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLabWithClients, expectRecovery } from '../../kit/lab/use-lab.js';

/** The power switch of the lab. The file of a host has the PIDs of its processes; without that file the switch fails. */
const SWITCH = 'echo "$1" >> "$0/asked"; pids=$(cat "$0/$1") || exit 1; kill -KILL $pids; true';

describe('power fencing, without the watchdog,', () => {
  const dir = join(tmpdir(), `quorate-power-${process.pid}`);
  const power_fence = { command: ['sh', '-c', SWITCH, dir, '{host}'], check: ['true'] };
  const asked = (): string => (existsSync(join(dir, 'asked')) ? readFileSync(join(dir, 'asked'), 'utf8') : '');
  let lab: Lab;
  let master: LabHost;

  useLabWithClients({ program: quoratedProgram({ watchdog: false, power_fence }) }, (opened, first) => {
    lab = opened;
    master = first;
    mkdirSync(dir);
  });

  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  it('leaves the host on when only its server has crashed', async () => {
    const killedMs = lab.signalServer(master.number, 'SIGKILL');
    await lab.waitForAcknowledged('following', { sinceMs: killedMs + 100 });
    expect(asked()).to.equal('');
  });

  it('promotes no server until the host of a master without a monitor is off', async () => {
    const pid = master.server?.pid();
    master.monitor.kill('SIGKILL');
    lab.cut(between([master.number], lab.others(master.number)));
    await lab.waitFor('two attempts', () => (asked().split(master.address).length > 2 ? null : asked()));
    for (const { number } of lab.hosts.filter((host) => host !== master)) {
      expect(await lab.host(number).ask('redis', 'ROLE')).to.deep.include('slave');
    }
    const repairedMs = sharedNowMs();
    writeFileSync(join(dir, master.address), String(pid));
    await lab.waitForAcknowledged('following', { sinceMs: repairedMs });
    await master.server?.ended();
    await expectRecovery(lab);
  });
});

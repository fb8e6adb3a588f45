import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { sharedNowMs } from '../clients/client-plan.js';
import type { Lab } from '../kit/lab.js';
import type { LabHost } from '../hosts/lab-host.js';
import { quoratedProgram } from '../hosts/monitor-program.js';
import { documentOf } from '../kit/settling.js';
import { expectSound } from '../kit/soundness.js';
import { useLabWithClients } from '../kit/use-lab.js';

describe('processes that hang or end', () => {
  let lab: Lab;
  let master: LabHost;

  useLabWithClients({ program: quoratedProgram() }, (opened, first) => {
    lab = opened;
    master = first;
  });

  const other = () => lab.host(master.number === 1 ? 2 : 1);
  const waitForStatus = (wanted: string) =>
    lab.waitFor(`the status "${wanted}"`, async () => {
      const { servers } = await documentOf(other());
      const status = servers.find(({ host }) => host === master.address)?.status.text;
      return status === wanted ? null : `it is ${status}`;
    });

  it('do not leave two masters when a hung master continues', async () => {
    const hungMs = lab.signalServer(master.number, 'SIGSTOP');
    await lab.waitForAcknowledged('following', { sinceMs: hungMs + 500 });
    const wokenMs = sharedNowMs();
    lab.server(master.number).kill('SIGCONT');
    await lab.waitForAcknowledged('following', { sinceMs: wokenMs + 500 });
    expect((await lab.master()).number).not.to.equal(master.number);
    await lab.mend();
    await lab.settle();
    await expectSound(lab);
  });

  it('do not leave two masters when a hung master continues that could not be killed in time', async () => {
    const killer = execFileSync('pgrep', ['-P', String(master.monitor.pid()), '-f', 'quorate-process']);
    process.kill(Number(killer), 'SIGSTOP');
    const hungMs = lab.signalServer(master.number, 'SIGSTOP');
    await lab.waitForAcknowledged('following', { sinceMs: hungMs + 500 });
    await lab.mend();
    await lab.settle();
    await expectSound(lab);
  });

  it('leave the old master as a replica after a restart of its host', async () => {
    const crashedMs = sharedNowMs();
    await lab.crash(master.number);
    await lab.waitForAcknowledged('following', { sinceMs: crashedMs + 100 });
    await lab.boot(master.number);
    await lab.settle();
    expect(await master.ask('redis', 'ROLE')).to.deep.include('slave');
    await expectSound(lab);
  });

  for (const [what, ending, coming] of [
    ['ended', 'SIGKILL', null],
    ['hung', 'SIGSTOP', 'SIGCONT'],
  ] as const) {
    it(`leave a master whose monitor has ${what} unguarded but writable, until the monitor is back`, async () => {
      master.monitor.kill(ending);
      await waitForStatus('unguarded');
      const unguardedMs = sharedNowMs();
      await lab.waitForAcknowledged('beside', { by: master.number, sinceMs: unguardedMs + 1500 });
      if (coming === null) await master.monitor.restart();
      else master.monitor.kill(coming);
      await lab.settle();
      const settledMs = sharedNowMs();
      await lab.waitForAcknowledged('beside', { by: master.number, sinceMs: settledMs });
      expect((await lab.master()).number).to.equal(master.number);
      await expectSound(lab);
    });
  }
});

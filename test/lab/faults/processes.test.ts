import { execFileSync } from 'node:child_process';
import { expect } from 'chai';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import type { Lab } from '../../kit/lab/lab.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { expectRecovery, expectSound, useLabWithClients } from '../../kit/lab/use-lab.js';

describe('processes that hang or exit', () => {
  let lab: Lab;
  let master: LabHost;

  useLabWithClients(
    { program: quoratedProgram({ replica_timeout: '3s' }) },
    (opened, first) => ([lab, master] = [opened, first]),
  );

  it('leave a stopped master its process, which acknowledges no queued write after it was replaced', async () => {
    const pid = master.server?.pid();
    lab.signalServer(master.number, 'SIGSTOP');
    await lab.waitForSuccessor(master.number);
    // The client may have asked another monitor.
    await lab.waitFor('another master', async () => ((await lab.master()) === master ? 'it is the same' : null));
    await lab.repair();
    await lab.settle();
    await lab.waitForAcknowledged('following', { sinceMs: sharedNowMs() + 500 });
    await expectSound(lab);
    expect(master.server?.pid()).to.equal(pid);
  });

  it('do not leave two masters when a hung master whose process could not be inspected resumes @long', async () => {
    const helpers = execFileSync('pgrep', ['-P', String(master.monitor.pid()), '-f', 'quorate-process']);
    for (const pid of String(helpers).trim().split('\n')) process.kill(Number(pid), 'SIGSTOP');
    const hungMs = lab.signalServer(master.number, 'SIGSTOP');
    await lab.waitForAcknowledged('following', { sinceMs: hungMs + 500 });
    await expectRecovery(lab);
  });

  it('do not leave two masters when the monitor of the master ends and its host is cut off at once', async () => {
    const pid = master.server?.pid();
    master.monitor.kill('SIGKILL');
    lab.cut(between([master.number], lab.others(master.number)));
    await lab.waitForSuccessor(master.number);
    await lab.waitForAcknowledged('following', { sinceMs: sharedNowMs() + 300 });
    await expectRecovery(lab);
    expect(master.server?.pid(), 'a server behind the watchdog is not taken for one that hangs').to.equal(pid);
  });
});

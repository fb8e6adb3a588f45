import { expect } from 'chai';
import { startBothClients, type Lab } from '../../kit/lab/lab.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { expectSound, useLab } from '../../kit/lab/use-lab.js';

const ARBITER = 3;

describe('two servers and an arbiter', () => {
  let lab: Lab;

  useLab({ program: quoratedProgram({ replica_timeout: '1s' }), servers: 2, arbiters: 1 }, (opened) => (lab = opened));

  it('fail over to the second server when the first is cut off', async () => {
    await startBothClients(lab, 1);
    const cutMs = lab.cut(between([1], lab.others(1)));
    await lab.waitForAcknowledged('following', { by: 2, sinceMs: cutMs });
    lab.heal();
    await lab.settle();
    expect((await lab.master()).number).to.equal(2);
    await expectSound(lab);
  });

  it('keep their master without the arbiter, and do not fail over when the master is lost as well', async () => {
    const master = await lab.master();
    const replica = lab.host(3 - master.number);
    await lab.startClient('following', { on: lab.clientHost });
    await lab.waitForAcknowledged('following', { by: master.number });
    await lab.crash(ARBITER);
    const alone = sharedNowMs();
    await lab.waitForAcknowledged('following', { by: master.number, sinceMs: alone + 1500 });
    await lab.crash(master.number);
    await lab.waitFor('the other monitor to be without a quorum', async () => {
      const told = await replica
        .ask('resp', 'SENTINEL', 'CKQUORUM', 'telemetry')
        .catch((error: unknown) => String(error));
      return String(told).includes('NOQUORUM') ? null : String(told);
    });
    expect(await replica.ask('redis', 'ROLE')).to.deep.include('slave');
    await lab.boot(ARBITER);
    await lab.waitForAcknowledged('following', { by: replica.number, sinceMs: alone });
    await lab.boot(master.number);
    await lab.settle();
    await expectSound(lab);
  });
});

import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { startBothClients, type Lab } from '../../kit/lab/lab.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { useLab, expectRecovery } from '../../kit/lab/use-lab.js';
import { closeServerPort, floodMonitors, slowDisk, slowDisks, stopSaving } from '../../kit/lab/persistent-faults.js';

describe('a group with a lasting fault', () => {
  let lab: Lab;

  useLab({ program: quoratedProgram() }, (opened) => (lab = opened));

  /** Loses the master, and waits until a client writes to another one while the fault lasts. */
  async function expectAnotherMaster(lose: (master: number) => Promise<void> | void): Promise<void> {
    const old = (await lab.master()).number;
    await startBothClients(lab, old);
    await lose(old);
    await lab.waitForSuccessor(old, { timeoutMs: 45_000 });
    await expectRecovery(lab);
  }

  it('refuses no write while only the disk of the master’s monitor is slow', async () => {
    const { number } = await lab.master();
    await startBothClients(lab, number);
    // Each write to the disk takes as long as a lease.
    slowDisk(lab, number, 5000);
    await pause(timers, 15_000);
    const refused = lab.writes().filter(({ outcome }) => outcome !== 'acknowledged');
    expect(refused).to.deep.equal([]);
    expect((await lab.master()).number).to.equal(number);
    await expectRecovery(lab);
  });

  it('replaces a master that refuses writes because it cannot save', () =>
    expectAnotherMaster((master) => stopSaving(lab, master)));

  it('replaces a master whose port is closed while disks are slow and unauthenticated clients flood the monitors', () =>
    expectAnotherMaster((master) => {
      slowDisks(lab);
      floodMonitors(lab);
      closeServerPort(lab, master);
    }));
});

import { expect } from 'chai';
import { startBothClients, type Lab } from '../../kit/lab/lab.js';
import { between, oneWay } from '../../kit/lab/hosts/cut.js';
import { savedEntriesOf } from '../../kit/lab/writes/saved-writes.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { expectSound, useLab, waitForConfiguredLease } from '../../kit/lab/use-lab.js';

/** The lease, and time for a cut and an answer on a busy machine. After that the old master acknowledges no write. */
const REFUSED_WITHIN_MS = 1100;

describe('hosts that are cut off', () => {
  let lab: Lab;

  useLab({ program: quoratedProgram() }, (opened) => (lab = opened));

  it('leave one master when the old one is alone with a client: it refuses writes within the lease', async () => {
    const old = (await lab.master()).number;
    await startBothClients(lab, old);
    await waitForConfiguredLease(lab);
    const cutMs = lab.cut(between([old], lab.others(old)));
    await lab.waitFor('the old master to refuse', () => firstRefusal(lab, cutMs));
    await lab.waitForAcknowledged('following', { sinceMs: cutMs + REFUSED_WITHIN_MS });
    const last = lab.writes('beside').findLast(({ outcome }) => outcome === 'acknowledged');
    expect((last?.endedMs ?? 0) - cutMs).to.be.below(REFUSED_WITHIN_MS);
    lab.heal();
    await lab.settle();
    expect((await lab.master()).number).not.to.equal(old);
    // The monitor of the new master reaches the old server before it hears from that host's monitor. Even so, only one of
    // the two monitors saves the diverged writes.
    expect(lab.hosts.flatMap(({ dir }) => savedEntriesOf(dir))).to.have.length(1);
    await expectSound(lab);
  });

  it('leave one master when only the packets from the master are lost', async () => {
    const old = (await lab.master()).number;
    await startBothClients(lab, old);
    const cutMs = lab.cut(oneWay([old], lab.others(old)));
    await lab.waitFor('the old master to refuse', () => firstRefusal(lab, cutMs));
    await lab.waitForAcknowledged('following', { sinceMs: cutMs + REFUSED_WITHIN_MS });
    lab.heal();
    await lab.settle();
    expect((await lab.master()).number).not.to.equal(old);
    await expectSound(lab);
  });
});

function firstRefusal(lab: Lab, sinceMs: number): string | null {
  const isRefused = lab
    .writes('beside')
    .some(({ outcome, endedMs }) => outcome !== 'acknowledged' && endedMs > sinceMs);
  return isRefused ? null : 'it acknowledges';
}

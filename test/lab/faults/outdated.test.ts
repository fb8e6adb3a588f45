import { expect } from 'chai';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { Lab } from '../../kit/lab/lab.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { documentOf } from '../../kit/lab/settling.js';
import { expectSound, useLab } from '../../kit/lab/use-lab.js';

describe('a monitor that was paused during a failover, in a group without a watchdog,', () => {
  let lab: Lab;

  // The other monitors wait for this time before they replace an unfenceable master.
  useLab({ program: quoratedProgram({ replica_timeout: '2s', watchdog: false }) }, (opened) => (lab = opened));

  it('does not undo the failover because of its stale group state', async () => {
    const old = await lab.master();
    const other = lab.host(old.number === 1 ? 2 : 1);
    await lab.startClient('beside', { on: old.number, to: old.number });
    await lab.startClient('following', { on: lab.clientHost });
    await lab.waitForAcknowledged('following', { by: old.number });
    old.monitor.kill('SIGSTOP');
    await lab.waitFor('the others to notice', async () => {
      const status = (await documentOf(other)).servers.find(({ host }) => host === old.address)?.status.text;
      return status === 'unfenceable' ? null : `it is ${status}`;
    });
    // The master keeps accepting writes after its lease expires.
    await lab.waitForAcknowledged('beside', { by: old.number, sinceMs: sharedNowMs() + 1500 });
    const cutMs = lab.cut(between([old.number], lab.others(old.number)));
    const isByOther = () => lab.writes('following').some((write) => isAfter(write, lab.serverName(old.number), cutMs));
    await lab.waitFor('writes at another master', () => (isByOther() ? null : 'there are none'));
    const next = (await documentOf(other)).master;
    await lab.repair();
    await lab.settle();
    expect((await documentOf(old)).master).to.equal(next);
    await expectSound(lab);
  });
});

function isAfter(write: { outcome: string; server: string; endedMs: number }, old: string, sinceMs: number): boolean {
  return write.outcome === 'acknowledged' && write.server !== old && write.endedMs > sinceMs;
}

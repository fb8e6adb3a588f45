import { expect } from 'chai';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import type { Lab } from '../../kit/lab/lab.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { documentOf } from '../../kit/lab/settling.js';
import { expectSound, useLabWithClients, waitForConfiguredLease } from '../../kit/lab/use-lab.js';

/** The lease, and time for an answer on a busy machine. */
const REFUSED_WITHIN_MS = 1100;

describe('a master without a majority', () => {
  let lab: Lab;
  let master: LabHost;

  useLabWithClients({ program: quoratedProgram() }, (opened, first) => {
    lab = opened;
    master = first;
  });
  beforeEach(() => waitForConfiguredLease(lab));

  const replicas = () => lab.hosts.map(({ number }) => number).filter((host) => host !== master.number);
  const lastAcknowledgedMs = () =>
    lab
      .writes()
      .reduce((last, { outcome, endedMs }) => (outcome === 'acknowledged' ? Math.max(last, endedMs) : last), 0);
  const waitForRefusal = () =>
    lab.waitFor('writes to be refused', () => {
      const last = lab.writes('beside').findLast(({ outcome }) => outcome !== 'unknown');
      return last?.code === 'NOREPLICAS' ? null : `the last was ${last?.outcome} ${last?.code}`;
    });
  /** Just after the first refusal, the fence disconnects all clients. */
  const waitForRead = () =>
    lab.waitFor('a read', () =>
      master.ask('redis', 'PTTL', 'nothing').then((reply) => (reply === -2 ? null : String(reply)), String),
    );
  const statusOfMaster = async () => {
    const { servers } = await documentOf(master);
    return servers.find(({ host }) => host === master.address)?.status.text;
  };

  it('refuses writes within the lease when the hosts of both replicas crash, but answers reads', async () => {
    const goneMs = sharedNowMs();
    await Promise.all(replicas().map((host) => lab.crash(host)));
    await waitForRefusal();
    expect(lastAcknowledgedMs() - goneMs).to.be.below(REFUSED_WITHIN_MS);
    await waitForRead();
    await lab.waitFor('the status to tell', async () =>
      told(await statusOfMaster(), /^(refuses writes \((no lease|fenced)\)|down \(fenced\))$/),
    );
    const backMs = sharedNowMs();
    for (const host of replicas()) await lab.boot(host);
    await lab.waitForAcknowledged('following', { sinceMs: backMs });
    await lab.settle();
    await expectSound(lab);
  });

  it('refuses writes when both other monitors exit, and accepts them again when one returns', async () => {
    const [first = 0, second = 0] = replicas();
    const goneMs = sharedNowMs();
    for (const host of [first, second]) lab.host(host).monitor.kill('SIGKILL');
    await waitForRefusal();
    expect(lastAcknowledgedMs() - goneMs).to.be.below(REFUSED_WITHIN_MS);
    await waitForRead();
    const backMs = sharedNowMs();
    await lab.host(first).monitor.restart();
    await lab.waitForAcknowledged('following', { sinceMs: backMs });
    await lab.host(second).monitor.restart();
    await lab.settle();
    await expectSound(lab);
  });
});

function told(status: string | undefined, wanted: RegExp): string | null {
  return wanted.test(status ?? '') ? null : `it is ${status}`;
}

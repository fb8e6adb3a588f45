import { expect } from 'chai';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { between, oneWay } from '../../kit/lab/hosts/cut.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { documentOf } from '../../kit/lab/settling.js';
import { expectSound, useLabWithClients } from '../../kit/lab/use-lab.js';
import { leaseEndOf, expectNoWriteAfter } from '../../kit/lab/writes/lease-end.js';
import { savedEntriesOf } from '../../kit/lab/writes/saved-writes.js';

describe('a master without a majority', () => {
  let lab: Lab;
  let master: LabHost;

  useLabWithClients({ program: quoratedProgram() }, (opened, first) => ([lab, master] = [opened, first]));

  const replicas = () => lab.hosts.filter((host) => host !== master).map(({ number }) => number);

  /** @returns the end of the lease */
  async function expectRefusal(): Promise<number> {
    const endMs = await leaseEndOf(documentOf(master));
    await lab.waitFor('a refused write', () => {
      const last = lab.writes('beside').findLast(({ outcome, sentMs }) => outcome !== 'unknown' && sentMs > endMs);
      return last?.code === 'NOREPLICAS' ? null : `the last was ${last?.outcome} ${last?.code}`;
    });
    expectNoWriteAfter(endMs, lab.serverName(master.number), lab.writes());
    return endMs;
  }

  async function expectReplacement(): Promise<void> {
    await lab.waitForAcknowledged('following', { sinceMs: await expectRefusal() });
    lab.heal();
    await lab.settle();
    expect(await lab.master()).not.to.equal(master);
  }

  it('refuses writes within its lease when it is cut off with a client, and is replaced', async () => {
    lab.cut(between([master.number], lab.others(master.number)));
    await expectReplacement();
    // The monitor of the new master reaches the old server before it hears from that host's monitor. Even so, only one of
    // the two monitors saves the diverged writes.
    expect(lab.hosts.flatMap(({ dir }) => savedEntriesOf(dir))).to.have.length(1);
    await expectSound(lab);
  });

  it('does the same when only its own packets are lost @long', async () => {
    lab.cut(oneWay([master.number], lab.others(master.number)));
    await expectReplacement();
    await expectSound(lab);
  });

  it('refuses writes within its lease when the hosts of both replicas crash, but answers reads', async () => {
    await Promise.all(replicas().map((host) => lab.crash(host)));
    await expectRefusal();
    // Just after the first refusal, the fence disconnects all clients.
    await lab.waitFor('a read', () =>
      master.ask('redis', 'PTTL', 'nothing').then((reply) => (reply === -2 ? null : String(reply)), String),
    );
    await lab.waitFor('the status', async () => {
      const { text = '' } =
        (await documentOf(master)).servers.find(({ host }) => host === master.address)?.status ?? {};
      return /^(refuses writes \((no lease|fenced)\)|down \(fenced\))$/.test(text) ? null : `it is ${text}`;
    });
    const backMs = sharedNowMs();
    for (const host of replicas()) await lab.boot(host);
    await lab.waitForAcknowledged('following', { sinceMs: backMs });
    await lab.settle();
    await expectSound(lab);
  });
});

import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const PASSWORD = 'of the monitors';

describe('whole monitors', () => {
  let site: SimulatedSite;
  const form = async (hosts: number, group = {}): Promise<void> => {
    site = await openSite(hosts);
    await site.form(undefined, { monitor: { password: PASSWORD }, group });
  };
  const statusOf = async (n: number, seenBy: number) => (await site.document(seenBy)).servers[n - 1]?.status.text;
  explainFailure(() => site);
  afterEach(() => site.close());

  describe('on three hosts', () => {
    beforeEach(() => form(3));

    it('print exactly the same table', async () => {
      const [first, ...others] = await Promise.all([1, 2, 3].map((n) => site.run(n, 'show', 'server')));
      expect(others).to.deep.equal([first, first]);
    });

    it('show a lost replica and its return, and do not change the master', async () => {
      const { epoch } = await site.document(1);
      site.cluster.servers.kill(site.server(3));
      await site.waitFor('the loss', async () => (await statusOf(3, 1)) === 'down (refused)');
      site.cluster.servers.restart(site.server(3));
      await site.settle();
      expect((await site.document(1)).epoch).to.equal(epoch);
    });

    it('do not replace a master that rejects their password, and recover when it is fixed', async () => {
      const { epoch } = await site.document(1);
      site.server(1).fault = { kind: 'faulty', fault: 'wrong-password', detail: 'rejected the password' };
      for (const n of [1, 2, 3])
        await site.waitFor('the status', async () => (await statusOf(1, n)) === 'wrong password');
      await site.cluster.clock.sleep(30_000);
      expect([(await site.document(2)).epoch, site.server(2).role]).to.deep.equal([epoch, 'replica']);
      site.server(1).fault = null;
      await site.settle();
      expect(await site.document(2)).to.include({ epoch, master: site.address(1) });
    });

    it('stop a master that is cut off within the configured lease, replace it, and take it back', async () => {
      const { promises } = (await site.document(1)).lease;
      // They are renewed after a quarter of the lease.
      expect(promises.map(({ remaining_ms: ms }) => ms > 3700 && ms <= 5000)).to.deep.equal([true, true, true]);
      site.cluster.network.cut(1);
      await site.cluster.clock.sleep(5000);
      expect(site.server(1).isFenced).to.equal(true);
      await site.waitForMaster(2, [2, 3]);
      site.cluster.network.heal();
      await site.waitForMaster(2, [1]);
      await site.settle();
    });

    it('replace a master whose monitor is stopped, because the watchdog blocks the server', async () => {
      site.host(1).suspend();
      await site.waitForMaster(2, [2, 3]);
      expect(site.server(1)).to.include({ role: 'master', isFenced: false, isWritable: false });
      site.host(1).resume();
      await site.settle();
    });

    it('complete a failover although a monitor is restarted in the middle', async () => {
      site.server(1).isHung = true;
      site.host(3).kill();
      await site.host(3).start();
      await site.waitForMaster(2, [2, 3]);
    });

    it('complete a failover although a monitor is stopped normally in the middle', async () => {
      site.server(1).isHung = true;
      await site.waitFor('a doubt', async () => (await statusOf(1, 2)) !== 'ok');
      await site.host(2).stop();
      await site.waitForMaster(3, [3]);
    });

    it('keep their group state with its age, and their Sentinel IDs, when all of them are restarted', async () => {
      const stateOf = async (n: number) => {
        const { epoch, version, master, order, last_changed_at } = await site.document(n);
        return [epoch, version, master, order, last_changed_at, await site.sentinel(n, ['SENTINEL', 'MYID'])];
      };
      site.cluster.servers.kill(site.server(1));
      await site.waitForMaster(2, [1]);
      site.cluster.servers.restart(site.server(1));
      await site.settle();
      const before = await Promise.all([1, 2, 3].map(stateOf));
      for (const n of [1, 2, 3]) await site.host(n).stop();
      for (const n of [1, 2, 3]) await site.host(n).start();
      await site.settle();
      expect(await Promise.all([1, 2, 3].map(stateOf))).to.deep.equal(before);
    });

    it('never promote a replica of priority 0', async () => {
      site.server(2).priority = 0;
      await site.waitFor('the priority', async () => (await site.document(3)).servers[1]?.priority === 0);
      site.cluster.servers.kill(site.server(1));
      await site.waitForMaster(3, [2]);
    });

    it('stop writes within the lease when two of them exit, and allow writes again when one returns', async () => {
      for (const n of [2, 3]) site.host(n).kill();
      await site.cluster.clock.sleep(5000);
      expect(site.server(1)).to.include({ isFenced: true, isUp: true });
      await site.host(2).start();
      await site.waitFor('writes', () => site.server(1).isWritable);
    });

    it('continue with one host after ts reset-cluster, and the old hosts stay fenced when they return', async () => {
      site.killHosts(1, 3);
      await site.waitForNote(2, 'ts reset-cluster');
      await site.waitFor('a preview', async () =>
        (await site.ts(2, 'reset-cluster', '--dry-run')).stdout.includes('promoted'),
      );
      expect(await site.run(2, 'reset-cluster', '--yes')).to.include('10.0.0.2 accepts writes');
      const refused = await site.refusedWritesDuring(site.server(2), async () => {
        await site.restartHosts(1, 3);
        for (const n of [1, 3])
          await site.waitFor('the note', async () =>
            (await site.document(n)).notes.some(({ kind }) => kind === 'removed'),
          );
      });
      expect([refused, site.server(1).isWritable, site.server(3).isWritable]).to.deep.equal([[], false, false]);
    });

    it('do not fail over with two of them dead, and the table gives the reason', async () => {
      site.killHosts(1);
      site.host(2).kill();
      await site.cluster.clock.sleep(60_000);
      const shown = await site.ts(3, 'show', 'server');
      expect(shown.code).to.equal(2);
      expect(shown.stdout).to.include(
        'No quorum: 1 of 3 monitors are reachable, 2 are needed; missing: 10.0.0.1:26379, 10.0.0.2:26379.',
      );
      expect([site.server(2).role, site.server(3).role]).to.deep.equal(['replica', 'replica']);
      const asked = await site.ts(3, 'add', 'server', ...site.addresses(2, 1, 3));
      expect(asked.code).to.equal(2);
      expect(asked.stderr).to.include('E_NO_QUORUM').and.include('1 of 3 monitors').and.include('ts reset-cluster');
      await site.host(1).start();
      // The first replica has no monitor that could renew a lease.
      await site.waitForMaster(3, [1]);
    });

    for (const point of ['crash-after-election', 'crash-after-promotion']) {
      it(`replace a leader that dies: ${point}`, async () => {
        site.server(3).priority = 200;
        await site.waitFor('the priority', async () => (await site.document(2)).servers[2]?.priority === 200);
        expect(await site.sentinel(2, ['SENTINEL', 'SIMULATE-FAILURE', point], PASSWORD)).to.equal('+OK\r\n');
        site.cluster.servers.kill(site.server(1));
        await site.waitFor('the crash', () => !site.host(2).isRunning);
        // Before the promotion the other monitors may prefer a server whose monitor is alive.
        const successors = point === 'crash-after-election' ? [2, 3] : [2];
        await site.waitFor('a successor', async () => successors.includes((await site.masterOf(3)) ?? 0));
        const master = (await site.masterOf(3)) ?? 0;
        await site.host(2).start();
        await site.waitForMaster(master, [2]);
        site.cluster.servers.restart(site.server(1));
        await site.settle();
        for (const n of [1, 2, 3]) expect(site.server(n).isWritable).to.equal(n === master);
      });
    }

    it('apply one of two concurrent server orders, and the refusal of the other names the first', async () => {
      const answers = await Promise.all([
        site.ts(2, 'add', 'server', ...site.addresses(2, 1, 3)),
        site.ts(3, 'add', 'server', ...site.addresses(3, 2, 1)),
      ]);
      const refused = answers.filter(({ code }) => code !== 0);
      expect(refused).to.have.length(1);
      expect(refused[0]?.stderr).to.include('E_BUSY').and.include('another request is in progress: the order 10.0.0.');
      await site.settle();
    });

    for (const [fault, error] of [
      ['isFull', 'ENOSPC'],
      ['isReadOnly', 'EROFS'],
    ] as const) {
      it(`report a monitor whose disk fails with ${error}, fail over without it, and count it after the repair`, async () => {
        const { servers } = site.cluster;
        const healthOf = (n: number) => site.cluster.fetch(n, '/healthz');
        site.host(3).disk[fault] = true;
        servers.write(site.server(1));
        await site.waitFor('an unhealthy monitor', async () => (await healthOf(3)).status === 503);
        expect((await healthOf(3)).text).to.include(error);
        expect(site.countInLog(3, 'monitor-muted')).to.be.above(0);
        for (const n of [1, 2, 3]) {
          await site.waitForNote(n, 'Monitor 10.0.0.3:26379 cannot vote: ');
          const { code, stdout } = await site.ts(n, 'show', 'server');
          expect(stdout).to.match(new RegExp(`Monitor 10.0.0.3:26379 cannot vote: cannot write .*${error}`));
          expect(code).to.equal(1);
        }
        expect((await healthOf(1)).status).to.equal(200);
        servers.kill(site.server(1));
        await site.waitForMaster(2, [1, 2, 3]);
        site.host(3).disk[fault] = false;
        servers.restart(site.server(1));
        await site.settle();
        expect((await healthOf(3)).status).to.equal(200);
        await site.host(1).stop();
        servers.kill(site.server(2));
        await site.waitForMaster(3, [3]);
      });
    }
  });

  it('switch over while the monitor of the master is dead, if there is no watchdog', async () => {
    await form(3, { watchdog: false, lease: '4s', down_after: '1s' });
    site.host(1).kill();
    await site.waitFor('the loss', async () => (await site.document(2)).monitors.some(({ is_live }) => !is_live));
    await site.run(2, 'add', 'server', ...site.addresses(3, 1, 2));
    await site.host(1).start();
    await site.waitForMaster(3, [1]);
    await site.settle();
  });

  it('replace a master without a watchdog only when its stopped monitor is back and has fenced it', async () => {
    await form(3, { watchdog: false });
    site.host(1).suspend();
    await site.waitFor('the status', async () => (await statusOf(1, 2)) === 'unfenceable');
    await site.cluster.clock.sleep(6000);
    expect(site.server(1).isWritable).to.equal(true);
    site.server(1).isHung = true;
    await site.waitForNote(2, 'The master is not replaced');
    await site.cluster.clock.sleep(30_000);
    expect(await site.masterOf(2)).to.equal(1);
    site.host(1).resume();
    await site.waitForMaster(2, [1, 2, 3]);
    site.server(1).wake();
    await site.settle();
  });

  describe('on two hosts and an arbiter', () => {
    beforeEach(async () => {
      site = await openSite();
      site.startServers([1, 2]);
      const group = { servers: site.addresses(1, 2) };
      await Promise.all([1, 2, 3].map((n) => site.startMonitor(n, [1, 2, 3], { group })));
      await site.settle();
    });

    it('replace a master that is cut off', async () => {
      site.cluster.network.cut(1);
      await site.waitForMaster(2, [2, 3]);
      site.cluster.network.heal();
      await site.settle();
    });

    it('keep their master without the arbiter, and wait for the arbiter when the master is lost as well', async () => {
      site.killHosts(3);
      expect(await site.refusedWritesDuring(site.server(1), () => site.cluster.clock.sleep(12_000))).to.deep.equal([]);
      site.killHosts(1);
      await site.cluster.clock.sleep(20_000);
      expect(await site.sentinel(2, ['SENTINEL', 'CKQUORUM', 'telemetry'])).to.include('NOQUORUM');
      expect(site.server(2).role).to.equal('replica');
      await site.restartHosts(3);
      await site.waitFor('writes', () => site.server(2).isWritable);
    });
  });

  describe('on five hosts', () => {
    beforeEach(() => form(5));

    it('survive the loss of two, and let them rejoin', async () => {
      site.killHosts(1, 2);
      await site.waitForMaster(3, [5, 4]);
      expect((await site.ts(5, 'check', 'quorum')).code).to.equal(1);
      await site.restartHosts(1, 2);
      await site.settle();
      await site.run(1, 'check', 'quorum');
    });

    it('change nothing after the loss of three', async () => {
      site.killHosts(1, 2, 3);
      await site.cluster.clock.sleep(60_000);
      const { has_quorum, servers } = await site.document(5);
      expect([has_quorum, servers[0]?.evidence[0]?.is_down]).to.deep.equal([false, true]);
      expect((await site.ts(5, 'show', 'server')).code).to.equal(2);
      expect([site.server(4).role, site.server(5).role]).to.deep.equal(['replica', 'replica']);
    });
  });
});

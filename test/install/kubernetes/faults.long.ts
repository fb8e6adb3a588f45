import { expect } from 'chai';
import { FAULTS, GUARD, MONITOR, processOf, SERVER } from '../../kit/kubernetes/faults.js';
import { Release } from '../../kit/kubernetes/release.js';
import { savedWrites } from '../../kit/lab/writes/saved-writes.js';
import { waitFor } from '../../kit/wait-for.js';
import { survive, useCluster } from './use-cluster.js';

const ENDPOINT = 'kubectl get endpointslice cache-master --output jsonpath={.endpoints[*].addresses[*]}';

describe('the chart with its default values, under faults', function () {
  const cluster = useCluster(this);
  const run = (lines: string) => cluster().run(lines);
  let release: Release;
  before(async () => void (release = await Release.install(cluster(), 'cache')));

  it("switches over before the master's pod is deleted", async () => {
    await survive(release, FAULTS.delete);
    expect((await release.master()).name).to.equal('cache-1');
    expect(await release.ts('history', 'cache-1')).to.include('switchover completed');
  });

  it("lets the master's node be drained, but no second node meanwhile", () =>
    survive(release, async (_, { master }) => {
      const drain = (node: number) => `kubectl drain node${node} --delete-emptydir-data`;
      await run(drain(master.node));
      const refusal = await run(`${drain((master.node % 3) + 1)} --timeout 3s`).catch(String);
      await run('kubectl uncordon node1 node2 node3');
      expect(refusal).to.include('disruption budget');
    }));

  it('moves the master to an updated pod in a rolling restart', async () => {
    await release.switchTo('cache-1');
    const { intervals } = await survive(release, FAULTS.restart);
    expect(
      new Set(intervals.map(({ server }) => server).filter((server) => server.startsWith('10.41.'))).size,
    ).to.equal(2);
    expect((await release.master()).name).to.equal('cache-2');
  });

  it("moves the clients of the master's Service in a switchover", () =>
    survive(release, () => release.switchTo('cache-0')));

  it('replaces a master whose server is killed', () => survive(release, FAULTS.kill));

  it('kills and replaces a master that hangs', () => survive(release, FAULTS.hang));

  it("survives the end of the master's monitor", () =>
    survive(release, async (set, { master }) => run(`kill -KILL ${await processOf(set, master, MONITOR)}`)));

  it("keeps the guard when the monitor's container dies, and lets it stop a master whose monitor hangs", async () => {
    await survive(release, async (set, { master }) => {
      const guard = await processOf(set, master, GUARD);
      await run(`kill -KILL ${await processOf(set, master, MONITOR)}`);
      await cluster().until(`kubectl logs ${master.name} --container monitor --previous`);
      expect(await processOf(set, master, GUARD)).to.equal(guard);
    });
    await survive(release, async (set, traffic) => {
      const { master } = traffic;
      const monitor = await processOf(set, master, MONITOR);
      await run(`kill -STOP ${monitor}`);
      await FAULTS.cut(set, traffic);
      await run(`kill -CONT ${monitor} || true`);
      await cluster().until(`kubectl logs ${master.name} --container guard | grep 'the server refuses writes'`);
    });
  });

  it("has an armed guard again after the end of the guard's container", async () => {
    await survive(release, async (set, { master }) => {
      await run(`kill -KILL ${await processOf(set, master, GUARD)}`);
      await cluster().until(`kubectl logs ${master.name} --container guard --previous`);
    });
    await cluster().until("kubectl exec cache-0 -- ts status --json | grep 'A guard stops the master'");
  });

  it('fences a master that is cut off, and saves the writes that only it has', async () => {
    const [volume, sinceUnixMs] = [await release.volumeOf(await release.settle()), Date.now()];
    const { lost } = await survive(release, FAULTS.cut);
    const keys = [...new Set(lost.map(({ client }) => client))];
    const saved = await savedWrites({ hostDirs: [volume], keys, sinceUnixMs, group: 'mymaster' });
    expect(lost).not.to.be.empty;
    expect(lost.filter(({ client, value }) => saved.get(client)?.has(value) !== true)).to.deep.equal([]);
  });

  it('replaces a master whose node loses power', () => survive(release, FAULTS.power));

  it('fails over for Sentinel clients without the API server and DNS', () =>
    survive(release, (set, traffic) =>
      cluster().without(['kube-apiserver', 'coredns'], () => FAULTS.hang(set, traffic)),
    ));

  it('finds a pod at its new address without DNS', () =>
    survive(release, (set, traffic) =>
      cluster().without(['coredns'], async () => {
        await FAULTS.delete(set, traffic);
        await cluster().until(`kubectl wait pod ${traffic.master.name} --for condition=Ready`);
      }),
    ));

  it('returns with one master and every write when all pods are deleted at once', async () => {
    for (let round = 0; round < 3; round++) await survive(release, FAULTS['delete-all']);
  });

  it('returns with one master and its data when all nodes lose power', async () => {
    await release.ask(await release.settle(), 'set before-the-cut 1');
    const keys = await release.ask(await release.master(), 'dbsize');
    await Promise.all([1, 2, 3].map((node) => cluster().powerOff(node)));
    await Promise.all([1, 2, 3].map((node) => cluster().powerOn(node)));
    expect(await release.ask(await release.settle(), 'dbsize')).to.equal(keys);
  });

  it('takes the first pod back as a replica when it has lost its volume as the master', async () => {
    await release.switchTo('cache-0');
    await survive(release, async (_, traffic) => {
      const { master } = traffic;
      expect(master.name).to.equal('cache-0');
      const volume = await release.volumeOf(master);
      await traffic.duringLapse(() => cluster().powerOff(master.node));
      await run(`find '${volume}' -mindepth 1 -delete`);
      await cluster().powerOn(master.node);
    });
    expect((await release.master()).name).not.to.equal('cache-0');
  });

  it("overwrites no copy when all pods restart and the master's volume is lost, and names the way on", async () => {
    await release.upgrade({ 'monitor.settings.reboot_after': '5s' });
    await cluster().until('kubectl exec cache-0 -- ts config show | grep reboot_after');
    const master = await release.master();
    await release.ask(master, 'set precious 1');
    await run(`kubectl scale statefulset cache --replicas 0
      kubectl wait pods ${release.selector} --for delete --timeout 90s
      kubectl delete pvc data-${master.name}
      kubectl scale statefulset cache --replicas 3`);
    // Long after an empty master would have been accepted.
    await waitFor(
      'an uptime of 20 s',
      async () => /uptime_in_seconds:[2-9]\d/.test(await release.ask(master, 'info')),
      90_000,
    );
    const status = (await release.ts('status')).replaceAll(/\s+/g, ' ');
    const [command] = /failover \S+ --force/.exec(status) ?? expect.fail(status);
    await run(`kubectl exec cache-0 -- ts ${command} --yes`);
    expect((await release.settle()).name).not.to.equal(master.name);
    expect(await release.ask(master, 'get precious')).to.equal('1');
    await release.upgrade({ 'monitor.settings.reboot_after': '50s' });
  });

  it('recovers when the master and a replica are deleted by force', () =>
    survive(release, async (set, traffic) => {
      const [replica] = (await set.pods()).filter(({ name }) => name !== traffic.master.name);
      const server = await processOf(set, traffic.master, SERVER);
      await run(`kubectl delete pods ${traffic.master.name} ${replica?.name} --force --grace-period 0`);
      await cluster().until(`test ! -e /proc/${server}`);
    }));

  it('rebuilds a replica with a damaged append-only file, as the guide says', () =>
    survive(release, async (set, { master }) => {
      const replica = (await set.pods()).find(({ name }) => name !== master.name) ?? expect.fail();
      await run(
        `echo damaged | tee '${await release.volumeOf(replica)}'/appendonlydir/*.rdb\nkubectl delete pod ${replica.name}`,
      );
      await cluster().until(`kubectl logs ${replica.name} --container server | grep 'Bad file format'`);
      await run(`kubectl delete pvc data-${replica.name} --wait=false\nkubectl delete pod ${replica.name}`);
    }));

  it('keeps a new pod off the volume while its predecessor still runs there', async () => {
    const master = await release.settle();
    const lock = `${await release.volumeOf(master)}/server.lock`;
    expect(await run(`flock --nonblock '${lock}' true || echo held`)).to.equal('held');
    await survive(release, async (set, traffic) => {
      // A process on the node takes over the lock, as a server would keep it that cannot be killed.
      const holder = cluster().spawnOn(master.node, ['flock', '--no-fork', lock, 'sleep', '600']);
      await traffic.duringLapse(async () => {
        const server = await processOf(set, master, SERVER);
        await run(`kubectl delete pod ${master.name} --force --grace-period 0`);
        await cluster().until(`test ! -e /proc/${server}`);
      });
      await cluster().until(`kubectl logs ${master.name} --container prepare | grep 'previous pod'`);
      holder.kill();
    });
  });

  it("repairs the master's EndpointSlice when it is changed or deleted", async () => {
    const { address } = await release.settle();
    const change = `patch endpointslice cache-master --patch '{"endpoints": [{"addresses": ["10.41.9.9"]}]}'`;
    for (const damage of [change, 'delete endpointslice cache-master']) {
      await run(`kubectl ${damage}`);
      await waitFor('the repair', async () => (await run(ENDPOINT)) === address);
    }
  });

  it('reports missing rights, and fails over without them', () =>
    survive(release, async (set, traffic) => {
      await run('kubectl delete rolebinding cache');
      const finding = /cache-master cannot follow the master.*cannot get resource "endpointslices".*helm upgrade/;
      await waitFor('the finding', async () => finding.test((await release.ts('status')).replaceAll(/\s+/g, ' ')));
      await FAULTS.kill(set, traffic);
      await release.upgrade({});
    }));

  it('refuses the old copy of a master that runs twice after a forced deletion', async () => {
    await release.upgrade({ antiAffinity: 'preferred' });
    await survive(release, async (set, traffic) => {
      const { name, node, address } = traffic.master;
      const old = await processOf(set, traffic.master, MONITOR);
      // Its kubelet never learns of the deletion, so the old pod also runs after the partition.
      const kubelet = await run(`pgrep --full '^kubelet .*10.40.0.${node}$'`);
      await run(`kill -STOP ${kubelet}\nkubectl cordon node${node}`);
      await traffic.duringLapse(async () => {
        await cluster().cut(node);
        await run(`kubectl delete pvc data-${name} --wait=false\nkubectl delete pod ${name} --force --grace-period 0`);
        await traffic.awaitWrites(['sentinel', 'service']);
      });
      await release.settle();
      await cluster().reconnect(node);
      for (let round = 0; round < 20; round++) await traffic.awaitWrites(['sentinel']);
      const reply = await run(`kill -0 ${old}\nredis-cli -h ${address} -a '${await set.password()}' set twice 1`);
      expect(reply).to.match(/NOREPLICAS|READONLY/);
    });
  });
});

import { expect } from 'chai';
import { FAULTS, MONITOR, processOf } from '../../kit/kubernetes/faults.js';
import { CHART, Release } from '../../kit/kubernetes/release.js';
import { waitFor } from '../../kit/wait-for.js';
import { survive, useCluster } from './use-cluster.js';

describe('operating the chart', function () {
  const cluster = useCluster(this);
  const run = (lines: string) => cluster().run(lines);
  let release: Release;

  const awaitMembers = (count: number) => {
    const names = Array.from({ length: count }, (_, ordinal) => `cache-${ordinal}`).join(', ');
    return cluster().until(`kubectl exec cache-0 -- ts status | grep -x 'Hosts: ${names}'
      test $(kubectl get pods ${release.selector} --output name | wc -l) = ${count}`);
  };
  const scale = (count: number) => run(`kubectl scale statefulset cache --replicas ${count}`);

  describe('with Redis', () => {
    before(async () => void (release = await Release.install(cluster(), 'cache')));
    after(() => release.uninstall());

    it('applies changed values in an upgrade, and keeps the secrets', async () => {
      const secrets = () => run('kubectl get secret cache --output jsonpath={.data}');
      const before = await secrets();
      await survive(release, () =>
        release.upgrade({ 'monitor.settings.down_after': '4s', 'server.config.maxmemory': '64mb' }),
      );
      await waitFor('the new setting', async () => (await release.ts('config show')).includes('down_after: 4s'));
      for (const pod of await release.pods())
        expect(await release.ask(pod, 'config get maxmemory')).to.include('67108864');
      expect(await secrets()).to.equal(before);
    });

    it('refuses changes that the next pod would undo, or that pods cannot make one by one', async () => {
      for (const words of ['config set down_after 9s', 'rotate secret', 'invite', 'remove host cache-2'])
        expect(await release.ts(words)).to.include('helm upgrade');
      expect(await release.upgrade({ masterName: 'other' }).catch(String)).to.include('masterName: cannot be changed');
      expect(await release.upgrade({ 'tls.enabled': true }).catch(String)).to.include('tls.enabled: old and new pods');
      expect(await release.upgrade({ fullnameOverride: 'other' }).catch(String)).to.include('keep cache');
    });

    it('refuses a Secret that does not exist, and keeps the generated values if it is told not to look', async () => {
      const secrets = () => run('kubectl get secret cache --output jsonpath={.data}');
      const [before, keys] = [await secrets(), ['auth.existingSecret', 'monitor.existingSecret']];
      for (const key of keys)
        expect(await release.upgrade({ [key]: 'typo' }).catch(String)).to.include(`${key}: the namespace default`);
      const typos = keys.map((key) => `${key}=typo`).join();
      await run(`helm upgrade cache '${CHART}' --reuse-values --set preflight.enabled=false,${typos}`);
      await cluster().until('kubectl get pod cache-2 | grep ConfigError');
      await waitFor('advice', async () => (await release.ts('status')).includes('kubectl describe pod cache-2'));
      await release.upgrade({});
      expect(await secrets()).to.equal(before);
    });

    it("reports pods with different monitors' secrets, and recovers in both ways that it suggests", async () => {
      const former = await run('kubectl get secret cache --output jsonpath={.data.secret}');
      const restartWith = (secret: string) =>
        run(`kubectl patch secret cache --patch '${JSON.stringify({ data: { secret } })}'\nkubectl delete pod cache-2`);
      for (const remedy of [() => restartWith(former), () => run(`kubectl delete pods ${release.selector}`)])
        await survive(release, async () => {
          await restartWith(btoa('another-secret-for-the-monitors'));
          await cluster().until("kubectl exec cache-0 -- ts status --json | grep 'undo the change of the Secret'");
          await remedy();
        });
    });

    it('writes a report, although the image is read-only', () => run('kubectl exec cache-0 -- ts report'));

    it('refuses what the server or the monitor would not start with, before it replaces a pod', async () => {
      const before = await release.pods();
      const refusal = await release.upgrade({ 'server.config.no-such-directive': 1 }).catch(String);
      expect(refusal).to.include("'no-such-directive 1'").and.to.include('correct the directive');
      const receiver = Object.entries({ name: 'pager', type: 'webhook', url: 'nonsense' });
      const values = Object.fromEntries(receiver.map(([key, value]) => [`monitor.notifications[0].${key}`, value]));
      expect(await release.upgrade(values).catch(String)).to.include('notifications[0].url: is not a supported URL');
      await release.settle();
      expect(await release.pods()).to.deep.equal(before);
    });

    it('takes a new volume size after the command that it suggests', () =>
      survive(release, async () => {
        const refusal = await release.upgrade({ 'persistence.size': '9Gi' }).catch(String);
        await run(/kubectl delete .*orphan/.exec(refusal ?? '')?.[0] ?? expect.fail(refusal ?? 'accepted'));
        const { name } = await release.master();
        expect(await run(`kubectl logs --follow --tail 1 ${name} & kubectl delete pod ${name}; wait`)).to.include(
          'switchover',
        );
        await release.upgrade({ 'persistence.size': '9Gi' });
      }));

    it('grows to five pods and shrinks to three, with the master among those that go', () =>
      survive(release, async () => {
        await release.upgrade({ replicas: 5, antiAffinity: 'preferred' });
        await awaitMembers(5);
        await release.switchTo('cache-3');
        await release.upgrade({ replicas: 3 });
        await awaitMembers(3);
      }));

    it('takes removed pods back with their old volumes, and lets a majority leave at once', () =>
      survive(release, async () => {
        for (const count of [7, 3]) {
          await scale(count);
          await awaitMembers(count);
          await release.settle();
        }
      }));

    it('asks for its master back when that was scaled away while all pods were stopped', async () => {
      await scale(5);
      await awaitMembers(5);
      await release.settle();
      await release.switchTo('cache-4');
      await survive(release, async () => {
        await scale(0);
        await run(`kubectl wait pods ${release.selector} --for delete --timeout 90s`);
        await scale(3);
        const advice = `kubectl exec cache-0 -- ts status --json | grep -o -m 1 'kubectl scale [^"]* 5'`;
        await run(await cluster().until(advice));
      });
      await scale(3);
      await awaitMembers(3);
    });

    it('lets a pod go without waiting for the timeout while the master is out of memory', async () => {
      const master = await release.settle();
      const pods = await release.pods();
      for (const pod of pods) await release.ask(pod, 'config set maxmemory 1');
      await waitFor('the refusal', async () => (await release.ts('status')).includes('memory'));
      const { name } = pods.find((pod) => pod.name !== master.name) ?? expect.fail();
      const uid = await run(`kubectl get pod ${name} --output jsonpath={.metadata.uid}`);
      await run(`kubectl delete pod ${name}`);
      for (const pod of pods) if (pod.name !== name) await release.ask(pod, 'config set maxmemory 64mb');
      await release.settle();
      expect(await run(`kubectl get events --field-selector involvedObject.uid=${uid}`)).not.to.include(
        'FailedPreStop',
      );
    });

    it('stops writes and keeps the data when it is scaled to one pod', async () => {
      await release.switchTo('cache-2');
      await survive(release, async () => {
        await scale(1);
        await run('kubectl wait pods cache-1 cache-2 --for delete --timeout 90s');
        expect(await release.ask({ name: 'cache-0' }, 'set alone 1').catch(String)).to.include('NOREPLICAS');
        await scale(3);
      });
    });

    it("changes the clients' password, and keeps the data through a reinstallation that turns appendonly on again", async () => {
      await release.upgrade({ 'auth.password': 'a "new" $one', 'server.config.appendonly': false });
      expect(await release.password()).to.equal('a "new" $one');
      const pods = await release.pods();
      await release.upgrade({ 'auth.password': '' });
      expect(await release.pods()).to.deep.equal(pods);
      await release.ask(await release.master(), 'set kept 1');
      await run(`helm uninstall cache\nkubectl wait pods ${release.selector} --for delete --timeout 90s`);
      expect(await run('kubectl get endpointslices --output name')).not.to.include('cache');
      await release.upgrade({ 'server.config.appendonly': true });
      expect(await release.ask(await release.master(), 'get kept')).to.equal('1');
    });
  });

  describe('with two releases that share their Secret', () => {
    let other: Release;
    after(() => Promise.all([release.uninstall(), other.uninstall()]));

    it("keeps them apart when their pods get each other's addresses", async () => {
      await run(
        'kubectl create secret generic shared --from-literal password=same --from-literal secret=the-same-for-both',
      );
      const values = { 'auth.existingSecret': 'shared', 'monitor.existingSecret': 'shared' };
      [release, other] = await Promise.all([
        Release.install(cluster(), 'cache', values),
        Release.install(cluster(), 'other', values),
      ]);
      for (const each of [release, other]) await each.ask(await each.master(), `set owner ${each.name}`);
      // During a pause, the replicas keep dialling the address of their lost master.
      await run('kubectl exec cache-0 -- ts pause --for 10m --reason test');
      const { name, node, address } = await release.master();
      const neighbour = (await other.pods()).find((pod) => pod.node === node) ?? expect.fail();
      const monitor = await processOf(release, { name, node, address }, MONITOR);
      await run(`kubectl cordon node${node}\nkill -STOP ${monitor}\nkubectl delete pod ${name} --grace-period 1`);
      await run(`kubectl delete pod ${neighbour.name}`);
      // The pending pods are bound one by one, each when the other's former address is the next to be given out.
      for (const [pod, wanted] of [
        [neighbour.name, address],
        [name, neighbour.address],
      ] as const) {
        const previous = wanted.replace(/\d+$/, (last) => String(Number(last) - 1));
        const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { name: pod }, target: { name: `node${node}` } };
        await run(`printf ${previous} > node${node}/lib/cni/networks/pods/last_reserved_ip.0`);
        await cluster().until(`kubectl create --filename - <<< '${JSON.stringify(binding)}'`);
        await run(`kubectl wait pod ${pod} --for jsonpath={.status.podIP}=${wanted}`);
        await other.settle();
        await cluster().until(`kubectl exec ${neighbour.name} -c server -- redis-cli acl log | grep -x quorate`);
      }
      await run(`kubectl uncordon node${node}`);
      await cluster().until('kubectl exec cache-1 -- ts resume');
      for (const each of [release, other]) {
        await each.settle();
        for (const pod of await each.pods()) expect(await each.ask(pod, 'get owner')).to.equal(each.name);
      }
    });
  });

  describe('with five pods of Valkey, and TLS', () => {
    after(() => release.uninstall());

    it("passes helm test before and after the master's pod is deleted, and verifies a backup", async () => {
      const values = { flavor: 'valkey', replicas: 5, antiAffinity: 'preferred', 'tls.enabled': true };
      release = await Release.install(cluster(), 'cache', { ...values, 'networkPolicy.enabled': true });
      await run(`helm test cache --logs >&2\nkubectl delete pod ${(await release.master()).name}`);
      const { name } = await release.settle();
      expect(await run('helm test cache --logs')).to.include(`${name}.cache-headless.default.svc.cluster.local del`);
      await cluster().until('kubectl exec cache-1 -- ts backup --verify');
    });

    it('passes helm test while DNS caches the former address of the master', async () => {
      const ping = '-h cache-4.cache-headless.default.svc.cluster.local ping';
      await waitFor('an answer', async () => (await release.ask({ name: 'cache-0' }, ping)) === 'PONG', 60_000);
      await run('kubectl delete pod cache-4');
      await release.settle();
      await release.switchTo('cache-4');
      await run('helm test cache --logs >&2');
    });
  });

  describe('with the watchdog', () => {
    before(async () => {
      await run('kubectl label namespace default pod-security.kubernetes.io/enforce=privileged --overwrite');
      release = await Release.install(cluster(), 'cache', { 'monitor.watchdog': true });
    });

    it('arms the packet filter, and does not try to start its servers closed', async () => {
      await cluster().until("kubectl exec cache-0 -- ts status --json | grep 'The packet filter stops the master'");
      expect(await release.ts('show server')).not.to.include('closed');
    });

    it('stops a master that is cut off while its monitor hangs', async () => {
      await survive(release, async (set, traffic) => {
        const monitor = await processOf(set, traffic.master, MONITOR);
        await run(`kill -STOP ${monitor}`);
        await FAULTS.cut(set, traffic);
        await run(`kill -CONT ${monitor}`);
      });
    });
  });
});

import { expect } from 'chai';
import { ROOT } from '../../../tools/root.js';
import { monitorImage, Release } from '../../kit/kubernetes/release.js';
import { guideSteps } from '../guide-steps.js';
import { useCluster } from './use-cluster.js';

describe('docs/guides/kubernetes.md, line by line', function () {
  const cluster = useCluster(this);

  async function follow(heading: string): Promise<string> {
    const scripts = guideSteps(`docs/guides/kubernetes.md#${heading}`, []).map(({ script }) => script);
    expect(scripts).not.to.be.empty;
    return cluster().run([`cd '${ROOT}'`, `IMAGE=${await monitorImage()}`, ...scripts].join('\n'));
  }

  it('installs the chart, and connects', async () => {
    expect(await follow('Install')).to.include('Succeeded');
    expect(await follow('Connect')).to.match(/^\w{32}OK$/);
  });

  it('moves the master, and shows the page', async () => {
    expect(await follow('Look and act')).to.include('cache-1:6379 is the master now');
    const page = `kubectl port-forward cache-0 8379 >&2 & trap "kill $!" EXIT
      curl --fail --noproxy '*' --retry 10 --retry-connrefused http://localhost:8379/`;
    expect(await cluster().run(page)).to.include('<html');
  });

  it('changes a setting, and restores a backup', async () => {
    await follow('Restart, upgrade and scale');
    await cluster().until("kubectl exec cache-0 -- ts config show | grep 'down_after: 3s'");
    expect(await follow('Back up and restore'))
      .to.include('loaded 1 key')
      .and.to.include('runs on the new data');
    const release = new Release(cluster(), 'cache');
    expect(await release.ask(await release.settle(), 'get greeting')).to.equal('hello');
  });

  it("imports the data and the password from a Service and a Secret with Bitnami's names", async () => {
    const release = new Release(cluster(), 'cache');
    await release.uninstall();
    const old = await Release.install(cluster(), 'old', { 'auth.password': 'former' });
    await old.ask(await old.master(), 'set moved yes');
    await cluster().run(`kubectl expose service old-sentinel --name old-redis
      kubectl create secret generic old-redis --from-literal redis-password=former`);
    await follow('Move from the Bitnami chart');
    expect(await release.password()).to.equal('former');
    for (const pod of await release.pods()) expect(await release.ask(pod, 'get moved')).to.equal('yes');
  });
});

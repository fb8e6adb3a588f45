import { expect } from 'chai';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];
const [OLD, NEW] = ['the secret of last year', 'the secret of this year'];

describe('a monitor that is reloaded or restarted', () => {
  let site: SimulatedSite;
  const replaceSecret = (n: number, ...secrets: string[]): void => {
    site.host(n).writeFile('secret', `${secrets.join('\n')}\n`);
    site.host(n).reload();
  };

  beforeEach(async () => {
    site = await openSite();
    for (const n of HOSTS) site.host(n).writeFile('secret', `${OLD}\n`);
    await site.form();
  });
  explainFailure(() => site);
  afterEach(() => site.close());

  it('takes a new secret from its file without losing a link or refusing a write', async () => {
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      for (const secrets of [[NEW, OLD], [NEW]]) {
        for (const n of HOSTS) {
          replaceSecret(n, ...secrets);
          await site.cluster.clock.sleep(2000);
          for (const asked of HOSTS) expect((await site.document(asked)).has_quorum).to.equal(true);
        }
      }
    });
    expect(refused).to.deep.equal([]);
    for (const n of HOSTS) {
      const counts = ['configuration reloaded', 'monitor-disconnected', 'link lost'].map((text) =>
        site.countInLog(n, text),
      );
      expect(counts).to.deep.equal([2, 0, 0]);
    }
    site.host(1).writeFile('secret', OLD);
    expect((await site.ts(1, 'failover')).stderr).to.include('[E_UNAUTHORIZED]');
  });

  it('keeps its secret if the new file is invalid', async () => {
    replaceSecret(1, 'too short');
    expect(site.countInLog(1, 'cannot reload the configuration: keeping the previous one')).to.equal(1);
    await site.cluster.clock.sleep(10_000);
    await site.settle();
    expect(site.countInLog(1, 'link lost')).to.equal(0);
  });

  it('refuses no write during a planned restart beside the master', async () => {
    await site.cluster.clock.sleep(10_000);
    const refused = await site.refusedWritesDuring(site.server(1), async () => {
      await site.host(1).stop({ isRestart: true });
      await site.cluster.clock.sleep(500);
      await site.host(1).start();
      await site.cluster.clock.sleep(10_000);
    });
    expect(refused).to.deep.equal([]);
  });
});

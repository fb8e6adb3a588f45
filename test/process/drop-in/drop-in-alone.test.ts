import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { SentinelSite } from './sentinel-site.js';

const ALL = [1, 2, 3];

describe('quorate-sentinel', () => {
  let site: SentinelSite;

  beforeEach(async () => {
    site = new SentinelSite(74);
    await site.startServers();
  });

  afterEach(() => site.close());

  it('neither fences the master nor changes its limits when the other monitors are gone', async () => {
    const limits = ['min-replicas-to-write', '1', 'min-replicas-max-lag', '9'];
    await site.server(1).cli('CONFIG', 'SET', ...limits);
    for (const n of ALL) await site.startSentinel(n);
    await site.waitForAcquaintance(ALL, { others: 2, replicas: 2 });
    for (const n of [2, 3]) site.monitor(n).kill('SIGKILL');
    await waitFor('the end of the others', async () => {
      const others = await site.records(1, 'SENTINELS');
      return others.every(({ flags }) => flags !== 'sentinel');
    });
    const endMs = performance.now() + 2000;
    await waitFor('two seconds of writes', async () => {
      expect((await site.server(1).cli('SET', 'k', 'v')).trim()).to.equal('OK');
      return performance.now() > endMs;
    });
    const told = await site.server(1).cli('CONFIG', 'GET', 'min-replicas-to-write');
    expect(told.trim().split('\n')[1]).to.equal('1');
  });
});

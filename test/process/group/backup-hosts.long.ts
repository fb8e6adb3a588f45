import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Bed } from '../../kit/process/bed.js';
import { GROUP } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a Redis backup that an arbiter has taken', () => {
  let former: Bed;
  let fresh: Bed;
  before(() => void ([former, fresh] = [new Bed(), new Bed({ subnet: 6 })]));
  after(() => Promise.all([former.close(), fresh.close()]));

  it('restores the data and the settings on three new hosts', async () => {
    await former.startServer(1);
    await former.startServer(2, { follows: 1 });
    const backup = { host: former.address(3), keep: 11 };
    await former.startMonitors({ group: { servers: former.addresses.slice(0, 2), backup } });
    await former.settle();
    await former.redis(1, 'SET', 'key', 'saved');
    await waitFor('replication', async () => (await former.redis(2, 'GET', 'key')) === 'saved');
    expect(await former.run(1, 'backup', '--verify'))
      .to.contain(`on ${former.address(3)}`)
      .and.to.contain('1 key');

    await fresh.start();
    for (const n of [1, 2, 3]) await fresh.redis(n, 'CONFIG', 'SET', 'appendonly', 'yes');
    cpSync(join(former.dataDir(3), 'backups', GROUP), join(fresh.dataDir(2), 'backups', GROUP), { recursive: true });
    await fresh.run(1, 'restore', 'latest', '--settings', '--yes');
    await fresh.settle();
    for (const n of [1, 2, 3]) expect(await fresh.redis(n, 'GET', 'key')).to.equal('saved');
    const configuration = JSON.stringify((await fresh.configuration(1)).configuration);
    expect(configuration).to.contain('"keep":11').and.not.to.contain(former.address(3));
  });
});

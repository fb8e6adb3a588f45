import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { waitFor } from '../../kit/wait-for.js';
import { MASTER_NAME, SentinelSite } from './sentinel-site.js';

describe('the notification script of a sentinel.conf', () => {
  let site: SentinelSite;
  beforeEach(() => {
    site = new SentinelSite(94, 1);
  });
  afterEach(() => site.close());

  it('runs in `dir`, with the event and its description', async () => {
    writeFileSync(join(site.dir, 'notify'), '#!/bin/sh\necho "$#: $1 $2" >> told\n', { mode: 0o755 });
    await site.startSentinel(1, undefined, [`sentinel notification-script ${MASTER_NAME} ../notify`]);
    const told = join(site.dir, 'sentinel-1', 'told');
    await waitFor('two events', () => existsSync(told) && readFileSync(told, 'utf8').split('\n').length > 2);
    const [first, second] = readFileSync(told, 'utf8').split('\n');
    expect(first).to.equal(`2: +monitor master ${MASTER_NAME} 127.0.94.1 6379 quorum 2`);
    expect(second).to.match(/^2: \+sdown /);
  });

  it('is counted by INFO while it runs', async () => {
    writeFileSync(join(site.dir, 'notify'), '#!/bin/sh\nuntil [ -e ../go ]; do sleep 0.1; done\n', { mode: 0o755 });
    await site.startSentinel(1, undefined, [`sentinel notification-script ${MASTER_NAME} ../notify`]);
    const waitForCount = (wanted: RegExp) =>
      waitFor(`INFO with ${wanted}`, async () => {
        const info = await site.ask(1, 'INFO', 'sentinel').catch(String);
        return wanted.test(String(info));
      });
    await waitForCount(/running_scripts:[1-9]/);
    writeFileSync(join(site.dir, 'go'), '');
    await waitForCount(/running_scripts:0/);
  });
});

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../../kit/wait-for.js';
import { MASTER_NAME, SentinelSite } from './sentinel-site.js';

const ALL = [1, 2, 3];
const PASSWORD = 'watchword-of-redis';

describe('quorate-sentinel with the password of its servers', () => {
  let site: SentinelSite;
  const login = [`sentinel auth-pass ${MASTER_NAME} ${PASSWORD}`];

  beforeEach(async () => {
    site = new SentinelSite(78, 4);
    const args = [`requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`];
    const start = { args, cliArgs: ['-a', PASSWORD, '--no-auth-warning'] };
    await site.startServer(1, start);
    for (const n of [2, 3]) await site.startServer(n, { ...start, follows: 1 });
    for (const n of ALL) await site.startSentinel(n, undefined, login);
    await site.waitForAcquaintance(ALL, { others: 2, replicas: 2 });
  });

  afterEach(() => site.close());

  const othersOf = async (n: number) => (await site.records(n, 'SENTINELS')).map(({ ip }) => ip);
  const helloOf = (ip: string, runId: string) => `${ip},26379,${runId},0,${MASTER_NAME},${site.address(1)},6379,0`;

  it('ignores a monitor that only sends a hello to its port, and refuses a link without the password', async () => {
    const invented = helloOf('127.0.78.9', 'f'.repeat(40));
    for (const n of ALL) expect(await site.ask(n, 'PUBLISH', '__sentinel__:hello', invented)).to.equal(1);
    await site.startSentinel(4, undefined, [`sentinel auth-pass ${MASTER_NAME} another-password`]);
    await waitFor('the refusal of its servers', () => /hello channel of a server failed/.test(site.log(4)));
    await pause(timers, 2500);
    for (const n of ALL)
      expect(await othersOf(n))
        .to.have.length(2)
        .and.not.include(site.address(4));
    for (const n of ALL) expect(site.log(n)).to.not.include('127.0.78.9');
  });

  it('recognises a monitor that has moved, and forgets a dead one after SENTINEL RESET', async () => {
    const id = String(await site.ask(3, 'SENTINEL', 'MYID'));
    await site.monitor(3).stop(3000);
    await site.startSentinel(4, undefined, [...login, `sentinel myid ${id}`]);
    await waitFor('the new address instead of the old one', async () => {
      const known = await Promise.all([1, 2].map(othersOf));
      return known.every((others) => others.includes(site.address(4)) && !others.includes(site.address(3)));
    });
    await site.monitor(4).stop(3000);
    await waitFor('the loss', async () =>
      (await site.records(1, 'SENTINELS')).some(({ flags }) => flags !== 'sentinel'),
    );
    expect(await site.ask(1, 'SENTINEL', 'RESET', 'other*')).to.equal(0);
    expect(await site.ask(1, 'SENTINEL', 'RESET', '*')).to.equal(1);
    await waitFor('the lack of it', async () => String(await othersOf(1)) === site.address(2));
    await site.monitor(4).restart();
    await waitFor('its return', async () => (await othersOf(1)).includes(site.address(4)));
  });

  it('never writes the password into its log, whatever the servers answer', async () => {
    await site.server(2).cli('CONFIG', 'SET', 'requirepass', 'changed');
    await site.server(2).cli('-a', 'changed', 'CLIENT', 'KILL', 'TYPE', 'pubsub');
    await site.server(3).cli('CLIENT', 'KILL', 'TYPE', 'pubsub');
    await site.server(3).cli('CONFIG', 'SET', 'maxclients', '1');
    const renamed = await site.startServer(4, { args: ['rename-command AUTH ""', 'protected-mode no'] });
    const conf = join(site.dir, 'renamed.conf');
    const lines = [
      `port 26379`,
      `bind ${site.address(4)}`,
      `dir ${site.dir}`,
      `sentinel monitor other ${renamed.host} 6379 1`,
    ];
    writeFileSync(conf, [...lines, `sentinel auth-pass other ${PASSWORD}`, ''].join('\n'));
    await site.launch(4, 'quorate-sentinel', [conf]);
    for (const n of [1, 4]) await waitFor('a complaint', () => /hello channel of a server failed/.test(site.log(n)));
    for (const n of [...ALL, 4]) expect(site.log(n), `log ${n}`).to.not.include(PASSWORD);
  });
});

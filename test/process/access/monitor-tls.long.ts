import { writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { parse } from 'yaml';
import { waitFor } from '../../kit/wait-for.js';
import { blocksOf, hostDir, runOn, startGuidedMonitor } from './guide-shell.js';
import { GROUP, Site } from '../../kit/process/site.js';

const ALL = [1, 2, 3];
const PAGE = 'docs/guides/tls.md';

describe('TLS for monitors', () => {
  let site: Site;
  let client: Redis | null = null;

  beforeEach(async () => {
    site = new Site();
    writeFileSync(join(site.dir, 'secret'), 'known to monitors only\n', { mode: 0o600 });
    await site.startServers();
    for (const n of ALL) await startGuidedMonitor(site, n, settings(null));
    await site.settle();
  });

  afterEach(async () => {
    client?.disconnect();
    client = null;
    await site.close();
  });

  const settings = (tls: object | null) => ({
    monitor: { secret_file: join(site.dir, 'secret'), ...(tls === null ? {} : { tls }) },
  });
  const countIn = (n: number, text: string) => site.log(n).split(text).length - 1;
  /** The configuration in the guide, with the files of host n. */
  const guidedTls = (n: number) => {
    const { tls } = parse(blocksOf(site, PAGE, 'yaml').join('')) as { tls: Record<string, string> };
    const entries = Object.entries(tls).map(([key, value]) => [key, value.replace('./', `${hostDir(site, n)}/`)]);
    return Object.fromEntries(entries) as Record<string, string>;
  };
  const reload = async (change: (tls: Record<string, string>) => object): Promise<void> => {
    const [, switchOn = ''] = blocksOf(site, PAGE);
    const before = countIn(1, 'configuration reloaded');
    for (const n of ALL) {
      const file = site.writeConfig(n, settings(change(guidedTls(n))));
      runOn(site, n, switchOn.replace('./quorate.yaml', file));
      await waitFor('the reload', () => countIn(n, 'configuration reloaded') === before + 1);
    }
  };
  /** Uses a new connection for each request. */
  const plainAnswer = (n: number) =>
    new Promise<number | string>((resolve) => {
      const request = get({ host: site.address(n), port: 8379, path: '/healthz', agent: false }, (answer) => {
        answer.resume();
        resolve(answer.statusCode ?? 0);
      });
      request.on('error', () => resolve('refused'));
    });

  it('is enabled as in the guide without a lost link; then clients without TLS are refused', async () => {
    const [certificates = '', , clients = ''] = blocksOf(site, PAGE);
    runOn(site, 1, certificates);
    await reload((tls) => tls);
    await site.settle();
    expect(runOn(site, 1, clients.replace('telemetry', GROUP)))
      .to.include(site.address(1))
      .and.include('"status": "ok"');
    expect(await plainAnswer(1)).to.equal(200);

    await reload((tls) => ({ ...tls, plaintext: 'refuse' }));
    expect(await plainAnswer(1)).to.equal('refused');
    for (const n of ALL) expect([countIn(n, 'link lost'), countIn(n, 'monitor-disconnected')]).to.deep.equal([0, 0]);

    await site.monitor(2).stop(3000);
    await site.monitor(2).restart();
    const config = site.configFile(2);
    await waitFor(
      'a table where all is well',
      async () => (await site.ts(2, 'show', 'server', '--config', config)).code === 0,
    );
    const moved = await site.ts(2, 'switchover', '--config', config);
    expect([moved.stderr, moved.code]).to.deep.equal(['', 0]);

    const sentinels = site.addresses.map((host) => ({ host, port: 26379 }));
    const ca = runOn(site, 1, 'cat ./ca.pem');
    client = new Redis({ sentinels, name: GROUP, sentinelTLS: { ca }, protocol: 2 });
    client.on('error', () => undefined);
    expect(await client.set('k', 'v')).to.equal('OK');
  });
});

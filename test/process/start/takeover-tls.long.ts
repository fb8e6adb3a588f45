import { existsSync } from 'node:fs';
import { expect } from 'chai';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { ts } from '../../kit/process/programs.js';
import { waitFor } from '../../kit/wait-for.js';
import { TakeoverSite } from './takeover-site.js';

describe('a takeover from Sentinels that use only TLS, with a certificate that names no host', () => {
  let site: TakeoverSite;
  let certificates: Certificates;

  before(async () => {
    site = new TakeoverSite();
    certificates = await makeCertificates(['redis.example.org']);
    const tls = ['port 0', 'tls-replication yes', ...certificates.redisLines];
    site.cliArgs = certificates.cliArgs;
    const start = { args: [...tls, 'tls-port 6379'], cliArgs: site.cliArgs };
    await site.startServer(2, start);
    await site.startServer(1, { ...start, follows: 2, args: [...start.args, 'replica-priority 1'] });
    await site.startServer(3, { ...start, follows: 2 });
    for (const n of [1, 3])
      await waitFor('a replica', async () => /^connected$/m.test(await site.server(n).cli('ROLE')));
    await site.startSentinels([...tls, 'tls-port 26379'], 2);
  });

  after(() => Promise.all([site.close(), certificates.remove()]));

  it("keeps the operator's certificate for clients, and can be repeated", async () => {
    const { code, output } = await site.replace(1);
    expect(code, output).to.equal(0);
    expect(output)
      .to.include('tls.verify is off')
      .and.include('clients need no certificate')
      .and.include(`update its copy ${site.etc(1, 'sentinel-server.key')}`);
    await waitFor('the master', async () => (await site.master(1)) === site.address(2));
    const again = await site.replace(1);
    expect(again.code, again.output).to.equal(0);
    expect(again.output).not.to.match(/Stop the Sentinel|create/);
  });

  it('refuses to go on while the master is down', async () => {
    const downAfter = (ms: string) =>
      Promise.all([2, 3].map((n) => site.ask(n, 'SENTINEL', 'SET', 'telemetry', 'down-after-milliseconds', ms)));
    await downAfter('600000');
    await site.server(2).kill('SIGKILL');
    const { code, output } = await site.replace(2);
    expect(output).to.include('the master of telemetry is down');
    expect([code, existsSync(site.etc(2)), site.monitor(2).isAlive()]).to.deep.equal([1, false, true]);
    await downAfter('2000');
  });

  it('follows the failover of the remaining Sentinels, to a server that it has not fenced', async () => {
    await waitFor('the new master', async () => (await site.master(1)) === site.address(1), 60_000);
    expect(await site.server(1).cli('SET', 'during', 'takeover')).to.equal('OK');
  });

  it('is completed with that master, while the former one is still down', async () => {
    const isOver = async (n: number) => /^flags\nmaster$/m.test(await site.ask(n, 'SENTINEL', 'MASTER', 'telemetry'));
    await waitFor('the end of the failover', async () => (await isOver(2)) && (await isOver(3)), 60_000);
    await site.server(3).waitForValue('during', 'takeover');
    for (const n of [2, 3]) {
      const { code, output } = await site.replace(n);
      expect(code, output).to.equal(0);
    }
    // The former master returns unfenced, and is suspended unless it accepts its fence within a tenth of the lease.
    expect(await ts('config', 'set', 'lease', '30s', '--config', site.etc(3, 'quorate.yaml'))).to.include({ code: 0 });
    await site.server(2).restart();
    const isHealthy = async () => {
      const { code, stdout, stderr } = await ts('show', 'server', '--config', site.etc(3, 'quorate.yaml'));
      if (code !== 0) throw new Error(stdout + stderr);
      return true;
    };
    await waitFor('a healthy group', isHealthy, 60_000);
    expect([await site.master(3), await site.server(2).cli('GET', 'during')]).to.deep.equal([
      site.address(1),
      'takeover',
    ]);
  });
});

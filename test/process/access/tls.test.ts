import { expect } from 'chai';
import { Redis } from 'ioredis';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { GROUP, Site } from '../../kit/process/site.js';
import { MANAGED } from '../../kit/servers/redis-server.js';

describe('servers that accept only TLS', () => {
  let site: Site;
  let certificates: Certificates;

  beforeEach(async () => {
    site = new Site();
    certificates = await makeCertificates(site.addresses);
    const tls = ['tls-port 6379', 'tls-replication yes', 'tls-auth-clients yes', ...certificates.redisLines, 'port 0'];
    await site.startServers({ args: [...tls, MANAGED], cliArgs: certificates.cliArgs });
  });

  afterEach(async () => {
    await site.close();
    await certificates.remove();
  });

  it('are found by a client that uses only TLS, and failed over, and the old master becomes a replica', async () => {
    const { ca, cert, key } = certificates.files;
    const tls = { cert_file: cert, key_file: key, ca_file: ca };
    await site.startMonitors({ monitor: { tls: { ...tls, plaintext: 'accept' } }, group: { tls } });
    await site.settle();
    const client = new Redis({
      sentinels: site.addresses.map((host) => ({ host, port: 26379 })),
      name: GROUP,
      sentinelTLS: { ca: certificates.ca },
      enableTLSForSentinelMode: true,
      tls: { ca: certificates.ca, cert: certificates.cert, key: certificates.key },
      protocol: 2,
    });
    client.on('error', () => undefined);
    try {
      expect(await client.set('k', 'v')).to.equal('OK');
    } finally {
      client.disconnect();
    }
    for (const n of [2, 3]) await site.server(n).waitForValue('k', 'v');
    await site.server(1).kill('SIGKILL');
    const master = await site.waitForSuccessor(1, [1, 2, 3]);
    expect(await site.server(master).cli('GET', 'k')).to.equal('v');
    await site.server(1).restart();
    await site.settle();
    expect(await site.server(1).cli('ROLE')).to.include(`slave\n${site.address(master)}`);
  });

  it('fail ts check access at an address that their certificate does not name', async () => {
    const { ca, cert, key } = certificates.files;
    const settings = { group: { tls: { ca_file: ca, cert_file: cert, key_file: key } } };
    const config = site.writeConfig(1, settings);
    await site.startMonitor(1, settings);
    await site.waitFor('its servers', 1, ({ servers }) => servers.length === 3);
    await site.server(1).cli('CONFIG', 'SET', 'bind', `${site.address(1)} 127.0.5.9`);
    const { code, stdout } = await site.ts(1, 'check', 'access', '127.0.5.9', '--json', '--config', config);
    expect(stdout).to.include('the TLS certificate is not valid for this address');
    expect(code).to.equal(2);
  });

  it('are shown with the missing client certificate by a monitor that has none', async () => {
    await site.startMonitor(2, { group: { tls: { ca_file: certificates.files.ca } } });
    await site.waitFor('the lack of a certificate', 2, ({ servers }) => {
      const own = servers[0]?.evidence.find(({ monitor }) => monitor.startsWith(site.address(2)));
      return servers[0]?.status.text === 'no permission' && /client certificate/.test(own?.detail ?? '');
    });
  });
});

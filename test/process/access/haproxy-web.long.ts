import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, get, type Server } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { Fleet } from '../../kit/fleet/fleet.js';
import { waitFor } from '../../kit/wait-for.js';

const PORT = 8181;

describe('HAProxy in front of web servers that accept only TLS 1.3', () => {
  let fleet: Fleet;
  let ca: string;
  const certificates: Certificates[] = [];
  const servers: Server[] = [];
  /** Both certificates name the first address of the balancer, and only that of host 1 names the second. */
  const balancer = (n: number) => fleet.address(3 + n);

  before(async () => {
    fleet = new Fleet();
    for (const n of [1, 2]) {
      const own = await makeCertificates([fleet.address(n), balancer(1), balancer(3 - n)]);
      const server = createServer({ ...own, minVersion: 'TLSv1.3' }, (_, response) => response.end(`member ${n}`));
      certificates.push(own);
      servers.push(server);
      await once(server.listen(PORT, fleet.address(n)), 'listening');
    }
    const [caFile, file] = [join(fleet.dir, 'ca.pem'), join(fleet.dir, 'haproxy.cfg')];
    writeFileSync(caFile, (ca = certificates.map((each) => each.ca).join('')));
    const members = [1, 2].map((n) => `${fleet.address(n)}:${PORT}`);
    const group = { name: 'web', engine: 'http', servers: members, tls: { ca_file: caFile } };
    await fleet.startMonitors([group], [1, 2]);
    await fleet.settle('web');
    const printed = await fleet.order(1, 'print', 'haproxy', '--bind', ...[1, 2].map((n) => `${balancer(n)}:${PORT}`));
    writeFileSync(file, printed.replace(/^ +(?:user|group|chroot) .*\n/gm, ''));
    await fleet.start(4, 'haproxy', ['/usr/sbin/haproxy', '-db', '-dW', '-f', file]);
    await waitFor('HAProxy', async () => (await ask(0)).startsWith('member'));
  });
  after(async () => {
    for (const server of servers) server.close().closeAllConnections();
    await Promise.all([fleet.close(), ...certificates.map((each) => each.remove())]);
  });

  /** Each request has a connection and a TLS session of its own. */
  function ask(client: number): Promise<string> {
    const options = { host: balancer(1), port: PORT, ca, agent: false, localAddress: fleet.address(100 + client) };
    return new Promise((resolve, reject) => void get(options, (page) => resolve(text(page))).on('error', reject));
  }

  async function check(address: string): Promise<readonly string[]> {
    const { results } = JSON.parse((await fleet.ts(1, 'check', 'access', address, '--json')).said);
    return results.map((each: { result: string; text: string }) => `${each.result}: ${each.text}`);
  }

  it('passes TLS through, spreads the clients, and keeps each with its member', async () => {
    const members = [await ask(1), await ask(2)];
    expect(members).to.have.members(['member 1', 'member 2']);
    for (const client of [2, 2, 2, 1, 1, 1]) expect(await ask(client)).to.equal(members[client - 1]);
  });

  it('is checked by ts check access, which names the TLS version and each certificate that expires soon', async () => {
    const results = await check(`https://${balancer(1)}:${PORT}/login`);
    expect(results.slice(0, 3)).to.deep.equal([
      ...[1, 2].map((n) => `warn: the certificate of ${fleet.address(n)}:${PORT} expires in 0 days`),
      'pass: accepts TLSv1.3, with the certificate of a member',
    ]);
    expect(results[3]).to.match(/^pass: returns status 200 for \/login, like [\d.]+:8181$/);
  });

  it("fails ts check access if the certificate of any member lacks the balancer's address", async () => {
    expect((await check(balancer(2))).filter((line) => line.startsWith('fail'))).to.deep.equal([
      `fail: the certificate of ${fleet.address(2)}:${PORT} is not valid for ${balancer(2)}`,
    ]);
  });

  it('fails ts check access at a port that is not open', async () => {
    expect(await check(`${balancer(1)}:8182`)).to.deep.equal(['fail: refuses the connection']);
  });

  it('moves the clients of a member that stops, and fails ts check access when none is left', async () => {
    servers[0]?.close().closeAllConnections();
    for (const client of [1, 2]) await waitFor('the other member', async () => (await ask(client)) === 'member 2');
    servers[1]?.close().closeAllConnections();
    expect(await check(balancer(1))).to.deep.equal(['fail: does not respond']);
  });
});

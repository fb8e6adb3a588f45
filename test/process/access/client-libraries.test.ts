import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import { GROUP, Site } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';

const PASSWORD = 'watchword';

/** One long-lived client, configured as in the guides. */
interface Client {
  set(key: string, value: string): Promise<unknown>;
  close(): unknown;
}

type Connect = (monitors: readonly { host: string; port: number }[], certificates: Certificates) => Promise<Client>;

/** Runs SET for each line of input, and prints the result. */
const PYTHON = `
import sys
from redis import RedisError
from redis.sentinel import Sentinel

tls = {"ssl": True, "ssl_ca_certs": sys.argv[1], "socket_timeout": 2}
sentinel = Sentinel([(host, 26379) for host in sys.argv[2:]], sentinel_kwargs=tls)
master = sentinel.master_for("${GROUP}", password="${PASSWORD}", **tls)
for line in sys.stdin:
    try:
        print("OK" if master.set(*line.split()) else "not set", flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
`;

const LIBRARIES: Readonly<Record<string, Connect>> = {
  async ioredis(monitors, { ca }) {
    const client = new Redis(ioredisOptions(monitors, ca)).on('error', () => undefined);
    return { set: (key, value) => client.set(key, value), close: () => client.disconnect() };
  },
  async 'ioredis with failoverDetector'(monitors, { ca }) {
    const client = new Redis({ ...ioredisOptions(monitors, ca), failoverDetector: true }).on('error', () => undefined);
    client.on('end', () => void client.connect().catch(() => undefined));
    return { set: (key, value) => client.set(key, value), close: () => client.removeAllListeners('end').disconnect() };
  },
  async 'node-redis'(monitors, { ca }) {
    const client = createSentinel({
      name: GROUP,
      sentinelRootNodes: [...monitors],
      sentinelClientOptions: { socket: { tls: true, ca } },
      nodeClientOptions: { socket: { tls: true, ca }, password: PASSWORD },
    });
    await client.on('error', () => undefined).connect();
    return { set: (key, value) => client.set(key, value), close: () => client.destroy() };
  },
  async 'redis-py'(monitors, { files }) {
    const args = ['-c', PYTHON, files.ca, ...monitors.map(({ host }) => host)];
    const python = spawn('/usr/bin/python3', args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const lines = createInterface({ input: python.stdout })[Symbol.asyncIterator]();
    return {
      async set(key, value) {
        python.stdin.write(`${key} ${value}\n`);
        const { value: result } = await lines.next();
        if (result !== 'OK') throw new Error(`redis-py: ${result}`);
      },
      close: () => python.kill(),
    };
  },
};

function ioredisOptions([...sentinels]: Parameters<Connect>[0], ca: string) {
  const tls = { sentinelTLS: { ca }, enableTLSForSentinelMode: true, tls: { ca } };
  return { name: GROUP, sentinels, password: PASSWORD, ...tls };
}

describe('client libraries, with TLS and a password', () => {
  let site: Site;
  let certificates: Certificates;
  const clients = new Map<string, Client>();

  before(async () => {
    site = new Site(143);
    certificates = await makeCertificates(site.addresses);
    const { ca, cert, key } = certificates.files;
    const files = [`tls-ca-cert-file ${ca}`, `tls-cert-file ${cert}`, `tls-key-file ${key}`];
    const login = [`requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`];
    await site.startServers({
      args: ['port 0', 'tls-port 6379', 'tls-replication yes', 'tls-auth-clients no', ...files, ...login],
      cliArgs: ['--tls', '--cacert', ca, '-a', PASSWORD, '--no-auth-warning'],
    });
    await site.startMonitors({
      monitor: { tls: { cert_file: cert, key_file: key, ca_file: ca, plaintext: 'accept' } },
      group: { tls: { ca_file: ca }, auth: { password: PASSWORD } },
    });
    await site.settle();
    const monitors = site.addresses.map((host) => ({ host, port: 26379 }));
    for (const [name, connect] of Object.entries(LIBRARIES)) clients.set(name, await connect(monitors, certificates));
  });
  after(async () => {
    for (const client of clients.values()) await client.close();
    await site.close();
    await certificates.remove();
  });

  async function writeWithAll(value: string): Promise<void> {
    const writes = [...clients].map(([name, client]) =>
      waitFor(`a write by ${name}`, () => client.set(name, value).then(() => true)),
    );
    await Promise.all(writes);
  }

  async function expectOnMaster(value: string): Promise<number> {
    const master = site.addresses.indexOf((await site.document(3)).master ?? '') + 1;
    for (const name of Object.keys(LIBRARIES)) expect(await site.server(master).cli('GET', name), name).to.equal(value);
    return master;
  }

  it('find the master', async () => {
    await writeWithAll('first');
    expect(await expectOnMaster('first')).to.equal(1);
  });

  it('follow a switchover', async () => {
    expect((await site.ts(1, 'switchover', site.address(2))).code).to.equal(0);
    await writeWithAll('second');
    await site.settle();
    expect(await expectOnMaster('second')).to.equal(2);
  });

  it('follow a failover in which the master and its monitor are lost', async () => {
    await site.server(2).kill('SIGKILL');
    await site.monitor(2).stop(3000);
    await writeWithAll('third');
    await site.waitFor('a new master', 3, ({ master, phase }) => phase === 'stable' && master !== site.address(2));
    await expectOnMaster('third');
  });
});

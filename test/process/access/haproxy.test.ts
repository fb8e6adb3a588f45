import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';
import { SOON_MS } from '../../kit/soon.js';

const HAPROXY = '/usr/sbin/haproxy';
const BALANCER = '127.0.5.9';
const PORTS = { master: 5000, replicas: 5001 };

describe('HAProxy with the file that ts prints', () => {
  let site: Site;
  /** It connects only through HAProxy, again and again. */
  const client = new Redis({
    host: BALANCER,
    port: PORTS.master,
    lazyConnect: true,
    retryStrategy: () => 50,
    maxRetriesPerRequest: null,
    reconnectOnError: ({ message }) => (/^(?:READONLY|NOREPLICAS)/.test(message) ? 2 : false),
  }).on('error', () => undefined);

  before(async () => {
    site = new Site();
    await site.startServers();
    // A restarted monitor has a tenth of this time to get a lease, before it disconnects the master's clients.
    await site.startMonitors({ group: { down_after: '30s' } });
    await site.settle();
    await startHaproxy();
  });
  after(async () => {
    client.disconnect();
    await site.close();
  });

  async function startHaproxy(): Promise<void> {
    const stdout = await site.run(1, 'print', 'haproxy', '--bind', BALANCER, '--config', site.writeConfig(1));
    const file = join(site.dir, 'haproxy.cfg');
    // On a busy machine a monitor may need more than 3 s to restart.
    writeFileSync(file, stdout.replace('fall 6', 'fall 60'));
    await runCommand(HAPROXY, ['-c', '-dW', '-f', file]);
    await site.startProgram('haproxy', HAPROXY, ['-db', '-f', file]);
  }

  /** Opens several connections, and returns the address of the server that each one reaches. */
  async function serversAt(port: number): Promise<readonly string[]> {
    const ask = () =>
      askRedis({ address: BALANCER, port, command: ['CONFIG', 'GET', 'bind'], timeoutMs: SOON_MS }) as Promise<
        string[]
      >;
    return (await Promise.all([ask(), ask(), ask(), ask(), ask()])).map(([, address = '']) => address);
  }

  async function waitForMaster(n: number): Promise<void> {
    const isThere = async () => (await serversAt(PORTS.master)).every((address) => address === site.address(n));
    await waitFor(`new connections to server ${n} only`, isThere, SOON_MS);
  }

  it('routes writers to the master, and all readers of a host to one replica', async () => {
    await waitForMaster(1);
    // HAProxy sends readers to the master until it has found the first replica.
    const isAtReplica = async () => !(await serversAt(PORTS.replicas)).includes(site.address(1));
    await waitFor('new connections of readers to replicas only', isAtReplica, SOON_MS);
    expect(new Set(await serversAt(PORTS.replicas))).to.have.property('size', 1);
  });

  it('passes ts check access, which warns of the port for readers and of the address of one server', async () => {
    for (const [address, code, text] of [
      [`${BALANCER}:${PORTS.master}`, 0, `routes to the master ${site.address(1)}:6379`],
      [`${BALANCER}:${PORTS.replicas}`, 1, 'routes to the replica'],
      [site.address(1), 1, 'does not follow a failover'],
      [`${BALANCER}:5002`, 2, 'refuses the connection'],
      [`${BALANCER}:0`, 64, 'is not an address'],
    ] as const) {
      const checked = await site.ts(1, 'check', 'access', address, '--json', '--config', site.writeConfig(1));
      expect(checked.stdout + checked.stderr).to.include(text);
      expect(checked.code, address).to.equal(code);
    }
  });

  it('follows a switchover and a failover, and never sees two masters', async () => {
    const masters = new MasterWatch(site.addresses);
    await client.set('before', 'the move');
    await site.run(1, 'add', 'server', site.address(2), site.address(1), site.address(3));
    await client.set('after', 'the move');
    await waitForMaster(2);
    await site.settle();

    await site.server(2).kill('SIGKILL');
    await client.set('after', 'the failover');
    expect(await client.mget('before', 'after')).to.deep.equal(['the move', 'the failover']);
    const master = site.address(await site.waitForSuccessor(2, [1]));
    expect(await masters.close()).to.deep.equal([site.address(1), site.address(2), master]);
  });

  // This comes last, because a restarted monitor does not vote until its promises have expired.
  it('keeps the connections to the master while its monitor restarts @long', async () => {
    await site.server(2).restart();
    await site.settle();
    const master = await site.waitForSuccessor(2, [1]);
    const id = await client.client('ID');
    await site.monitor(master).stop(3000);
    await site.monitor(master).restart();
    await site.settle();
    await waitForMaster(master);
    expect(await client.client('ID')).to.equal(id);
  });
});

/** Continuously asks each monitor in turn whether its server is the master. */
class MasterWatch {
  readonly #found: string[] = [];
  readonly #end: Promise<void>;
  #isClosed = false;

  constructor(addresses: readonly string[]) {
    this.#end = this.#watch(addresses);
  }

  /** @returns every master that differs from the one before */
  async close(): Promise<readonly string[]> {
    this.#isClosed = true;
    await this.#end;
    return this.#found;
  }

  async #watch(addresses: readonly string[]): Promise<void> {
    // The last round begins after the close, so that it sees the final master.
    for (let isLast = false; !isLast; ) {
      isLast = this.#isClosed;
      for (const address of addresses) {
        const { status } = await fetch(`http://${address}:8379/primary`, { method: 'HEAD' });
        if (status === 200 && this.#found.at(-1) !== address) this.#found.push(address);
      }
    }
  }
}

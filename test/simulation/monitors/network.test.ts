import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { expect } from 'chai';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { pause } from '../../../src/platform/timers.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];
const [RESP, HTTP] = [26_379, 8379];
const GARBAGE = [
  '*1\r\n$-5\r\n',
  '*99999999999\r\n',
  '*3\r\n$8\r\nSENTINEL\r\n$4\r\nFAIL',
  '*2\r\n$4\r\nPING\r\n:5\r\n',
  '\0'.repeat(5000),
  '*4\r\n$7\r\nQUORATE\r\n$4\r\nLINK\r\n$5\r\nHELLO\r\n$2\r\n{}\r\n',
  '*3\r\n$7\r\nQUORATE\r\n$4\r\nLINK\r\n$9\r\n{"protocol\r\n',
  'GET / HTTP/1.1\r\nHost: x\r\n\r\n',
  'POST /api/v1/groups/telemetry/failover HTTP/1.1\r\nContent-Length: 99999999\r\n\r\n{',
  'PUT /api/v1/groups/telemetry/order HTTP/1.1\r\nHost: 10.0.0.1\r\nContent-Type: application/json\r\nContent-Length: 9\r\n\r\n{"order":',
  'GET /api/v1/groups/%ff%00/../../x HTTP/1.1\r\nHost: 10.0.0.1\r\n\r\n',
  '*3\r\n$7\r\nPUBLISH\r\n$18\r\n__sentinel__:hello\r\n$9\r\n,,,,,,,,,\r\n',
];

describe('whole monitors on a bad network', () => {
  let site: SimulatedSite;
  beforeEach(async () => void (site = await openSite()));
  explainFailure(() => site);
  afterEach(() => site.close());

  /** Connects from host `from`, sends the bytes, and stays for `stayMs` unless the monitor closes the connection. */
  const send = (from: number, to: { host: string; port: number }, bytes: Buffer, stayMs: number) =>
    site.cluster.runClient(from, async (timers, tcp) => {
      const socket = tcp.connect(to).resume();
      socket.write(bytes);
      await Promise.race([once(socket, 'close').catch(String), pause(timers, stayMs)]);
    });

  /** Repeats each of the calls until `work` has ended. */
  async function repeatDuring(calls: readonly (() => Promise<unknown>)[], work: () => Promise<unknown>): Promise<void> {
    let isOver = false;
    const repeat = async (call: () => Promise<unknown>): Promise<void> => {
      while (!isOver) await call();
    };
    await Promise.all([...calls.map(repeat), work().finally(() => (isOver = true))]);
  }

  async function linkTwo(oneWayMs: number): Promise<void> {
    site.cluster.network.delayMs = oneWayMs;
    site.startServers([1, 2]);
    await Promise.all([1, 2].map((n) => site.startMonitor(n, [1, 2])));
    await site.waitFor('the link', () => [1, 2].every((n) => site.countInLog(n, 'monitor-connected') > 0));
  }

  for (const oneWayMs of [1000, 4000]) {
    it(`link if a message takes ${oneWayMs / 1000} s, and stay linked`, async () => {
      await linkTwo(oneWayMs);
      await site.cluster.clock.sleep(15_000);
      for (const n of [1, 2]) {
        expect(site.countInLog(n, 'link lost')).to.equal(0);
        const { monitors } = await site.document(n);
        expect(monitors.map(({ is_live }) => is_live)).to.deep.equal([true, true]);
        expect(monitors[2 - n]?.last_contact_seconds).to.be.below(5);
      }
    });
  }

  it('link slowly while an unknown program on the host of the peer opens links continuously', () =>
    site.cluster.runClient(1, (timers, tcp) => {
      const openLinks = (): void => {
        for (let count = 0; count < 10; count++) {
          const socket = Object.assign(tcp.connect({ host: site.address(2), port: RESP }), { allowHalfOpen: true });
          socket.on('error', () => undefined).write(encodeCommand(['QUORATE', 'LINK', 'let me in']));
        }
        timers.after(100, openLinks);
      };
      openLinks();
      return linkTwo(1000);
    }));

  it('link with a restarted monitor that strangers impersonate, and its master accepts every write', async () => {
    await site.form();
    let calls = 0;
    const impersonate = async (n: number): Promise<void> => {
      const opening = JSON.stringify({
        from: `${site.address(1)}:${RESP}`,
        to: `${site.address(n)}:${RESP}`,
        keyIds: [randomBytes(32).toString('hex')],
      });
      const from = 10 + (calls++ % 200);
      await send(from, { host: site.address(n), port: RESP }, encodeCommand(['QUORATE', 'LINK', opening]), 60_000);
      await site.cluster.clock.sleep(400);
    };
    const strangers = Array.from({ length: 600 }, (_, index) => () => impersonate(2 + (index % 2)));
    await repeatDuring(strangers, async () => {
      await site.waitFor('many calls', () => calls > 1000);
      const refused = await site.refusedWritesDuring(site.server(1), async () => {
        site.host(1).kill();
        await site.host(1).start();
        await site.settle();
      });
      expect(refused).to.deep.equal([]);
    });
    expect((await site.document(1)).epoch).to.equal(1);
  });

  it('fail over, and keep running, while garbage arrives on both ports', async () => {
    await site.form();
    const { clock, random, servers } = site.cluster;
    const noise = () => Buffer.from(Array.from({ length: random.between(1, 4000) }, () => random.roll(256)));
    const throwAt = async (to: { host: string; port: number }): Promise<void> => {
      for (const line of GARBAGE)
        for (const bytes of [Buffer.from(line, 'latin1'), noise()])
          await Promise.all([send(4, to, bytes, 50), clock.sleep(50)]);
    };
    const ports = site.addresses(...HOSTS).flatMap((host) => [RESP, HTTP].map((port) => () => throwAt({ host, port })));
    await repeatDuring(ports, async () => {
      await clock.sleep(200);
      servers.kill(site.server(1));
      await site.waitForMaster(2, HOSTS);
      servers.restart(site.server(1));
      await site.settle();
    });
    for (const n of HOSTS) {
      expect(await site.sentinel(n, ['PING'])).to.equal('+PONG\r\n');
      expect([(await site.cluster.fetch(n, '/healthz')).status, await site.masterOf(n)]).to.deep.equal([200, 2]);
    }
  });
});

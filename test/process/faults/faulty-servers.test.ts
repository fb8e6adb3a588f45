import { expect } from 'chai';
import { createServer } from 'node:http';
import { connect, createServer as createTcpServer } from 'node:net';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { startRedis } from '../../kit/servers/redis-server.js';
import { masterReplies, serverInfo, startRedisStub } from '../../kit/servers/redis-stub.js';
import { Site } from '../../kit/process/site.js';
import { waitFor } from '../../kit/wait-for.js';
import { startSentinel } from '../../kit/servers/redis-sentinel.js';

type Cleanup = () => unknown;

describe('a server that cannot be supervised', () => {
  let site: Site;
  let cleanups: Cleanup[] = [];

  before(async () => {
    site = new Site();
    await site.startServer(1);
    await site.startServer(2, { follows: 1 });
    await site.startMonitors({ group: { min_healthy_replicas: 0 } });
  });

  afterEach(async () => {
    for (const cleanup of cleanups) await cleanup();
    cleanups = [];
    for (const n of [1, 2, 3])
      await site.waitFor('its absence', n, ({ servers }) => servers[2]?.status.text === 'down (refused)');
  });

  after(() => site.close());

  const withPassword = async () => {
    const args = ['requirepass another', 'masterauth another'];
    const server = await startRedis({ host: site.address(3), port: 6379, args });
    cleanups.push(() => server.stop());
  };
  const httpServer = async () => {
    const server = createServer((_, response) => response.end('hello'));
    await new Promise<void>((resolve) => server.listen(6379, site.address(3), resolve));
    cleanups.push(() => server.close().closeAllConnections());
  };
  const sentinel = async () => {
    const server = await startSentinel(site.address(3), 6379);
    cleanups.push(() => server.stop());
  };
  const tooOld = async () => {
    const info = serverInfo({ redis_version: '5.0.14' });
    const stub = await startRedisStub({ host: site.address(3), replies: masterReplies({ 'INFO server': info }) });
    cleanups.push(() => stub.close());
  };

  const faults: readonly (readonly [string, () => Promise<void>, string, RegExp])[] = [
    ['has another password', withPassword, 'wrong password', /requires a password/],
    ['is a web server', httpServer, 'other engine', /does not speak the Redis protocol/],
    ['is a Sentinel', sentinel, 'other engine', /is a Redis Sentinel or a monitor/],
    ['is too old', tooOld, 'too old', /is Redis 5\.0\.14; 6\.2\.7 or later is required/],
  ];
  for (const [what, start, status, note] of faults) {
    it(`is shown as "${status}" when it ${what}, and the other servers are supervised normally`, async () => {
      await start();
      for (const n of [1, 2, 3]) {
        await site.waitFor(`status ${status}`, n, ({ servers, master }) => {
          const words = servers.map(({ host, status: { text } }) =>
            host === site.address(3) ? text : `${host} ${text}`,
          );
          const isOpen = words.every((word) => !word.includes('refuses writes'));
          return isOpen && master === '127.0.5.1' && words.includes(status) && words.includes('127.0.5.2 ok');
        });
      }
      await waitFor(`the note ${note}`, async () => {
        const shown = await site.ts(2, 'show', 'server');
        expect(shown.stdout).to.match(note);
        return shown.code === 1;
      });
    });
  }

  it('does not affect the other servers when it sends a number that Redis never sends', async () => {
    const server = await site.startServer(3, { follows: 1, port: 6380 });
    cleanups.push(await lyingProxy({ host: site.address(3), says: ['slave_priority:100', 'slave_priority:-01'] }), () =>
      server.stop(),
    );
    for (const n of [1, 2, 3]) {
      await site.waitFor('the fault', n, ({ servers, monitors }) => {
        const isFound = servers[2]?.status.text === 'other engine' && servers[1]?.status.text === 'ok';
        return isFound && monitors.every(({ is_live: isLive }) => isLive);
      });
    }
    const untilMs = timers.nowMs() + 4000;
    while (timers.nowMs() < untilMs) {
      expect(await site.server(1).cli('SET', 'k', 'v')).to.match(/^OK/);
      await pause(timers, 50);
    }
    const { has_quorum: hasQuorum, monitors } = await site.document(1);
    expect([hasQuorum, ...monitors.map(({ is_live: isLive }) => isLive)]).to.deep.equal([true, true, true, true]);
  });
});

/** A proxy on port 6379 for the server on port 6380. It replaces one text in the answers by another of the same length. */
async function lyingProxy({ host, says }: { host: string; says: readonly [string, string] }): Promise<Cleanup> {
  const server = createTcpServer((client) => {
    const behind = connect({ host, port: 6380 });
    behind.on('data', (bytes) => client.write(bytes.toString('latin1').replace(...says), 'latin1'));
    client.pipe(behind);
    for (const socket of [client, behind]) {
      socket.on('error', () => undefined).on('close', () => (client.destroy(), behind.destroy()));
    }
  });
  await new Promise<void>((resolve) => server.listen(6379, host, resolve));
  return () => server.close();
}

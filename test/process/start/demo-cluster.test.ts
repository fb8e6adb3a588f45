import { expect } from 'chai';
import { existsSync } from 'node:fs';
import { startCluster, type Cluster } from '../../../tools/local-hosts/cluster.js';
import { waitUntil } from '../../../tools/local-hosts/deadline.js';
import { PORTS } from '../../../tools/local-hosts/free-ports.js';
import { countLostWrites, Writer } from '../../../tools/local-hosts/writer/writer.js';
import { findProgram } from '../../../tools/local-hosts/programs.js';
import { roleObstacle } from '../../../tools/local-hosts/redis-process.js';
import { longestGapMs } from '../../../tools/local-hosts/writer/write-log.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { redisSentinelKind } from '../../../tools/bench/redis-sentinel.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const ADDRESSES = ['127.0.43.1', '127.0.43.2', '127.0.43.3'];
const path = process.env['PATH'] ?? '';

/** Uses Redis's own Sentinel as the monitor, because this tests only the demo cluster and its client, not Quorate. */
describe('demo cluster', () => {
  const at = useTempDirectory('demo cluster ');
  let cluster: Cluster | undefined;

  const start = async (redisLines: readonly string[] = []) =>
    await startCluster({
      group: 'telemetry',
      addresses: ADDRESSES,
      dir: at(),
      downAfterMs: 5000,
      redisLines,
      monitor: redisSentinelKind({ redisSentinel: findProgram({ name: 'redis-sentinel', path }) }),
      timers,
    });

  afterEach(async () => {
    await cluster?.close();
    cluster = undefined;
  });

  it('replicates, survives the loss of its master, and rejoins the old master @long', async () => {
    cluster = await start();
    await cluster.settle(30_000);
    const [old] = cluster.hosts;
    const monitors = ADDRESSES.map((address) => ({ address, port: PORTS.resp }));
    const writer = new Writer({ monitors, group: 'telemetry', timers, everyMs: 5, keyPrefix: 'test:' });
    try {
      const lastServer = () => writer.log.acknowledged.at(-1)?.server ?? 'none';
      const waitForWrite = async (what: string, isWanted: () => boolean) =>
        await waitUntil({ what, timeoutMs: 30_000, timers, missing: () => (isWanted() ? null : lastServer()) });
      await waitForWrite('a write at the first master', () => lastServer() === `127.0.43.1:${PORTS.redis}`);
      const fromMs = timers.nowMs();
      old?.server.kill('SIGKILL');
      await waitForWrite(
        'a write at another master',
        () => !['none', `127.0.43.1:${PORTS.redis}`].includes(lastServer()),
      );
      const [address = ''] = lastServer().split(':');
      expect(longestGapMs(writer.log, { fromMs, toMs: timers.nowMs() })).to.be.at.least(500);
      expect(await cluster.restartDead()).to.deep.equal(['redis-server 127.0.43.1']);
      const missing = () => roleObstacle({ address: '127.0.43.1', master: address });
      await waitUntil({ what: 'the old master to follow the new one', timeoutMs: 40_000, timers, missing });
      const writes = writer.log.acknowledged.filter(({ server }) => server === `${address}:${PORTS.redis}`);
      const lost = await countLostWrites({ server: { address, port: PORTS.redis }, writes, keyPrefix: 'test:' });
      expect(lost).to.equal(0);
    } finally {
      writer.close();
    }
  });

  it('leaves no process behind, not even a suspended one', async () => {
    cluster = await start();
    const processes = cluster.hosts.flatMap(({ server, monitor }) => [server, monitor]);
    const pids = processes.map((handle) => handle.pid());
    processes[0]?.kill('SIGSTOP');
    await cluster.close();
    expect(pids.filter((pid) => existsSync(`/proc/${pid}`))).to.deep.equal([]);
  });

  it("stops everything when a server cannot start, and shows the last lines of that server's log", async () => {
    const error = await start(['no-such-directive yes']).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    expect(error).to.have.property('code', 'E_UNREACHABLE');
    expect(error).to.have.property('message').that.contains('no-such-directive');
  });
});

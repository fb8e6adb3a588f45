import { expect } from 'chai';
import { existsSync } from 'node:fs';
import { startCluster, type Cluster } from '../../../tools/local-hosts/cluster.js';
import { findProgram } from '../../../tools/local-hosts/programs.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { redisSentinelKind } from '../../../tools/bench/redis-sentinel.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const ADDRESSES = ['127.0.43.1', '127.0.43.2', '127.0.43.3'];
const path = process.env['PATH'] ?? '';

/** Uses Redis's own Sentinel as the monitor, because this tests only the demo cluster, not Quorate. */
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

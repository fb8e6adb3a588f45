import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { redisBackupTool } from '../../../src/engines/redis/backup/backup-tool.js';
import { redisKind } from '../../../src/engines/redis/redis-kind.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { startRedis, stopAllRedis, freshRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { describeEngine, type ContractServer, type EngineFixture } from '../../kit/contract/engine-contract.js';
import { throughLocalMonitor } from '../../kit/contract/through-local-monitor.js';
import { describeContracts } from '../../kit/contract/contracts.js';
import { describeJobs, UNCONTROLLED } from '../../kit/contract/job-contract.js';

const SETTINGS = {
  auth: null,
  tls: null,
  engineKeys: { replica_timeout: 10_000, renamed_commands: [], scratch_server: [] },
};

const fixture: EngineFixture = {
  createEngine: () => redisKind.open(SETTINGS, { clientName: 'quorate-test', timers: systemTimers }),
  startMaster: async () => contractServer(await freshRedis()),
  startReplica: async ({ id }) => {
    const [host = '', port] = id.split(':');
    return contractServer(await startRedis({ host: freshHost(), port: 6379, replicaOf: { host, port: Number(port) } }));
  },
  stopAll: stopAllRedis,
};

describeContracts(redisKind, fixture, {});
describeJobs(fixture, async (source) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-contract-'));
  const tool = redisBackupTool(SETTINGS, { ...UNCONTROLLED, local: source, searchPath: '', timers: systemTimers });
  await tool.take(directory, { kind: 'backup', source, configuration: '', expires: false });
  return async () => {
    await tool.load?.(directory);
    await rm(directory, { recursive: true });
  };
});
describeEngine({ ...redisKind, name: 'redis, asked through the monitor on its host' }, throughLocalMonitor(fixture));

function contractServer(server: RedisProcess): ContractServer {
  return {
    id: server.id,
    kill: (signal) => server.kill(signal),
    restart: () => server.restart(),
    write: async (key) => (await server.cli('SET', key, 'value')) === 'OK',
    isWriteWaiting: async () => /^blocked_clients:1\b/m.test(await server.cli('INFO', 'clients')),
    has: async (key) => (await server.cli('EXISTS', key)) === '1',
    byHand: {
      stopMonitor: () => Promise.resolve(),
      restart: () => server.restart(),
      promote: async () => void (await server.cli('REPLICAOF', 'NO', 'ONE')),
    },
  };
}

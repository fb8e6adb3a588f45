import { join } from 'node:path';
import { expect } from 'chai';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a client on the Unix socket of a master behind the packet filter', () => {
  let lab: Lab;
  // Redis itself would never refuse the writes.
  const program = quoratedProgram({ min_healthy_replicas: 0 });
  useLab(
    { program: { ...program, redisLines: [...program.redisLines, 'unixsocket local.sock'] } },
    (opened) => (lab = opened),
  );

  for (const signal of ['SIGSTOP', 'SIGKILL'] as const)
    it(`cannot write once another master can, after a ${signal} of its monitor`, async () => {
      const old = await lab.master();
      const write = () =>
        askRedis({ path: join(old.dir, 'local.sock'), command: ['SET', 'key', '1'], timeoutMs: 2000 });
      const writeElsewhere = () =>
        lab.hosts.filter((host) => host !== old).map((host) => host.ask('redis', 'SET', 'key', '2').catch(String));
      expect(await write()).to.equal('OK');
      old.monitor.kill(signal);
      await waitFor('another master', async () => (await Promise.all(writeElsewhere())).includes('OK'), 40_000);
      expect(await write().catch(String)).to.contain('NOREPLICAS');
    });
});

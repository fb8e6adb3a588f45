import { join } from 'node:path';
import { expect } from 'chai';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a client on the Unix socket of a master whose monitor hangs', () => {
  let lab: Lab;
  const program = quoratedProgram({ replica_timeout: '10s' });
  useLab(
    { program: { ...program, redisLines: [...program.redisLines, 'unixsocket local.sock'] } },
    (opened) => (lab = opened),
  );

  it('cannot write once another master can, with the default times', async () => {
    const old = await lab.master();
    const write = () => askRedis({ path: join(old.dir, 'local.sock'), command: ['SET', 'key', '1'], timeoutMs: 2000 });
    const writeElsewhere = () =>
      lab.hosts.filter((host) => host !== old).map((host) => host.ask('redis', 'SET', 'key', '2').catch(String));
    expect(await write()).to.equal('OK');
    old.monitor.kill('SIGSTOP');
    await waitFor('another master', async () => (await Promise.all(writeElsewhere())).includes('OK'), 40_000);
    expect(await write().catch(String)).to.contain('NOREPLICAS');
  });
});

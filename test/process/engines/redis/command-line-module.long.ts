import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { whyUnreachable } from '../../../../src/platform/endpoint/reachability.js';
import { runCommand } from '../../../kit/run-command.js';
import { freshHost } from '../../../kit/servers/loopback.js';
import { attach, TIMEOUT_MS } from '../../../kit/servers/redis-engine.js';
import { MANAGED } from '../../../kit/servers/redis-server.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { waitFor } from '../../../kit/wait-for.js';
import { serverId } from '../../../../sentinel/index.js';
import { closeAll } from './redis-bed.js';

const MODULE = '/usr/lib/redis/modules/redisearch.so';

describe('a Redis server with a module on its command line', () => {
  const at = useTempDirectory();
  const host = freshHost();
  let child: ChildProcess | undefined;
  afterEach(() => Promise.all([closeAll(), stop()]));

  const cli = (...words: string[]) => runCommand('redis-cli', ['-h', host, ...words]);

  async function stop(): Promise<void> {
    if (child?.exitCode === null && child.kill('SIGKILL')) await once(child, 'exit');
  }

  async function restart(...words: readonly string[]): Promise<void> {
    await stop();
    child = spawn('redis-server', [at('redis.conf'), ...words], { cwd: at(), stdio: 'ignore' });
    await waitFor('the server', async () => (await whyUnreachable({ host, port: 6379 })) === null);
  }

  function configure(...lines: readonly string[]): void {
    const mark = 'proc-title-template "{title} (no CONFIG REWRITE)"';
    writeFileSync(at('redis.conf'), [`bind ${host}`, 'user quorate on >old ~* +@all', mark, ...lines, ''].join('\n'));
  }

  const attached = () =>
    attach(serverId(`${host}:6379`), { auth: { user: 'quorate', password: 'old' }, hasLeases: true });
  const addPassword = () =>
    attached().changePassword?.({ step: 'add', next: 'new', previous: ['old'], timeoutMs: TIMEOUT_MS });

  it('gets no new password until the module is in its file, as the refusal advises', async () => {
    configure();
    await restart('--loadmodule', MODULE);
    expect(await addPassword())
      .to.have.property('reason')
      .that.includes(`load the module ${MODULE} in that file`);
    configure(`loadmodule ${MODULE}`);
    await restart();
    expect(await addPassword()).to.include({ isDone: true });
    await restart();
    expect(await cli('AUTH', 'quorate', 'new')).to.include('OK');
  });

  it('starts after a release, and accepts writes', async () => {
    configure(MANAGED);
    await restart('--loadmodule', MODULE);
    const released = await attached().release?.({ mayUnfence: true, timeoutMs: TIMEOUT_MS });
    expect(released).to.have.property('warning').that.includes('would repeat the module');
    await restart('--loadmodule', MODULE);
    expect(await cli('SET', 'key', 'value')).to.include('OK');
  });
});

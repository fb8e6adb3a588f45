import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { Host, type HostOptions } from '../../../src/cli/commands/setup/host.js';
import { runningInstallations } from '../../../src/engines/postgres/setup/installations.js';
import { redisSetup } from '../../../src/engines/redis/setup/setup.js';
import { errorMessage } from '../../../src/platform/errors.js';
import { applySteps, stepsAs, writeSteps } from '../../../src/platform/files/steps.js';
import { runCommand } from '../../kit/run-command.js';
import { startRedis, stopAllRedis } from '../../kit/servers/redis-server.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const NOBODY = { uid: 65_534, gid: 65_534 };

describe('the preparation of a host, which runs as root', () => {
  const at = useTempDirectory();

  beforeEach(() => chmodSync(at(), 0o755));
  afterEach(stopAllRedis);

  it("takes no user's process for a server in a directory of root", async () => {
    copyFileSync('/bin/sleep', at('postgres'));
    const impostor = spawn(at('postgres'), ['60'], { cwd: at(), ...NOBODY });
    try {
      await once(impostor, 'spawn');
      writeFileSync(at('postmaster.pid'), `${impostor.pid}\n${at()}\n1\n5432\n`);
      const isFound = () => runningInstallations().some(({ dataDir }) => dataDir === at());
      expect(isFound()).to.equal(false);
      chownSync(at(), NOBODY.uid, NOBODY.gid);
      expect(isFound()).to.equal(true);
    } finally {
      impostor.kill();
    }
  });

  it("follows no link from a server's directory to a file of root", async () => {
    const [own, target] = [at('server'), at('target')];
    mkdirSync(own);
    chownSync(own, NOBODY.uid, NOBODY.gid);
    writeFileSync(target, 'of root');
    symlinkSync(target, join(own, 'planted.conf'));
    const write = (name: string) =>
      applySteps(stepsAs(NOBODY, () => writeSteps({ path: join(own, name), text: 'new', mode: 0o640 })));
    expect(await write('planted.conf').catch(errorMessage)).to.include('EACCES');
    await write('plain.conf');
    expect([target, join(own, 'plain.conf')].map((file) => readFileSync(file, 'utf8'))).to.deep.equal([
      'of root',
      'new',
    ]);
    expect(process.geteuid?.()).to.equal(0);
  });

  it('opens no Redis to the network for a group without a password', async () => {
    const server = await startRedis({ host: '127.0.181.1', port: 6379, args: ['protected-mode yes'] });
    const [found] = await redisSetup.find({ configFiles: [join(server.dir, 'redis.conf')], known: [] });
    const group = { engineKeys: {}, servers: [], auth: null, tls: null };
    const host = {
      address: '127.0.181.1',
      directory: at(),
      currentPassword: null,
      isService: false,
      hasVirtualAddress: false,
    };
    const plan = () =>
      found
        ?.planReplica({ ...host, group, description: null, replacesData: false })
        .then(() => 'planned', errorMessage);
    expect(await plan()).to.include('does not accept the other hosts without one');
    await server.cli('CONFIG', 'SET', 'protected-mode', 'no');
    expect(await plan()).to.equal('planned');
  });

  for (const [options, problem] of [
    ['size=1m', '1 MB are free, and 64 MB are needed'],
    ['ro', 'read-only file system'],
  ] as const) {
    it(`is refused before any change if the data directory is on a tmpfs with ${options}`, async () => {
      const io = { stdout: { write: () => true }, stderr: { write: () => true }, env: {} };
      const host = new Host(io, { config: at('quorate.yaml'), dataDir: at('data') } as HostOptions, 'setup');
      await runCommand('mount', ['-t', 'tmpfs', '-o', options, 'quorate-test', at()]);
      try {
        expect(() => host.prepare([])).to.throw(problem);
      } finally {
        await runCommand('umount', [at()]);
      }
    });
  }
});

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { whyUnreachable } from '../../../src/platform/endpoint/reachability.js';
import { ts, tsWithOperator } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';

const [OWN, OTHER, VIRTUAL] = ['10.98.0.5', '10.97.0.5', '10.98.0.100'];

describe('where a Redis server listens after ts setup', () => {
  let site: Site;
  const config = () => ['--config', join(site.dir, 'etc', 'quorate.yaml')];
  const ip = (words: string) => runCommand('ip', words.split(' '));
  const isOpen = async (host: string) => (await whyUnreachable({ host, port: 6379 })) === null;
  const table = async () => (await ts('show', 'server', ...config())).stdout;
  const awaitOk = () => waitFor('the status ok', async () => / ok /.test(await table()), 30_000);
  const redis = (...words: string[]) => {
    const password = readFileSync(join(site.dir, 'etc', 'redis-password'), 'utf8').trim();
    return site.server(1).cli('--no-auth-warning', '-a', password, ...words);
  };

  before(async () => {
    for (const words of ['link add own type veth peer name other', 'link set own up', 'link set other up'])
      await ip(words);
    // The test has its own namespaces, but the machine's view of the interfaces.
    await runCommand('mount', ['-t', 'sysfs', 'sysfs', '/sys']);
    await ip(`address add ${OWN}/24 dev own`);
    await ip(`address add ${OTHER}/24 dev other`);
    site = new Site({ hosts: 1 });
    const args = ['protected-mode yes', 'bind-source-addr ""', 'replica-announce-ip ""', 'appendonly yes'];
    const { dir } = await site.startServer(1, { host: '127.0.0.1', args });
    const host = ['--address', OWN, '--data-dir', site.dataDir(1), '--server-config', join(dir, 'redis.conf')];
    const { code, output } = await tsWithOperator(['setup', '--yes', ...host, ...config()], {
      'Start the monitor now': () => void site.launch(1, 'quorated', config()),
    });
    expect(code, output).to.equal(0);
  });

  after(async () => {
    await site.close();
    await ip('link delete own');
    await runCommand('umount', ['/sys']);
  });

  it("is the cluster's address and loopback, and no other network", async () => {
    expect(await Promise.all([OWN, '127.0.0.1', OTHER].map(isOpen))).to.deep.equal([true, true, false]);
  });

  it('includes that address if it comes up after the server has started', async () => {
    await ip(`address delete ${OWN}/24 dev own`);
    await site.server(1).restart();
    await ip(`address add ${OWN}/24 dev own`);
    await waitFor('the address', () => isOpen(OWN));
    await awaitOk();
    expect(await isOpen(OTHER)).to.equal(false);
  });

  it('does not include a virtual address while that would expose a user without a password', async () => {
    await redis('ACL', 'SETUSER', 'metrics', 'on', 'nopass');
    const { code, stdout } = await ts('add', 'address', VIRTUAL, ...config());
    expect([code, stdout.includes('does not respond there')], stdout).to.deep.equal([1, true]);
    expect(await table()).to.match(/misconfigured[^]*user\s+metrics/);
    expect(await isOpen(OTHER)).to.equal(false);
    const removed = await ts('remove', 'address', VIRTUAL, '--force', ...config());
    expect(removed.code, removed.stderr).to.equal(0);
    await redis('ACL', 'DELUSER', 'metrics');
    await awaitOk();
  });

  it('includes a virtual address after one command, and after a restart', async () => {
    const { code, stdout, stderr } = await ts('add', 'address', VIRTUAL, ...config());
    expect([code, await isOpen(VIRTUAL)], stdout + stderr).to.deep.equal([0, true]);
    await site.server(1).restart();
    await waitFor('the virtual address', () => isOpen(VIRTUAL), 30_000);
    await awaitOk();
  });
});

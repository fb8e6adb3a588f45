import { expect } from 'chai';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../tools/root.js';
import { MANAGED } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';

/** Exactly the permissions that the documentation lists. */
function documentedRights(): string {
  const page = readFileSync(join(ROOT, 'docs/reference/redis-acl.md'), 'utf8');
  const rights = /ACL SETUSER quorate on >PASSWORD ([^]*?)\n```/.exec(page)?.[1] ?? '';
  return rights.replaceAll(/\\?\n\s*/g, '');
}

describe('servers and monitors with secrets', () => {
  let site: Site;
  const asUser = ['--user', 'default', '--pass', 'application', '--no-auth-warning'];

  beforeEach(async () => {
    site = new Site();
    const login = `user quorate on >watchword ${documentedRights()}`;
    const args = [login, 'user default on >application ~* &* +@all', MANAGED];
    const cliArgs = ['--user', 'quorate', '--pass', 'watchword', '--no-auth-warning'];
    await site.startServer(1, { args, cliArgs });
    const following = [...args, 'masteruser quorate', 'masterauth watchword'];
    for (const n of [2, 3]) await site.startServer(n, { args: following, cliArgs, follows: 1 });
  });

  afterEach(() => site.close());

  it('fail over, rejoin the old master and switch over, with exactly the documented permissions', async () => {
    const secret_file = join(site.dir, 'secret');
    writeFileSync(secret_file, 'known to monitors only', { mode: 0o600 });
    await site.startMonitors({ monitor: { secret_file }, group: { auth: { user: 'quorate', password: 'watchword' } } });
    await site.settle();
    await site.server(1).cli(...asUser, 'SET', 'k', 'v');
    await waitFor('the copies', async () => {
      const copies = await Promise.all([2, 3].map((n) => site.server(n).cli(...asUser, 'GET', 'k')));
      return copies.every((copy) => copy === 'v');
    });
    await site.server(1).kill('SIGKILL');
    const master = await site.waitForSuccessor(1, [3]);
    expect(await site.server(master).cli(...asUser, 'GET', 'k')).to.equal('v');
    await site.server(1).restart();
    await site.settle();
    expect(await site.server(1).cli(...asUser, 'ROLE')).to.include('connected');
    const order = [1, 2, 3].map((n) => site.address(n));
    const denied = await site.ts(3, 'add', 'server', ...order);
    expect(denied.stderr).to.include('[E_UNAUTHORIZED]');
    expect(denied.code).to.equal(3);
    const moved = await site.ts(3, '--config', site.configFile(3), 'add', 'server', ...order);
    expect(moved.stderr).to.equal('');
    await site.settle();
    await site.waitForMaster(1, 3);
  });
});

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ts as runTs } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { startRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';

const HOSTS = [1, 2, 3];
const PORT = 6384;

describe('a group whose password no file has', () => {
  const site = new Site();
  const vaults: RedisProcess[] = [];
  const ts = (n: number, ...words: string[]) => runTs('--config', site.configFile(n), ...words);

  function fileWith(text: string, name = 'password'): string {
    writeFileSync(join(site.dir, name), `${text}\n`, { mode: 0o600 });
    return join(site.dir, name);
  }

  function add(password: string) {
    const servers = HOSTS.map((n) => `${site.address(n)}:${PORT}`).join(',');
    return ts(2, 'add', 'group', 'vault', '--servers', servers, '--password-file', fileWith(password));
  }

  async function settle(): Promise<void> {
    for (const n of HOSTS)
      await waitFor('a healthy group', async () => (await ts(n, 'show', 'server', '--group', 'vault')).code === 0);
  }

  before(async () => {
    await site.startServers();
    for (const n of HOSTS) {
      const replicaOf = n === 1 ? {} : { replicaOf: { host: site.address(1), port: PORT } };
      const args = ['requirepass first-zebra', 'masterauth first-zebra'];
      vaults.push(await startRedis({ host: site.address(n), port: PORT, args, ...replicaOf }));
    }
    await site.startMonitors({ monitor: { secret_file: fileWith('the secret of the cluster', 'secret') } });
    await site.settle();
  });
  after(async () => {
    await site.close();
    await Promise.all(vaults.map((server) => server.kill('SIGKILL')));
  });

  it('is refused with a wrong password, and gets the right one on every host', async () => {
    expect((await add('wrong-zebra')).stderr).to.include('cannot be supervised');
    expect((await add('first-zebra')).stdout).to.include('+ credentials.groups.vault: (not shown)');
    await settle();
    expect((await add('first-zebra')).stdout).to.include('Nothing to change');
    expect((await add('wrong-zebra')).stderr).to.include('cannot be supervised');
  });

  it('has it rotated, also for a monitor without a keyring', async () => {
    const rotate = ['rotate', 'password', '--group', 'vault'];
    expect((await ts(1, ...rotate)).stderr).to.include('--password-file');
    const { code, stderr } = await ts(1, ...rotate, '--finish', '--password-file', fileWith('second-zebra'));
    expect(code, stderr).to.equal(0);
    site.monitor(3).kill('SIGKILL');
    await site.monitor(3).ended();
    rmSync(join(site.dataDir(3), 'keyring.json'));
    await site.monitor(3).restart();
    await settle();
    expect((await site.configuration(3)).hosts.flatMap(({ findings }) => findings)).to.deep.equal([]);
  });

  it('is released with it, and has never shown it', async () => {
    expect((await ts(1, 'remove', 'group', 'vault', '--yes')).stdout).to.include('Quorate no longer manages vault');
    const { revision, configuration } = await site.configuration(1);
    const lure = { name: 'vault', watch_only: true, servers: [`${site.address(1)}:9999`] };
    const body = {
      base_revision: revision,
      rollback: true,
      force: true,
      configuration: { groups: [...configuration.groups, lure] },
    };
    const lured = await ts(1, 'request', 'POST', '/api/v1/config/apply', '--data', JSON.stringify(body));
    expect(lured.stdout + lured.stderr).to.include('its password is not sent to');
    expect((await ts(1, 'config', 'set', 'auth.password', 'third-zebra')).stderr).to.include('is not a shared setting');
    const diagnosis = await ts(1, 'request', 'GET', '/api/v1/diagnosis');
    const shown = [JSON.stringify(await site.configuration(1)), diagnosis.stdout, ...HOSTS.map((n) => site.log(n))];
    expect(shown.join()).to.include('vault').and.not.include('zebra');
  });
});

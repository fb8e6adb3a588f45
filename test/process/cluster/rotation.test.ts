import { mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ConfigDocument } from '../../../src/api/config.js';
import { ts as runTs } from '../../kit/process/programs.js';
import { GROUP, Site } from '../../kit/process/site.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { MANAGED } from '../../kit/servers/redis-server.js';

const HOSTS = [1, 2, 3];
const OLD = { secret: 'the secret of last year', password: 'password-of-last-year' };
const CHOSEN = 'a "zebra" password';

describe('ts rotate', () => {
  const site = new Site();
  const fileOf = (n: number, name: string) => join(site.dir, `${name}-${n}`);
  const contentOf = (n: number, name: string) => readFileSync(fileOf(n, name), 'utf8').trim();
  const ts = (n: number, ...words: string[]) => runTs('--config', site.configFile(n), ...words);
  const keyFile = (role: string) => join(site.dir, `${role}.key`);

  async function order(n: number, ...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await ts(n, ...words);
    expect(code, stderr).to.equal(0);
    return stdout;
  }

  /** The hosts whose server accepts the password. */
  async function accepting(password: string): Promise<readonly number[]> {
    const ping = (n: number) => runCommand('redis-cli', ['-h', site.address(n), 'AUTH', password]).catch(String);
    const replies = await Promise.all(HOSTS.map(ping));
    return HOSTS.filter((n) => replies[n - 1]?.startsWith('OK'));
  }

  /** Interrupts the command at this host, by making its keyring unwritable. The hosts before it take the step. */
  async function interruptedAt(n: number, ...words: string[]): Promise<void> {
    const obstacle = join(site.dataDir(n), 'keyring.json.tmp');
    mkdirSync(obstacle);
    const { code, stderr } = await ts(1, ...words);
    rmSync(obstacle, { recursive: true });
    expect(stderr).to.include(`on m${n}, cannot write`);
    expect(code).to.equal(1);
  }

  async function settle(): Promise<void> {
    await site.settle();
    for (const n of HOSTS) {
      const isFormed = async () => {
        const { revision, hosts } = JSON.parse(await order(n, 'request', 'GET', '/api/v1/config')) as ConfigDocument;
        return revision > 0 && hosts.every(({ is_live }) => is_live);
      };
      await waitFor('all hosts', isFormed);
    }
  }

  async function restartHost(n: number, whileDown?: () => Promise<void>): Promise<void> {
    site.monitor(n).kill('SIGKILL');
    await site.monitor(n).ended();
    await whileDown?.();
    await site.server(n).restart();
    await site.monitor(n).restart();
    await settle();
  }

  async function statusShows(pattern: RegExp, isShown = true): Promise<void> {
    const status = async () => (await ts(2, 'status')).stdout.replace(/\s+/g, ' ');
    await waitFor(`${pattern} in the status: ${isShown}`, async () => pattern.test(await status()) === isShown);
  }

  const writingTo = (n: number, password: string, work: () => Promise<unknown>) =>
    failedWritesDuring({ host: site.address(n), port: 6379, password }, work);

  before(async () => {
    await site.startServers({
      args: [
        `requirepass ${OLD.password}`,
        `masterauth ${OLD.password}`,
        'user tester on >tester ~* &* +@all',
        MANAGED,
      ],
      cliArgs: ['--no-auth-warning', '--user', 'tester', '--pass', 'tester'],
    });
    for (const n of HOSTS) {
      for (const [name, text] of Object.entries(OLD)) writeFileSync(fileOf(n, name), `${text}\n`, { mode: 0o640 });
      const group = { auth: { password_file: fileOf(n, 'password') } };
      await site.startMonitor(n, { monitor: { secret_file: fileOf(n, 'secret') }, group });
    }
    await settle();
    for (const role of ['operate', 'admin'])
      writeFileSync(keyFile(role), await order(1, 'key', 'create', role, '--role', role));
    writeFileSync(join(site.dir, 'chosen'), `${CHOSEN}\n`);
  });
  after(() => site.close());

  const CHOOSE = ['rotate', 'password', '--password-file', join(site.dir, 'chosen')];

  it('changes nothing in a dry run, without the role admin, or if there is nothing to finish', async () => {
    expect(await order(2, ...CHOOSE, '--dry-run')).to.include(
      `ready to begin the rotation of the password of ${GROUP}`,
    );
    expect((await ts(1, 'rotate', 'secret', '--key-file', keyFile('operate'))).stderr).to.include('E_UNAUTHORIZED');
    expect(JSON.parse(await order(3, 'rotate', 'password', '--finish', '--json'))).to.include({ operation: null });
    for (const n of HOSTS) expect(readdirSync(site.dataDir(n))).to.not.include('keyring.json');
  });

  it('resumes an interrupted rotation of the password from another host, across restarts, without a failed write', async () => {
    const failures = await writingTo(1, OLD.password, async () => {
      await interruptedAt(2, ...CHOOSE);
      expect(await accepting(CHOSEN)).to.deep.equal([1]);
      await statusShows(/On m1, the rotation of the password of telemetry is unfinished. To resume it, run: ts rotate/);
      expect((await ts(1, 'rotate', 'password', '--finish')).stderr).to.include('[E_NOT_READY]');
      const other = await ts(3, 'rotate', 'password', '--password-file', fileOf(3, 'secret'));
      expect(other.stderr).to.include('[E_CONFLICT]');
      await interruptedAt(3, 'rotate', 'password');
      await restartHost(2, async () => {
        await waitFor('the refusal', async () => /m2 is unreachable/.test((await ts(3, 'rotate', 'password')).stderr));
      });
      expect(await order(3, 'rotate', 'password')).to.include('All hosts use the new password.');
    });
    expect(failures).to.deep.equal([]);
    expect([await accepting(OLD.password), await accepting(CHOSEN)]).to.deep.equal([HOSTS, HOSTS]);
    await statusShows(/When all clients have the new password, run: ts rotate password --group telemetry --finish/);
  });

  it('removes the old password only with --finish, and leaves servers that restart fenced', async () => {
    expect(await writingTo(1, CHOSEN, () => order(2, 'rotate', 'password', '--finish'))).to.deep.equal([]);
    expect([await accepting(OLD.password), await accepting(CHOSEN)]).to.deep.equal([[], HOSTS]);
    for (const n of HOSTS) {
      const conf = readFileSync(join(site.server(n).dir, 'redis.conf'), 'utf8');
      expect(conf).to.not.include(OLD.password);
      expect(conf.match(/^(?:min-replicas-to-write|repl-diskless-sync-delay) .*/gm)).to.have.members([
        'min-replicas-to-write 1000000',
        'repl-diskless-sync-delay 2147483647',
      ]);
    }
    await statusShows(/unfinished/, false);
    expect(await order(1, ...CHOOSE)).to.include('Nothing to change');
  });

  it('resumes an interrupted rotation of the secret, across a restart, without a failed write', async () => {
    const failures = await writingTo(1, CHOSEN, async () => {
      await interruptedAt(3, 'rotate', 'secret');
      await interruptedAt(2, 'rotate', 'secret');
      await statusShows(/the rotation of the cluster secret is unfinished. To resume it, run: ts rotate secret/);
      await restartHost(3);
      const resumed = await site.ts(3, 'rotate', 'secret', '--key-file', keyFile('admin'));
      expect(resumed.stdout, resumed.stderr).to.include('The old secret is no longer accepted.');
    });
    expect(failures).to.deep.equal([]);
    writeFileSync(
      join(site.dir, 'old.yaml'),
      `monitor: { secret_file: ${fileOf(1, 'secret')}, data_dir: /nonexistent }`,
    );
    for (const n of HOSTS)
      expect((await site.ts(n, 'resume', '--config', join(site.dir, 'old.yaml'))).stderr).to.include('E_UNAUTHORIZED');
  });

  it('leaves a cluster that fails over and restarts, although its files are outdated', async () => {
    await site.server(1).kill('SIGKILL');
    const master = await site.waitForSuccessor(1, [3]);
    await restartHost(1);
    expect(await site.server(master).cli('SET', 'after', 'rotation')).to.equal('OK');
    for (const n of HOSTS) await waitFor('the write', async () => (await site.server(n).cli('GET', 'after')) !== '');
    expect([await accepting(OLD.password), contentOf(1, 'password')]).to.deep.equal([[], OLD.password]);
  });

  it('reports outdated files until they are saved', async () => {
    await statusShows(/secret-1 is outdated, .* run there as root: ts rotate save/);
    expect(await order(1, 'rotate', 'save', '--dry-run')).to.include(`Would update ${fileOf(1, 'password')}.`);
    expect(contentOf(1, 'password')).to.equal(OLD.password);
    for (const n of HOSTS) await order(n, 'rotate', 'save');
    await statusShows(/outdated/, false);
    expect(contentOf(1, 'secret')).to.match(/^[\da-f]{64}$/);
    for (const n of HOSTS)
      expect([contentOf(n, 'secret'), contentOf(n, 'password')]).to.deep.equal([contentOf(1, 'secret'), CHOSEN]);
    expect(statSync(fileOf(1, 'secret')).mode & 0o777).to.equal(0o640);
  });

  it('is audited, and writes the values to no log and no other state', async () => {
    // A running monitor may rename a temporary file between the listing and the reading.
    await Promise.all(HOSTS.map((n) => site.monitor(n).stop(5000)));
    expect(site.log(3)).to.match(
      /"key":"admin".*"request":"POST \/api\/v1\/operations\/submit".*rotate.*"outcome":"done"/,
    );
    for (const n of HOSTS) {
      const others = readdirSync(site.dataDir(n), { withFileTypes: true })
        .filter((entry) => entry.isFile() && entry.name !== 'keyring.json')
        .map(({ name }) => readFileSync(join(site.dataDir(n), name), 'latin1'));
      const text = [site.log(n), ...others].join('\n');
      for (const value of ['zebra', contentOf(1, 'secret'), ...Object.values(OLD)])
        expect(text.includes(value), value).to.equal(false);
      expect(statSync(join(site.dataDir(n), 'keyring.json')).mode & 0o777).to.equal(0o600);
    }
  });
});

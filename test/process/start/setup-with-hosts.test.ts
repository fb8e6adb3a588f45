import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { ts, tsWithOperator } from '../../kit/process/programs.js';
import { GROUP, Site } from '../../kit/process/site.js';

const TOKEN = 'chosen42'.repeat(4);
const STOCK = { args: ['protected-mode yes'] };

describe('ts setup with a list of hosts, of which the third has no server', () => {
  let site: Site;

  const etc = (n: number, name = ''): string => join(site.dir, `etc-${n}`, name);
  const config = (n: number) => ['--config', etc(n, 'quorate.yaml')];
  const password = (): string => readFileSync(etc(2, 'redis-password'), 'utf8').trim();
  const redis = (n: number, ...words: string[]) => site.server(n).cli('--no-auth-warning', '-a', password(), ...words);

  /** The same command on every host. The options of a host stand in for the separate machines. */
  function setUp(n: number, ...options: readonly string[]) {
    const common = [
      'setup',
      ...site.addresses,
      '--group',
      GROUP,
      '--token-file',
      join(site.dir, 'token'),
      '--yes',
      '--json',
    ];
    const server = n === 3 ? ['--without-server'] : ['--server-config', join(site.server(n).dir, 'redis.conf')];
    const host = ['--address', site.address(n), '--data-dir', site.dataDir(n), ...config(n), ...server];
    return tsWithOperator([...common, ...host, '--timeout', '60', ...options], {
      'Start the monitor now': () => site.launch(n, 'quorated', config(n)),
    });
  }

  /** The changes that each host reports. All commands must succeed. */
  async function setUpAll(...options: readonly string[]): Promise<readonly (readonly string[])[]> {
    const results = await Promise.all([1, 2, 3].map((n) => setUp(n, ...options)));
    return results.map(({ code, output }) => {
      expect(code, output).to.equal(0);
      expect(output).not.to.include(TOKEN);
      return (JSON.parse(output.slice(output.search(/^{$/m))) as { changes: string[] }).changes;
    });
  }

  async function expectNoCluster(n: number, options: readonly string[], message: RegExp): Promise<void> {
    const { code, output } = await setUp(n, '--timeout', '1', ...options);
    expect(output).to.match(message);
    expect([code, existsSync(etc(n))]).to.deep.equal([1, false]);
  }

  async function reinstall(n: number): Promise<void> {
    await site.monitor(n).stop(3000);
    await site.server(n).stop();
    for (const directory of [etc(n), site.dataDir(n)]) rmSync(directory, { recursive: true });
    await site.startServer(n, STOCK);
  }

  before(async () => {
    site = new Site({ hosts: 3 });
    await Promise.all([1, 2].map((n) => site.startServer(n, STOCK)));
    await site.server(1).cli('SET', 'kept', 'yes');
    writeFileSync(join(site.dir, 'token'), TOKEN);
  });

  after(() => site.close());

  it('predicts a change on every host in a dry run, without waiting for the others @long', async () => {
    expect((await setUpAll('--dry-run')).map((changes) => changes.length > 0)).to.deep.equal([true, true, true]);
    expect([1, 2, 3].filter((n) => existsSync(etc(n)))).to.deep.equal([]);
  });

  it('creates no cluster on a later host, or while another host is silent', async () => {
    await expectNoCluster(2, ['--assume-new'], /127\.0\.5\.1 may create the cluster/);
    await expectNoCluster(1, [], /another host may have a cluster already: 127\.0\.5\.2 runs neither/);
  });

  it('creates one cluster with the data of the first host, and changes nothing in a second run', async () => {
    await setUpAll();
    const { servers, monitors } = await site.document(1);
    expect([servers.length, monitors.length, await redis(2, 'GET', 'kept')]).to.deep.equal([2, 3, 'yes']);
    expect(await setUpAll()).to.deep.equal([[], [], []]);
  });

  it('creates no second cluster on a reinstalled first host, which joins when a member repeats the command @long', async () => {
    expect((await ts('switchover', site.address(2), ...config(2))).code).to.equal(0);
    await reinstall(1);
    await expectNoCluster(1, ['--assume-new'], /127\.0\.5\.2 has a cluster, but has not invited this host/);
    const [first, ...others] = await setUpAll();
    expect([first?.length === 0, ...others]).to.deep.equal([false, [], []]);
    expect([await redis(1, 'GET', 'kept'), await redis(1, 'ROLE')].join()).to.match(/^yes,slave/);
  });

  it('creates none either while the monitors of the members are stopped @long', async () => {
    // As the path unit would have.
    for (const n of [2, 3]) await ts('config', 'pull', ...config(n));
    await reinstall(1);
    await Promise.all([2, 3].map((n) => site.monitor(n).stop(3000)));
    await expectNoCluster(1, [], /another host may have a cluster already/);
    await setUpAll();
    expect(await redis(1, 'GET', 'kept')).to.equal('yes');
  });
});

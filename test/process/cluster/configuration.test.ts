import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import type { ConfigDocument } from '../../../src/api/config.js';
import type { GroupDocument } from '../../../src/api/group.js';
import { askRedis } from '../../../tools/local-hosts/redis-client.js';
import { ROOT } from '../../kit/process/programs.js';
import { Site } from '../../kit/process/site.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { runTs } from '../../kit/run-ts.js';
import { startRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { suggestedCommands } from '../../kit/suggested-commands.js';
import { waitFor } from '../../kit/wait-for.js';

const MEMBERS = [1, 2, 3];
const WAIT_MS = 30_000;

describe('a cluster whose configuration changes while it runs', function () {
  this.timeout(90_000);
  const site = new Site(141, 4);
  const caches: RedisProcess[] = [];
  const addressesOf = (hosts: readonly number[]) => hosts.map((n) => site.address(n));
  const cacheServers = addressesOf(MEMBERS)
    .map((address) => `${address}:6380`)
    .join(',');
  const fileOf = (n: number): string => join(site.dir, `quorate-${n}.yaml`);
  const settingsOf = (hosts: readonly number[]) => ({
    monitor: { peers: addressesOf(hosts) },
    group: { servers: addressesOf(hosts), down_after: '5s' },
  });

  async function run(n: number, ...args: string[]): Promise<string> {
    const { code, stdout, stderr } = await site.ts(n, ...args);
    expect(code, `${args.join(' ')}: ${stdout}${stderr}`).to.equal(0);
    return stdout;
  }

  const get = async <T>(n: number, path: string) =>
    (await (await fetch(`http://${site.address(n)}:8379/api/v1/${path}`)).json()) as T;
  const configOf = (n: number) => get<ConfigDocument>(n, 'config');
  const groupOf = (n: number, name: string) => get<Partial<GroupDocument>>(n, `groups/${name}`);
  const awaitHealthy = (name: string, hosts = MEMBERS) =>
    waitFor(
      `a healthy ${name}`,
      async () => (await Promise.all(hosts.map((n) => groupOf(n, name)))).every(({ state }) => state === 'ok'),
      WAIT_MS,
    );
  const awaitLive = (n: number, count: number) =>
    waitFor(
      `${count} live hosts`,
      async () => (await configOf(n)).hosts.filter(({ is_live }) => is_live).length === count,
      WAIT_MS,
    );
  const awaitStatus = (n: number, text: string) =>
    waitFor(`"${text}" in the status`, async () => (await site.ts(n, 'status')).stdout.includes(text), WAIT_MS);
  const restart = (n: number) => site.launch(n, 'quorated', ['--config', fileOf(n)]);

  /** As Sentinel clients see it, which is what the running group uses. */
  async function downAfterOn(n: number): Promise<unknown> {
    const command = ['SENTINEL', 'MASTER', 'telemetry'] as const;
    const reply = await askRedis({ address: site.address(n), port: 26_379, command: [...command], timeoutMs: 5000 });
    return Array.isArray(reply)
      ? reply[reply.indexOf('down-after-milliseconds') + 1]
      : Object(reply)['down-after-milliseconds'];
  }

  before(async () => {
    for (const n of [1, 2, 3, 4]) {
      await site.startServer(n, n === 1 || n === 4 ? {} : { follows: 1 });
      const replicaOf = n === 1 || n === 4 ? {} : { replicaOf: { host: site.address(1), port: 6380 } };
      caches.push(await startRedis({ host: site.address(n), port: 6380, ...replicaOf }));
    }
    for (const n of MEMBERS) await site.startMonitor(n, settingsOf(MEMBERS));
    await site.settle(MEMBERS);
    for (const n of MEMBERS) await waitFor('revision 1', async () => (await configOf(n)).revision === 1, WAIT_MS);
  });
  after(async () => {
    await site.close();
    await Promise.all(caches.map((server) => server.stop()));
  });

  it('is created from the files, and is unchanged by applying a file or its own output', async () => {
    const shown = await run(2, 'config', 'show');
    expect(parse(shown)).to.deep.equal({
      hosts: addressesOf(MEMBERS).map((address) => `${address}:26379`),
      groups: [
        {
          name: 'telemetry',
          engine: 'redis',
          servers: addressesOf(MEMBERS).map((address) => `${address}:6379`),
          down_after: '5s',
        },
      ],
    });
    writeFileSync(join(site.dir, 'shown.yaml'), shown);
    for (const file of [join(site.dir, 'shown.yaml'), fileOf(3)])
      expect(await run(1, 'config', 'apply', file)).to.equal('Nothing to change: revision 1 stays in force.\n');
  });

  it('applies each setting on all hosts before the command returns, without a failed write', async () => {
    const failures = await failedWritesDuring(site.server(1), async () => {
      expect(await run(3, 'config', 'set', 'down_after', '4s', '--reason', 'a test')).to.equal(
        '~ groups.telemetry.down_after: 5s -> 4s\nRevision 2 is in force on all 3 hosts.\n',
      );
      expect(await Promise.all(MEMBERS.map(downAfterOn))).to.deep.equal(['4000', '4000', '4000']);
      await run(1, 'config', 'set', 'groups.telemetry.quorum', '2');
      await run(2, 'config', 'set', 'replica_timeout', '7s');
      await waitFor(
        'the new limit',
        async () => (await site.server(1).cli('CONFIG', 'GET', 'min-replicas-max-lag')).includes('7'),
        WAIT_MS,
      );
    });
    expect(failures).to.deep.equal([]);
  });

  it('lists its history, and returns to an earlier revision', async () => {
    expect(await run(1, 'config', 'history')).to.match(
      /^Revision 2 .*: a test\n {2}~ groups\.telemetry\.down_after: 5s -> 4s$/m,
    );
    expect(await run(3, 'config', 'rollback', '1')).to.include('- groups.telemetry.replica_timeout: 7s');
    expect(await downAfterOn(2)).to.equal('5000');
    expect(await run(3, 'config', 'rollback', '1')).to.include('Nothing to change');
  });

  for (const [key, value, message] of [
    ['down_after', 'soon', /groups\.telemetry\.down_after: .*\(found "soon"\); /],
    ['down_afer', '3s', /unknown key "down_afer"; did you mean "down_after"\?/],
    ['quorum', '4', /quorum: is larger than the number of voters \(found 4\)/],
    ['engine', 'http', /engine: cannot be changed/],
    ['servers', '[127.0.141.1]', /servers: differ from the members.*ts add host/],
    ['power_fence.command', '[/bin/true]', /power_fence\.command: is not a shared setting/],
    ['auth.password_file', '/etc/shadow', /auth\.password_file: is not a shared setting/],
  ] as const) {
    it(`refuses ${key}: ${value}, and changes nothing`, async () => {
      const before = await configOf(2);
      const { code, stderr } = await site.ts(2, 'config', 'set', key, value);
      expect([code, stderr]).to.satisfy(() => code === 64 && message.test(stderr), stderr);
      expect((await configOf(2)).revision).to.equal(before.revision);
    });
  }

  it('keeps both of two settings that are changed at the same time', async () => {
    await Promise.all([run(1, 'config', 'set', 'max_lag', '2MB'), run(2, 'config', 'set', 'parallel_syncs', '2')]);
    expect(await run(3, 'config', 'show'))
      .to.include('max_lag: 2MB')
      .and.include('parallel_syncs: 2');
  });

  it('tells the second of two editors what has changed, and keeps its text', async () => {
    const edit = async (editor: string, ...args: string[]) => {
      const output: string[] = [];
      const sink = { write: (text: string) => output.push(text) };
      const env = { EDITOR: editor, PATH: process.env['PATH'] };
      const code = await runTs(['config', 'edit', '--yes', '--monitor', site.address(1), ...args], {
        stdout: sink,
        stderr: sink,
        env,
        configFile: '/nonexistent',
      });
      return { code, output: output.join('') };
    };
    const other = `'${join(ROOT, 'bin/ts')}' config unset parallel_syncs --monitor ${site.address(2)} >/dev/null`;
    const second = await edit(`${other} && sed -i s/2MB/3MB/`);
    expect(second.output).to.include('[E_CONFLICT]').and.include('- groups.telemetry.parallel_syncs: 2');
    const [, kept = ''] = /run: ts config edit (\S+)/.exec(second.output) ?? [];
    expect(readFileSync(kept, 'utf8')).to.include('max_lag: 3MB');
    expect(await edit('sed -i /parallel_syncs/d', kept)).to.satisfy(({ output }: { output: string }) =>
      output.startsWith('~ groups.telemetry.max_lag: 2MB -> 3MB\nRevision'),
    );
    await run(1, 'config', 'unset', 'max_lag');
  });

  it('shows a file that differs, with a command that applies it', async () => {
    const original = readFileSync(fileOf(2), 'utf8');
    writeFileSync(fileOf(2), original.replace('down_after: 5s', 'down_after: 6s'));
    await awaitStatus(3, `On m2, ${fileOf(2)} differs from the cluster configuration in groups.telemetry.down_after`);
    const { code, stdout } = await site.ts(3, 'status');
    expect([code, await downAfterOn(2)]).to.deep.equal([1, '5000']);
    await run(2, ...(/run: ts (config apply \S+)/.exec(stdout)?.[1]?.split(' ') ?? []));
    expect(await downAfterOn(1)).to.equal('6000');
    // The command has waited for the reports to reach host 2, not host 3.
    const outdated = `On m1, ${fileOf(1)} has the settings of revision`;
    await waitFor('the status', async () => (await run(3, 'status')).includes(outdated), WAIT_MS);
    writeFileSync(fileOf(2), original);
    await run(2, 'config', 'apply', fileOf(2));
  });

  it("applies a host's own settings on a reload, and names those that need a restart", async () => {
    const original = readFileSync(fileOf(3), 'utf8');
    const file = parse(original);
    writeFileSync(
      fileOf(3),
      stringify({ ...file, monitor: { ...file.monitor, password: 'new password', http_port: 8380 } }),
    );
    await awaitStatus(1, 'has changed in monitor.password, monitor.http_port. Run: systemctl reload quorated');
    site.monitor(3).kill('SIGHUP');
    await awaitStatus(1, 'On m3, a change of monitor.http_port needs a restart');
    const login = { address: site.address(3), port: 26_379, timeoutMs: 5000 };
    expect(await askRedis({ ...login, command: ['AUTH', 'new password'] })).to.equal('OK');
    writeFileSync(fileOf(3), original);
    site.monitor(3).kill('SIGHUP');
    await waitFor(
      'no finding',
      async () => (await configOf(1)).hosts.every(({ findings }) => findings.length === 0),
      WAIT_MS,
    );
  });

  it('refuses a group whose servers it would fence, or that needs keys which the hosts lack', async () => {
    const rivals = await site.ts(
      1,
      'add',
      'group',
      'cache',
      '--servers',
      `${site.address(1)}:6380,${site.address(4)}:6380`,
    );
    expect(rivals.stderr).to.include('are all masters').and.include('--force');
    const postgres = await site.ts(
      1,
      'add',
      'group',
      'orders',
      '--engine',
      'postgres',
      '--servers',
      addressesOf(MEMBERS).join(','),
    );
    expect(postgres.stderr).to.include('groups.orders.postgres: is missing').and.include('systemctl reload quorated');
  });

  it('adds a group, removes it and adds it again, without a failed write in any group', async () => {
    const add = ['add', 'group', 'cache', '--servers', cacheServers, '--set', 'max_lag=2MB'];
    const work = async () => {
      await run(2, ...add);
      await awaitHealthy('cache');
      expect(await run(3, ...add)).to.include('Nothing to change');
      // Promises under this lease outlast the test, but end with the group.
      await run(2, 'config', 'set', 'lease', '5m', '--group', 'cache');
      await waitFor(
        'the longer lease',
        async () => ((await groupOf(1, 'cache')).lease?.remaining_ms ?? 0) > 60_000,
        WAIT_MS,
      );
      await run(3, 'remove', 'group', 'cache');
      expect((await site.ts(1, 'show', 'server', '--group', 'cache')).stderr).to.include('E_UNKNOWN_GROUP');
      expect(await run(3, 'remove', 'group', 'cache')).to.include('Nothing to change');
      await run(1, ...add);
      await awaitHealthy('cache');
    };
    const cache = { host: site.address(1), port: 6380 };
    expect(
      await failedWritesDuring(site.server(1), async () =>
        expect(await failedWritesDuring(cache, work)).to.deep.equal([]),
      ),
    ).to.deep.equal([]);
  });

  it('adds a watched group, and changes its settings', async () => {
    const servers = addressesOf(MEMBERS)
      .map((address) => `${address}:8379`)
      .join(',');
    await run(1, 'add', 'group', 'web', '--engine', 'http', '--servers', servers, '--set', 'http.path=/missing');
    await waitFor('the failed checks', async () => (await groupOf(2, 'web')).state === 'no-writes', WAIT_MS);
    await run(3, 'config', 'set', 'http.path', '/healthz', '--group', 'web');
    expect(await run(2, 'config', 'rollback', '1', '--dry-run')).not.to.include('groups.web');
    expect(await run(2, 'config', 'rollback', '1', '--dry-run', '--prune', '--force')).to.include('- groups.web');
    await awaitHealthy('web');
  });

  it('changes without one host, which catches up; and refuses a change without a majority', async () => {
    await site.monitor(3).stop(5000);
    await awaitLive(1, 2);
    const unsafe = await site.ts(1, 'config', 'set', 'quorum', '3', '--group', 'cache');
    expect(unsafe.stderr).to.include('only 2 monitors can vote now').and.include('--force');
    expect(await run(1, 'config', 'set', 'down_after', '4s', '--group', 'telemetry')).to.include(
      'in force on 2 of 3 hosts; m3',
    );
    expect(await run(1, 'add', 'group', 'late', '--servers', `${site.address(4)}:6399`, '--force')).to.include(
      'late cannot fail over until it has formed. Start the monitor on m3',
    );
    await run(1, 'remove', 'group', 'late');
    await site.monitor(2).stop(5000);
    await awaitLive(1, 1);
    const refused = await site.ts(1, 'config', 'set', 'down_after', '9s', '--group', 'telemetry');
    expect([refused.code, refused.stderr.includes('E_NO_QUORUM')]).to.deep.equal([2, true]);
    for (const { stderr } of [refused, await site.ts(1, 'release', '--dry-run')])
      expect(stderr).to.include('ts reset-cluster').and.not.include('--force');
    for (const n of [2, 3]) await restart(n);
    await waitFor('the setting on host 3', async () => (await downAfterOn(3)) === '4000', WAIT_MS);
    for (const name of ['telemetry', 'cache', 'web']) await awaitHealthy(name);
    expect(await Promise.all(MEMBERS.map(downAfterOn))).to.deep.equal(['4000', '4000', '4000']);
  });

  it('replaces a host in all groups with one command, although its file lists only one of them', async () => {
    const refused = await site.ts(2, 'remove', 'host', (await groupOf(2, 'cache')).master?.split(':')[0] ?? '');
    expect(refused.stderr).to.include('E_IS_MASTER').and.include('ts drain');
    const masters = await Promise.all(
      ['telemetry', 'cache'].map(async (name) => (await groupOf(2, name)).master ?? ''),
    );
    const old = MEMBERS.findLast((n) => masters.every((master) => !master.startsWith(`${site.address(n)}:`))) ?? 0;
    const left = [...MEMBERS.filter((n) => n !== old), 4];
    await site.startMonitor(4, settingsOf([1, 2, 3, 4]));
    await waitFor('the new monitor', () => site.log(4).includes('"msg":"started"'), WAIT_MS);
    const output = await run(left[0] ?? 0, 'replace', 'host', site.address(old), site.address(4));
    expect(output).to.match(/^telemetry: .*\ncache: .*\nweb: .*\nThe cluster has 3 hosts: /);
    for (const name of ['telemetry', 'cache', 'web']) await awaitHealthy(name, left);
    await waitFor('three hosts', async () => (await configOf(4)).hosts.length === 3, WAIT_MS);
    const { configuration } = await configOf(4);
    const hostsIn = (list: unknown) => (Array.isArray(list) ? list.map((each) => String(each).split(':')[0]) : []);
    for (const list of [configuration.hosts, ...configuration.groups.map((group) => group['servers'])])
      expect(hostsIn(list)).to.have.members(addressesOf(left));
    await site.monitor(old).stop(5000);
    expect(await run(4, 'config', 'set', 'max_lag', '4MB', '--group', 'cache')).to.include('in force on all 3 hosts');
  });

  it('recovers from the loss of the majority, although a setting must be lowered first', async () => {
    const lost = (await configOf(4)).configuration.hosts.map((host) => Number(/\.(\d+):/.exec(host)?.[1])).slice(0, 2);
    for (const name of ['cache', 'web']) await run(4, 'remove', 'group', name);
    await run(4, 'config', 'set', 'quorum', '2');
    // The monitors first, so that none begins a failover.
    await Promise.all(lost.map((n) => site.monitor(n).stop(5000)));
    await Promise.all(lost.map((n) => site.server(n).stop()));
    await awaitLive(4, 1);
    let refusal = '';
    await waitFor(
      'the advice',
      async () => {
        refusal = (await site.ts(4, 'reset-cluster', '--yes')).stderr;
        return refusal.includes('--config-only');
      },
      WAIT_MS,
    );
    for (const words of suggestedCommands(refusal.replace(/\[E_\w+]/, '')).toReversed()) await run(4, ...words);
    expect(await run(4, 'reset-cluster', '--yes')).to.include(`${site.address(4)} accepts writes`);
  });
});

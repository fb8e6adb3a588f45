import { existsSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { suggestedCommands } from '../../kit/suggested-commands.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const MEMBERS = [1, 2, 3];
const SETTINGS = { group: { down_after: '5s' } };

describe('a cluster whose configuration changes while it runs', () => {
  let site: SimulatedSite;
  const cacheServers = MEMBERS.map((n) => `10.0.0.${n}:6380`).join(',');
  const fileOf = (n: number): string => site.host(n).configFile;
  const awaitHealthy = (name: string, hosts = MEMBERS) => site.settle(hosts, name);
  const awaitLive = (n: number, count: number) =>
    site.waitFor(
      `${count} live hosts`,
      async () => (await site.configuration(n)).hosts.filter(({ is_live }) => is_live).length === count,
    );

  /** As Sentinel clients see it, which is what the running group uses. */
  async function downAfterOn(n: number): Promise<unknown> {
    return /down-after-milliseconds\r\n\$\d+\r\n(\d+)/.exec(
      await site.sentinel(n, ['SENTINEL', 'MASTER', 'telemetry']),
    )?.[1];
  }

  before(async () => {
    site = await openSite(4);
    site.startServers(MEMBERS, 6380);
    for (const port of [6379, 6380]) site.startSpareServer(4, port);
    await site.form(MEMBERS, SETTINGS);
  });
  explainFailure(() => site);
  after(() => site.close());

  it('is created from the files, and is unchanged by applying a file or its own output', async () => {
    const shown = await site.run(2, 'config', 'show');
    expect(parse(shown)).to.deep.equal({
      hosts: site.addresses(...MEMBERS).map((address) => `${address}:26379`),
      groups: [
        {
          name: 'telemetry',
          engine: 'redis',
          servers: site.addresses(...MEMBERS).map((address) => `${address}:6379`),
          down_after: '5s',
        },
      ],
    });
    expect(await site.run(1, 'config', 'apply', fileOf(3))).to.equal('Nothing to change: revision 1 stays in force.\n');
    const output = site.host(1).writeFile('shown.yaml', shown);
    const { changes, kept } = JSON.parse(await site.run(1, 'config', 'apply', output, '--dry-run', '--json'));
    expect([changes, kept]).to.deep.equal([[], []]);
  });

  it('applies each setting on all hosts before the command returns, without a failed write', async () => {
    const failures = await site.refusedWritesDuring(site.server(1), async () => {
      expect(await site.run(3, 'config', 'set', 'down_after', '4s', '--reason', 'a test')).to.equal(
        '~ groups.telemetry.down_after: 5s -> 4s\nRevision 2 is in force on all 3 hosts.\n',
      );
      expect(await Promise.all(MEMBERS.map(downAfterOn))).to.deep.equal(['4000', '4000', '4000']);
      await site.run(1, 'config', 'set', 'groups.telemetry.quorum', '2');
      await site.run(2, 'config', 'set', 'replica_timeout', '7s');
      await site.waitFor('the new limit', () => site.server(1).replicaRule?.withinMs === 7000);
    });
    expect(failures).to.deep.equal([]);
  });

  it('lists its history, and returns to an earlier revision', async () => {
    expect(await site.run(1, 'config', 'history')).to.match(
      /^Revision 2 .*: a test\n {2}~ groups\.telemetry\.down_after: 5s -> 4s$/m,
    );
    const asked = await site.ts(3, 'config', 'rollback', '1');
    expect([asked.code, await downAfterOn(2)]).to.deep.equal([1, '4000']);
    expect(asked.stderr).to.include('(replica_timeout) [E_UNCONFIRMED]').and.include('--yes');
    expect(await site.run(3, 'config', 'rollback', '1', '--yes')).to.include('- groups.telemetry.replica_timeout: 7s');
    expect(await downAfterOn(2)).to.equal('5000');
    expect(await site.run(3, 'config', 'rollback', '1')).to.include('Nothing to change');
  });

  for (const [key, value, message] of [
    ['down_after', 'soon', /groups\.telemetry\.down_after: .*\(found "soon"\); /],
    ['down_afer', '3s', /unknown key "down_afer"; did you mean "down_after"\?/],
    ['quorum', '4', /quorum: is larger than the number of voters \(found 4\)/],
    ['engine', 'http', /engine: cannot be changed/],
    ['servers', '[10.0.0.1]', /servers: differ from the members.*ts add host/],
    ['power_fence.command', '[/bin/true]', /power_fence\.command: is not a shared setting/],
    ['auth.password_file', '/etc/shadow', /auth\.password_file: is not a shared setting/],
  ] as const) {
    it(`refuses ${key}: ${value}, and changes nothing`, async () => {
      const before = await site.configuration(2);
      const { code, stderr } = await site.ts(2, 'config', 'set', key, value);
      expect([code, stderr]).to.satisfy(() => code === 64 && message.test(stderr), stderr);
      expect((await site.configuration(2)).revision).to.equal(before.revision);
    });
  }

  it('keeps both of two settings that are changed at the same time', async () => {
    await Promise.all([
      site.run(1, 'config', 'set', 'max_lag', '2MB', '--yes'),
      site.run(2, 'config', 'set', 'parallel_syncs', '2'),
    ]);
    expect(await site.run(3, 'config', 'show'))
      .to.include('max_lag: 2MB')
      .and.include('parallel_syncs: 2');
  });

  it('tells the second of two editors what has changed, and keeps its text', async () => {
    const edit = (editor: string, ...args: string[]) =>
      site.cluster.ts(3, ['config', 'edit', '--yes', '--monitor', site.address(1), ...args], { EDITOR: editor });
    const marker = `${fileOf(3)}.edited`;
    // The first change overtakes the edited text on its way to the monitor.
    site.cluster.network.slowDown(3, 1, 500);
    const second = edit(`touch '${marker}' && sed -i s/2MB/3MB/`);
    await site.waitFor('the editor', () => existsSync(marker));
    await site.run(2, 'config', 'unset', 'parallel_syncs');
    const { stderr } = await second;
    site.cluster.network.heal();
    expect(stderr).to.include('[E_CONFLICT]').and.include('- groups.telemetry.parallel_syncs: 2');
    const [, kept = ''] = /run: ts config edit (\S+)/.exec(stderr) ?? [];
    expect(readFileSync(kept, 'utf8')).to.include('max_lag: 3MB');
    const { stdout } = await edit('sed -i /parallel_syncs/d', kept);
    expect(stdout).to.match(/^~ groups\.telemetry\.max_lag: 2MB -> 3MB\nRevision/);
  });

  it('shows an edit of a file, with a command that applies the edit and undoes no command', async () => {
    expect(await site.run(3, 'status')).not.to.include('quorate.yaml');
    const original = readFileSync(fileOf(2), 'utf8');
    site.host(2).writeFile('quorate.yaml', original.replace('down_after: 5s', 'down_after: 6s\n    reboot_after: 2m'));
    await site.waitForStatus(
      3,
      `On m2, ${fileOf(2)} differs from the cluster configuration in groups.telemetry.reboot_after.`,
    );
    const { code, stdout } = await site.ts(3, 'status');
    expect(code).to.equal(1);
    const applied = await site.ts(2, ...(/run: ts (config apply \S+)/.exec(stdout)?.[1]?.split(' ') ?? []));
    expect(applied.stdout).to.match(/^\+ groups\.telemetry\.reboot_after: 2m\nRevision/);
    expect([await downAfterOn(1), await site.run(1, 'config', 'show')].join()).to.match(/^5000,.*max_lag: 3MB/s);
    await site.run(2, ...(/run: ts (.*)/.exec(applied.stderr)?.[1]?.split(' ') ?? []));
    expect(await downAfterOn(1)).to.equal('6000');
    await site.waitFor(
      'a status without files',
      async () => !(await site.ts(3, 'status')).stdout.includes('quorate.yaml'),
    );
    site.host(2).writeFile('quorate.yaml', original);
    expect(await site.run(2, 'config', 'apply', fileOf(2))).to.match(
      /^- groups\.telemetry\.reboot_after: 2m\nRevision/,
    );
  });

  it('refuses a group whose servers it would fence, or that needs keys which the hosts lack', async () => {
    const add = (name: string, servers: string, ...options: string[]) =>
      site.ts(1, 'add', 'group', name, '--servers', servers, ...options);
    const rivals = await add('cache', `${site.address(1)}:6380,${site.address(4)}:6380`);
    expect(rivals.stderr).to.include('are all masters').and.include('--force');
    const postgres = await add('orders', site.addresses(...MEMBERS).join(','), '--engine', 'postgres');
    expect(postgres.stderr).to.include('groups.orders.postgres: is missing').and.include('systemctl reload quorated');
  });

  it('adds a group, removes it and adds it again, without a failed write in any group', async () => {
    const add = ['add', 'group', 'cache', '--servers', cacheServers, '--set', 'max_lag=2MB'];
    const work = async () => {
      await site.run(2, ...add);
      await awaitHealthy('cache');
      expect(await site.run(3, ...add)).to.include('Nothing to change');
      // Promises under this lease outlast the test, but end with the group.
      await site.run(2, 'config', 'set', 'lease', '5m', '--group', 'cache');
      await site.waitFor(
        'the longer lease',
        async () => ((await site.document(1, 'cache')).lease?.remaining_ms ?? 0) > 60_000,
      );
      expect((await site.ts(3, 'remove', 'group', 'cache')).stderr).to.include('E_UNCONFIRMED');
      await site.run(3, 'remove', 'group', 'cache', '--yes');
      expect((await site.ts(1, 'show', 'server', '--group', 'cache')).stderr).to.include('E_UNKNOWN_GROUP');
      expect(await site.run(3, 'remove', 'group', 'cache')).to.include('Nothing to change');
      await site.run(1, ...add);
      await awaitHealthy('cache');
    };
    const cache = site.server(1, 6380);
    expect(
      await site.refusedWritesDuring(site.server(1), async () =>
        expect(await site.refusedWritesDuring(cache, work)).to.deep.equal([]),
      ),
    ).to.deep.equal([]);
  });

  it('changes without one host, which catches up; and refuses a change without a majority', async () => {
    await site.host(3).stop();
    await awaitLive(1, 2);
    const unsafe = await site.ts(1, 'config', 'set', 'quorum', '3', '--group', 'cache');
    expect(unsafe.stderr).to.include('only 2 monitors can vote now').and.include('--force');
    expect(await site.run(1, 'config', 'set', 'down_after', '4s', '--group', 'telemetry')).to.include(
      'in force on 2 of 3 hosts; m3',
    );
    expect(await site.run(1, 'add', 'group', 'late', '--servers', `${site.address(4)}:6399`, '--force')).to.include(
      'late cannot fail over until it has formed. Start the monitor on m3',
    );
    await site.run(1, 'remove', 'group', 'late', '--yes');
    await site.host(2).stop();
    await awaitLive(1, 1);
    const refused = await site.ts(1, 'config', 'set', 'down_after', '9s', '--group', 'telemetry');
    expect([refused.code, refused.stderr.includes('E_NO_QUORUM')]).to.deep.equal([2, true]);
    for (const { stderr } of [refused, await site.ts(1, 'release', '--dry-run')])
      expect(stderr).to.include('ts reset-cluster').and.not.include('--force');
    for (const n of [2, 3]) await site.host(n).start();
    await site.waitFor('the setting on host 3', async () => (await downAfterOn(3)) === '4000');
    for (const name of ['telemetry', 'cache']) await awaitHealthy(name);
    expect(await Promise.all(MEMBERS.map(downAfterOn))).to.deep.equal(['4000', '4000', '4000']);
  });

  it('replaces a host in all groups with one command, although its file lists only one of them', async () => {
    const refused = await site.ts(2, 'remove', 'host', (await site.document(2, 'cache')).master?.split(':')[0] ?? '');
    expect(refused.stderr).to.include('E_IS_MASTER').and.include('ts drain');
    const masters = await Promise.all(
      ['telemetry', 'cache'].map(async (name) => (await site.document(2, name)).master ?? ''),
    );
    const old = MEMBERS.findLast((n) => masters.every((master) => !master.startsWith(`${site.address(n)}:`))) ?? 0;
    const left = [...MEMBERS.filter((n) => n !== old), 4];
    await site.startMonitor(4, [1, 2, 3, 4], SETTINGS);
    const output = await site.run(left[0] ?? 0, 'replace', 'host', site.address(old), site.address(4));
    expect(output).to.match(/^telemetry: .*\ncache: .*\nThe cluster has 3 hosts: /);
    for (const name of ['telemetry', 'cache']) await awaitHealthy(name, left);
    await site.waitFor('three hosts', async () => (await site.configuration(4)).hosts.length === 3);
    const { configuration } = await site.configuration(4);
    const hostsIn = (list: unknown) => (Array.isArray(list) ? list.map((each) => String(each).split(':')[0]) : []);
    for (const list of [configuration.hosts, ...configuration.groups.map((group) => group['servers'])])
      expect(hostsIn(list)).to.have.members(site.addresses(...left));
    await site.host(old).stop();
    expect(await site.run(4, 'config', 'set', 'max_lag', '4MB', '--group', 'cache', '--yes')).to.include(
      'in force on all 3 hosts',
    );
  });

  it('recovers from the loss of the majority, although a setting must be lowered first', async () => {
    const lost = (await site.configuration(4)).configuration.hosts
      .map((host) => Number(/\.(\d+):/.exec(host)?.[1]))
      .slice(0, 2);
    await site.run(4, 'remove', 'group', 'cache', '--yes');
    await site.run(4, 'config', 'set', 'quorum', '2');
    site.killHosts(...lost);
    await awaitLive(4, 1);
    let refusal = '';
    await site.waitFor('the advice', async () => {
      refusal = (await site.ts(4, 'reset-cluster', '--yes')).stderr;
      return refusal.includes('--config-only');
    });
    for (const words of suggestedCommands(refusal.replace(/\[E_\w+]/, '')).toReversed()) await site.run(4, ...words);
    expect(await site.run(4, 'reset-cluster', '--yes')).to.include(`${site.address(4)} accepts writes`);
  });
});

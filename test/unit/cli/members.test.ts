import { expect } from 'chai';
import { serverId, type GroupSnapshot, type ServerSnapshot } from '../../../sentinel/index.js';
import { sampleSnapshot, sampleServer } from '../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../kit/worlds/lab.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';

const FORMER = { monitor: M(7), server: S(7), atUnixMs: 1_767_225_600_000 };
const HEALTHY = sampleSnapshot();

describe('ts', () => {
  const { bed, run } = useMonitor();

  beforeEach(() => {
    bed.supervisor.answer = { isDone: true, text: 'done so' };
  });

  const kinds = () => bed.supervisor.requests.map(({ change }) => change.kind);
  const showServers = (servers: readonly ServerSnapshot[], changes: Partial<GroupSnapshot> = {}): void => {
    bed.supervisor.snapshots = [sampleSnapshot({ order: servers.map(({ server }) => server), servers, ...changes })];
  };
  const server8 = (kind: 'ok' | 'syncing') => sampleServer({ server: S(8), role: 'replica', status: { kind } });

  for (const [words, kind] of [
    [['add', 'host', '10.0.0.8'], 'add'],
    [['add', 'arbiter', '10.0.0.8'], 'add'],
    [['remove', 'host', '10.0.0.7'], 'remove'],
  ] as const) {
    it(`changes the members with ${words.join(' ')}, and prints what was done, as JSON if requested`, async () => {
      expect(await run(...words)).to.deep.equal({ exitCode: 0, stdout: 'done so\n', stderr: '' });
      const { stdout } = await run(...words, '--json');
      expect(JSON.parse(stdout)).to.deep.equal({ done: true, text: 'done so' });
      expect(kinds()).to.deep.equal([kind, kind]);
    });
  }

  for (const names of [['telemetry'], ['telemetry', 'billing']]) {
    it(`removes a host of the cluster that is not in ${names.join(' or ')}`, async () => {
      const { cluster } = bed.supervisor;
      const described = cluster.describe();
      bed.supervisor.snapshots = names.map((group) => sampleSnapshot({ group }));
      cluster.describe = () => ({ ...described, configuration: { groups: [], hosts: ['10.0.0.9:26379'] } });
      const { exitCode, stdout } = await run('remove', 'host', '10.0.0.9');
      expect([exitCode, kinds()]).to.deep.equal([0, []]);
      expect(stdout).to.include('The cluster has its hosts.');
      expect(bed.supervisor.clusterRequests).to.deep.equal([{ kind: 'remove', monitor: '10.0.0.9:26379' }]);
    });
  }

  it('gives a new server of a watched group the port of a server, not that of an arbitrator', async () => {
    const arbitrator = sampleServer({ server: serverId('10.0.0.5:4567'), role: null });
    const servers = [arbitrator, sampleServer({ server: serverId('10.0.0.6:3306') })];
    showServers(servers, { leadership: 'watching', master: null });
    expect((await run('add', 'host', '10.0.0.8', '--dry-run')).stdout).to.include('add 10.0.0.8:3306');
  });

  it('refuses an invalid host name', async () => {
    expect((await run('add', 'host', 'ts 04')).stderr).to.include('E_HOST_NAME');
    expect(kinds()).to.deep.equal([]);
  });

  it('replace host adds the new host at the same rank, and removes the old one once the new one has synced', async () => {
    showServers([...HEALTHY.servers, server8('ok')]);
    const { exitCode, stdout } = await run('replace', 'host', '10.0.0.7', '10.0.0.8');
    expect([exitCode, stdout]).to.deep.equal([0, 'done so\n']);
    const [added, removed] = bed.supervisor.requests.map(({ change }) => change);
    expect(added).to.include({ kind: 'add', server: S(8), before: '10.0.0.7:6379' });
    expect(removed).to.include({ kind: 'remove', server: '10.0.0.7:6379' });
  });

  it('replace host removes nothing until the new host has synced', async () => {
    showServers([...HEALTHY.servers, server8('syncing')]);
    const { exitCode, stderr } = await run('replace', 'host', '10.0.0.7', '10.0.0.8', '--timeout', '0');
    expect([exitCode, stderr]).to.satisfy(([code, text]: [number, string]) => code === 3 && text.includes('syncing'));
    expect(kinds()).to.deep.equal(['add']);
  });

  for (const [what, hosts, text] of [
    ['the master', ['10.0.0.5', '10.0.0.8'], 'E_IS_MASTER'],
    ['an unknown host', ['10.0.0.9', '10.0.0.8'], 'E_UNKNOWN_SERVER'],
    ['a host with itself', ['10.0.0.7', '10.0.0.7'], 'E_USAGE'],
    ['three hosts', ['10.0.0.7', '10.0.0.8', '10.0.0.9'], 'too many arguments'],
    ['one host', ['10.0.0.7'], "missing required argument 'new'"],
  ] as const) {
    it(`refuses to replace ${what}`, async () => {
      const { stderr } = await run('replace', 'host', ...hosts);
      expect(stderr).to.include(text);
      expect(kinds()).to.deep.equal([]);
    });
  }

  it('continues a replacement that was interrupted before its last step', async () => {
    const monitors = HEALTHY.monitors.slice(0, 2);
    showServers([...HEALTHY.servers.slice(0, 2), server8('ok')], { monitors, former: [FORMER] });
    expect((await run('replace', 'host', '10.0.0.7', '10.0.0.8')).exitCode).to.equal(0);
    expect(kinds()).to.deep.equal(['remove']);
  });

  it('tries the next monitor when one is not a member', async () => {
    const other = await bed.startOther({ host: '127.0.0.2' });
    other.supervisor.answer = { isDone: false, code: 'E_NOT_MEMBER', text: 'not one of us' };
    const outside = ['--monitor', other.address];
    const { exitCode, stdout } = await run('remove', 'host', '10.0.0.7', ...outside);
    const alone = await ts(['remove', 'host', '10.0.0.7', ...outside]);
    expect([exitCode, stdout]).to.deep.equal([0, 'done so\n']);
    expect([alone.exitCode, alone.stderr]).to.deep.equal([1, 'ts: not one of us [E_NOT_MEMBER]\n']);
  });

  it('shows when a host was removed, and how to add it', async () => {
    showServers(HEALTHY.servers.slice(0, 2), { former: [FORMER] });
    const { exitCode, stderr } = await run('show', 'server', '10.0.0.7');
    expect(exitCode).to.equal(64);
    expect(stderr).to.equal(
      'ts: 10.0.0.7 was removed from telemetry at 2026-01-01T00:00:00.000Z [E_UNKNOWN_SERVER]\nTo add it again: ts add host 10.0.0.7\n',
    );
  });
});

import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { sampleMonitor, sampleSnapshot, sampleServer, sampleView } from '../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../kit/worlds/lab.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';

describe('ts show', () => {
  const { bed, run } = useMonitor();

  const billing = sampleSnapshot({ group: 'billing', order: [serverId('10.0.1.5:6379')], hasQuorum: false });

  it('server prints the table', async () => {
    const { exitCode, stdout, stderr } = await run('show', 'server');
    expect(`\n${stdout}`).to.equal(`
Server    Role     Master    Replicas            Status    Last Changed
--------  -------  --------  ------------------  --------  --------------
10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok        50s
10.0.0.6  replica  10.0.0.5  -                   ok        50s
10.0.0.7  replica  10.0.0.5  -                   ok        50s
`);
    expect([exitCode, stderr]).to.deep.equal([0, '']);
  });

  it('server --wide also shows the replication lag', async () => {
    const { stdout } = await run('show', 'server', '--wide');
    expect(`\n${stdout}`).to.equal(`
Server    Role     Master    Replicas            Status    Last Changed    Lag
--------  -------  --------  ------------------  --------  --------------  -----
10.0.0.5  master   10.0.0.5  10.0.0.6, 10.0.0.7  ok        50s             -
10.0.0.6  replica  10.0.0.5  -                   ok        50s             17 B
10.0.0.7  replica  10.0.0.5  -                   ok        50s             17 B
`);
  });

  for (const [state, changes, expected] of [
    ['degraded', { notes: [{ kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'eth0 is down' }] }, 1],
    ['without quorum', { hasQuorum: false }, 2],
    ['without a master', { master: null }, 2],
  ] as const) {
    it(`server exits with ${expected} when the group is ${state}`, async () => {
      bed.supervisor.snapshots = [sampleSnapshot(changes)];
      expect((await run('show', 'server')).exitCode).to.equal(expected);
    });
  }

  it('server prints every group, and exits with the code of the worst one', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), billing];
    const { exitCode, stdout } = await ts(['--monitor', bed.address, 'show', 'server']);
    expect(stdout).to.match(/^Group: telemetry\n[^]*\n\nGroup: billing\n/);
    expect(exitCode).to.equal(2);
  });

  it('server --group prints only that group, without its name', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), billing];
    const { exitCode, stdout } = await run('show', 'server', '--group', 'telemetry');
    expect(stdout).to.match(/^Server /);
    expect(exitCode).to.equal(0);
  });

  it('server of an unknown group names the groups', async () => {
    const { exitCode, stderr } = await run('show', 'server', '--group', 'nope');
    expect([exitCode, stderr]).to.deep.equal([
      64,
      'ts: there is no group "nope" [E_UNKNOWN_GROUP]\nThe groups are telemetry.\n',
    ]);
  });

  it('server --json prints the groups exactly as the monitor sends them', async () => {
    const { stdout } = await run('show', 'server', '--json');
    expect(JSON.parse(stdout)).to.have.nested.property('groups[0].servers[0].evidence[2].status', 'ok');
  });

  it('server ADDRESS prints all details of one server', async () => {
    const views = [
      { monitor: M(5), view: sampleView({ role: 'replica' }) },
      { monitor: M(6), view: sampleView({ role: 'replica', evidence: 'silent', isDown: true, answeredAgoMs: 61_000 }) },
    ];
    const server = sampleServer({ server: S(7), role: 'replica', priority: 0, isLinked: false, views });
    bed.supervisor.snapshots = [sampleSnapshot({ servers: [sampleServer(), server] })];
    const { exitCode, stdout } = await run('show', 'server', '10.0.0.7');
    expect(exitCode).to.equal(0);
    expect(`\n${stdout}`).to.equal(`
Server:         10.0.0.7
Group:          telemetry
Role:           replica
Status:         ok
Master:         10.0.0.5
Local monitor:  10.0.0.7:26379
Priority:       0 (never promoted)
Position:       ${'a'.repeat(40)}:1234
Lag:            17 bytes
Link:           down
Epoch:          7
Last contact:   0s
Last changed:   50s
Instance:       ${'b'.repeat(40)}

Monitor         Sees    Down    Role     Last answer
--------------  ------  ------  -------  -------------
10.0.0.5:26379  ok      no      replica  0s
10.0.0.6:26379  silent  yes     replica  1m:01s
`);
  });

  it('server ADDRESS --json prints only that server', async () => {
    const { stdout } = await run('show', 'server', '10.0.0.7:6379', '--json');
    expect(JSON.parse(stdout)).to.have.nested.property('server.server', '10.0.0.7');
  });

  it('server of an unknown address names the servers', async () => {
    const { exitCode, stderr } = await run('show', 'server', '10.0.0.9');
    expect(exitCode).to.equal(64);
    expect(stderr).to.equal(
      'ts: 10.0.0.9 is not a known server [E_UNKNOWN_SERVER]\nThe servers are 10.0.0.5, 10.0.0.6, 10.0.0.7.\n',
    );
  });

  it('server ADDRESS requires the group if several groups have that address', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing' })];
    const { exitCode, stderr } = await run('show', 'server', '10.0.0.5');
    expect(exitCode).to.equal(64);
    expect(stderr).to.include('10.0.0.5:6379 of telemetry or 10.0.0.5:6379 of billing').and.to.include('--group');
  });

  it('group lists all groups', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), billing];
    const { exitCode, stdout } = await run('show', 'group');
    expect(`\n${stdout}`).to.equal(`
Group      Engine    State      Master    Servers    Monitors    Epoch    Last Changed
---------  --------  ---------  --------  ---------  ----------  -------  --------------
telemetry  redis     ok         10.0.0.5  3/3        3/3         7        50s
billing    redis     no-quorum  10.0.1.5  1/1        3/3         7        50s
`);
    expect(exitCode).to.equal(2);
  });

  it('group --group shows one group, and refuses an unknown one', async () => {
    expect(JSON.parse((await run('show', 'group', '--group', 'telemetry', '--json')).stdout))
      .to.have.property('groups')
      .with.length(1);
    expect((await run('show', 'group', '--group', 'nope')).exitCode).to.equal(64);
  });

  it('monitor shows which monitors are live, and the vote of each', async () => {
    const monitors = [
      sampleMonitor({ isSelf: true }),
      sampleMonitor({ monitor: M(6), muted: { kind: 'diskFailed', reason: 'the disk is full' } }),
      sampleMonitor({ monitor: M(7), isLive: false, heardAgoMs: null, promised: null, votedFor: null }),
    ];
    bed.supervisor.snapshots = [sampleSnapshot({ monitors })];
    const { exitCode, stdout } = await run('show', 'monitor');
    expect(`\n${stdout}`).to.equal(`
Monitor         Live    Votes                  Promised    Voted For       Last Heard
--------------  ------  ---------------------  ----------  --------------  ------------
10.0.0.5:26379  yes     yes                    7           10.0.0.5:26379  asked
10.0.0.6:26379  yes     no (the disk is full)  7           10.0.0.5:26379  0s
10.0.0.7:26379  no      -                      -           -               -
`);
    expect(exitCode).to.equal(1);
    const { stdout: json } = await run('show', 'monitor', '--json');
    expect(JSON.parse(json)).to.have.nested.property('groups[0].monitors[1].muted.text', 'the disk is full');
  });

  for (const table of ['server', 'group', 'monitor', 'lease']) {
    it(`${table} shows a pause`, async () => {
      const paused = { kind: 'paused', untilUnixMs: 1, reason: 'new disks', isMasterDown: false } as const;
      bed.supervisor.snapshots = [sampleSnapshot({ notes: [paused] })];
      expect((await run('show', table)).stdout).to.include('new disks');
    });
  }
});

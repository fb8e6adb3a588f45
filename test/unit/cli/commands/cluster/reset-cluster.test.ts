import { expect } from 'chai';
import { monitorId, type GroupSnapshot } from '../../../../../sentinel/index.js';
import { sampleMonitor, sampleSnapshot, sampleView } from '../../../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../../../kit/worlds/lab.js';
import { useMonitor } from '../../use-monitor.js';

/** The group's snapshot while these monitors and servers are unresponsive. */
function snapshotWithout(monitors: readonly string[], servers: readonly string[]): GroupSnapshot {
  const snapshot = sampleSnapshot();
  const isIn = (hosts: readonly string[], id: string) => hosts.some((host) => id.startsWith(host));
  return {
    ...snapshot,
    monitors: snapshot.monitors.map((each) => ({ ...each, isLive: !isIn(monitors, each.monitor) })),
    servers: snapshot.servers.map((each) => {
      const view = sampleView({ evidence: isIn(servers, each.server) ? 'silent' : null });
      return { ...each, views: [{ monitor: snapshot.self, view }] };
    }),
  };
}

describe('ts reset-cluster', () => {
  const { bed, run } = useMonitor();

  const reset = (...words: readonly string[]) => run('reset-cluster', ...words);

  it('removes each host whose monitor and server do not respond, after a confirmation', async () => {
    bed.supervisor.snapshots = [snapshotWithout(['10.0.0.6', '10.0.0.7'], ['10.0.0.7'])];
    bed.supervisor.answer = { isDone: true, text: '10.0.0.7 is removed' };
    const effect = 'With 2 voters the group tolerates no more failures than with 1: add an arbiter, or remove a voter.';
    expect(await reset()).to.include({
      exitCode: 1,
      stderr: `ts: these hosts would be removed from telemetry: 10.0.0.7 [E_UNCONFIRMED]
${effect}
To confirm, repeat the command with --yes.
`,
    });
    expect(await reset('--dry-run')).to.deep.equal({
      exitCode: 0,
      stdout: `Unreachable hosts that would be removed one at a time: 10.0.0.7\n${effect}\n`,
      stderr: '',
    });
    expect(bed.supervisor.requests).to.deep.equal([]);
    expect(await reset('--yes')).to.deep.equal({ exitCode: 0, stdout: '10.0.0.7 is removed\n', stderr: '' });
    expect(bed.supervisor.requests.map(({ change }) => change)).to.deep.equal([
      { kind: 'remove', monitor: '10.0.0.7:26379', server: '10.0.0.7:6379' },
    ]);
  });

  it('reports with --dry-run which removals would be refused', async () => {
    bed.supervisor.snapshots = [snapshotWithout(['10.0.0.5'], ['10.0.0.5'])];
    expect((await reset('--dry-run')).stdout).to.equal(`Unreachable hosts that would be removed one at a time: 10.0.0.5
The removal of 10.0.0.5 would be refused: it is the master.
`);
  });

  it('resets nothing without --yes when the majority is lost', async () => {
    const [lost, voters] = [[M(6), M(7)], [M(5)]];
    bed.supervisor.snapshots = [{ ...sampleSnapshot(), hasQuorum: false }];
    bed.supervisor.preview = () => ({ kind: 'reset', lost, voters, master: S(5), promotion: null, waitMs: 12_000 });
    const { exitCode, stderr } = await reset();
    expect([exitCode, stderr.includes('there will be two masters')]).to.deep.equal([1, true]);
    const dryRun: unknown = JSON.parse((await reset('--dry-run', '--yes', '--json')).stdout);
    expect(dryRun).to.deep.nested.include({ done: false, 'previews[0].lost': lost });
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  it('also removes the lost host from a group whose fixed master has survived', async () => {
    const { monitors, ...rest } = snapshotWithout(['10.0.0.6'], ['10.0.0.6']);
    const pair = { ...rest, monitors: monitors.slice(0, 2), majority: 1 };
    bed.supervisor.snapshots = [
      { ...pair, hasQuorum: false },
      { ...pair, group: 'billing' },
    ];
    const plan = { lost: [M(6)], voters: [M(5)], master: S(5), promotion: null, waitMs: 1000 };
    bed.supervisor.preview = () => ({ kind: 'reset', ...plan });
    expect((await reset('--dry-run')).stdout).to.include('would be removed one at a time: 10.0.0.6');
  });

  it('removes an arbiter that does not respond', async () => {
    const snapshot = sampleSnapshot();
    const arbiter = sampleMonitor({ monitor: monitorId('10.0.0.9:26379'), isLive: false });
    bed.supervisor.snapshots = [{ ...snapshot, monitors: [...snapshot.monitors, arbiter] }];
    expect((await reset('--dry-run')).stdout).to.match(/: 10\.0\.0\.9\n$/);
  });

  it('removes a lost host from every led group', async () => {
    const snapshot = snapshotWithout(['10.0.0.7'], ['10.0.0.7']);
    const web = { ...snapshot, group: 'web', leadership: 'watching' } as const;
    bed.supervisor.snapshots = [snapshot, web, { ...snapshot, group: 'billing' }];
    expect((await reset()).stderr).to.include('these hosts would be removed from telemetry, billing: 10.0.0.7');
    expect(await reset('--yes')).to.include({ exitCode: 0 });
    expect(bed.supervisor.requests.map(({ group }) => group)).to.deep.equal(['telemetry', 'billing']);
  });

  it('stops at the first refusal', async () => {
    bed.supervisor.snapshots = [snapshotWithout(['10.0.0.6', '10.0.0.7'], ['10.0.0.6', '10.0.0.7'])];
    bed.supervisor.answer = { isDone: false, code: 'E_NO_QUORUM', text: 'too few monitors' };
    expect(await reset('--yes')).to.include({ exitCode: 2, stderr: 'ts: too few monitors [E_NO_QUORUM]\n' });
    expect(bed.supervisor.requests).to.have.length(1);
  });

  it('does nothing when every host responds', async () => {
    expect(await reset('--yes')).to.include({
      exitCode: 0,
      stdout: 'Every host of telemetry is reachable: there is nothing to remove.\n',
    });
    expect(bed.supervisor.requests).to.deep.equal([]);
  });
});

import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { previewOf } from '../../../sentinel/index.js';
import { readTime } from '../../../src/cli/terminal/time.js';
import { Lab, S } from '../../kit/worlds/lab.js';
import { sampleSnapshot, serversWith } from '../../kit/monitor/sample-snapshot.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const SWITCHOVER_TEXT = /^10\.0\.0\.6:6379 would become the master, replacing 10\.0\.0\.5:6379\. Writes would pause /;

describe('ts switchover and ts failover', () => {
  const path = useTempDirectory();
  const { bed, run } = useMonitor();

  beforeEach(() => {
    const { state } = Lab.healthy({ self: 5 });
    bed.supervisor.preview = (_group, change) => previewOf(state, change);
  });

  it('differ in whether the monitors may replace a lost master', async () => {
    for (const command of ['switchover', 'failover']) await run(command);
    expect(bed.supervisor.requests.map(({ change }) => change)).to.deep.equal([
      { kind: 'failover', acceptLossBytes: 0, isPlanned: true },
      { kind: 'failover', acceptLossBytes: 0 },
    ]);
  });

  it('ADDRESS puts that server first in the order', async () => {
    expect((await run('failover', '10.0.0.7')).exitCode).to.equal(0);
    const order = [7, 5, 6].map(S);
    expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change: { kind: 'order', order } }]);
  });

  it('ADDRESS changes nothing for an unknown server, or if a loss is accepted', async () => {
    const unknown = await run('failover', '10.0.0.9');
    expect(unknown.stderr).to.match(/^ts: 10\.0\.0\.9 is not a known server \[E_UNKNOWN_SERVER\]/);
    expect((await run('failover', '10.0.0.7', '--accept-loss', '5')).exitCode).to.equal(64);
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  it('ADDRESS explains both ways to replace a master that is down', async () => {
    const servers = serversWith(S(5), { status: { kind: 'down', evidence: 'refused' } });
    bed.supervisor.snapshots = [sampleSnapshot({ servers })];
    bed.supervisor.request = async () => ({ isDone: false, code: 'E_NO_MASTER', text: 'the master is down' });
    const { stderr } = await run('failover', '10.0.0.7', '--group', 'telemetry');
    expect(stderr).to.include('To promote the best replica: ts failover --group telemetry\n');
    expect(stderr).to.include('ts failover --group telemetry 10.0.0.7 --force\n');
  });

  it('--local never takes a monitor from the environment or a peer for the local one', async () => {
    const configFile = path('quorate.yaml');
    const env = { QUORATE_MONITOR: bed.address };
    writeFileSync(configFile, `monitor: { address: 127.0.0.2, http_port: 1, peers: [127.0.0.1] }`);
    const { exitCode, stderr } = await ts(['switchover', '--local'], { env, configFile });
    expect(exitCode).to.equal(3);
    expect(stderr).to.include('127.0.0.2:1').and.not.to.include('127.0.0.1');
  });

  it('--local switches over only the masters of the first monitor, and reports each refusal', async () => {
    const leading = (needs_drain: boolean) => () => ({
      monitor: '10.0.0.5:26379',
      is_drained: false,
      drain: null,
      is_safe: !needs_drain,
      groups: [{ group: 'telemetry', engine: 'redis', needs_drain, blocker: null }],
    });
    bed.supervisor.host.check = leading(false);
    expect((await run('switchover', '--local')).stdout).to.equal('No master is on the host of 10.0.0.5:26379.\n');
    bed.supervisor.host.check = leading(true);
    expect((await run('switchover', '--local')).stdout, 'without a lease').to.match(/^No master/);
    const snapshot = bed.supervisor.snapshot('telemetry') ?? expect.fail('no group');
    bed.supervisor.snapshot = () => ({ ...snapshot, lease: { ...snapshot.lease, isOn: true } });
    expect((await run('switchover', '--local', '--monitor', '127.0.0.1:1')).exitCode).to.equal(3);
    expect(bed.supervisor.requests).to.deep.equal([]);
    expect((await run('switchover', '--local')).exitCode).to.equal(0);
    expect(bed.supervisor.requests.map(({ change }) => change.kind)).to.deep.equal(['failover']);
    bed.supervisor.request = async () => ({ isDone: false, code: 'E_NO_REPLICA', text: 'no replica' });
    const refused = await run('switchover', '--local');
    expect([refused.exitCode, refused.stderr]).to.deep.equal([
      1,
      'telemetry: switchover failed: no replica [E_NO_REPLICA]\n',
    ]);
  });

  for (const command of [
    'switchover',
    'switchover 10.0.0.6',
    'failover',
    'failover 10.0.0.6',
    'add server 10.0.0.6 10.0.0.5 10.0.0.7',
  ]) {
    it(`changes nothing with --dry-run, and reports what would happen: ${command}`, async () => {
      const interruptMessage: string[] = [];
      const setInterruptMessage = (text: string): void => void interruptMessage.push(text);
      const { exitCode, stdout } = await ts([...command.split(' '), '--dry-run', '--monitor', bed.address], {
        setInterruptMessage,
      });
      expect(exitCode).to.equal(0);
      expect(stdout).to.match(SWITCHOVER_TEXT);
      expect([bed.supervisor.requests, interruptMessage]).to.deep.equal([[], []]);
    });
  }

  it('--force shows what may be lost, and promotes only with --yes', async () => {
    const loss = { master: S(6), data: 'unknown', missingBytes: null, others: [] } as const;
    bed.supervisor.preview = () => ({ kind: 'forcedPromotion', former: S(5), ...loss });
    const force = (...more: string[]) => run('failover', '10.0.0.6', '--force', ...more);
    const unconfirmed = await force();
    expect(unconfirmed.exitCode).to.equal(1);
    expect(unconfirmed.stderr).to.match(/data of unknown age[^]*--yes/);
    const dryRun: unknown = JSON.parse((await force('--dry-run', '--yes', '--json')).stdout);
    expect(dryRun).to.nested.include({ done: false, 'preview.data': 'unknown' });
    expect((await run('failover', '--force', '--yes')).exitCode).to.equal(64);
    expect(bed.supervisor.requests).to.deep.equal([]);
    expect((await force('--yes')).exitCode).to.equal(0);
    expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change: { kind: 'force', server: S(6) } }]);
  });

  it('exits with the same code under --dry-run as the real command would', async () => {
    bed.supervisor.preview = () => ({ kind: 'answered', outcome: { kind: 'onlyServer', server: S(5) } });
    const { exitCode, stderr } = await run('failover', '--dry-run');
    expect([exitCode, stderr]).to.deep.equal([1, 'ts: 10.0.0.5:6379 is the only server of the group [E_NO_REPLICA]\n']);
  });

  it('--at schedules nothing if the user may not make changes', async () => {
    await bed.restart({ secret: 'a secret that this user cannot read' });
    bed.supervisor.preview = (_group, change) => previewOf(Lab.healthy({ self: 5 }).state, change);
    const { stderr } = await run('switchover', '--at', '03:00');
    expect(stderr).to.include('[E_UNAUTHORIZED]');
    expect(bed.supervisor.submissions).to.deep.equal([]);
  });

  it('--at leaves the wait and the switchover to the monitors', async () => {
    const at = Date.UTC(2100, 0, 1, 3);
    expect((await run('switchover', '10.0.0.6', '--at', new Date(at).toISOString())).exitCode).to.equal(0);
    expect(bed.supervisor.submissions).to.have.length(1);
    expect(bed.supervisor.submissions[0]).to.include({ kind: 'switchover', host: '10.0.0.6', at, isDryRun: false });
    expect(bed.supervisor.requests).to.deep.equal([]);
  });
});

describe('the time of --at', () => {
  const now = new Date(2027, 0, 15, 8, 0).getTime();
  const rows: readonly (readonly [string, number])[] = [
    ['08:01', now + 60_000],
    ['08:00', new Date(2027, 0, 16, 8, 0).getTime()],
    ['03:00', new Date(2027, 0, 16, 3, 0).getTime()],
    ['2027-01-15T09:00', now + 3_600_000],
    ['2027-02-01T03:00:00Z', Date.UTC(2027, 1, 1, 3)],
  ];
  for (const [text, expected] of rows) {
    it(`is the next occurrence of ${text}`, () => expect(readTime(text, now)).to.equal(expected));
  }

  for (const text of ['24:00', '3:00', 'tomorrow', '2027-13-01T03:00', '2027-02-30T03:00', '2027-01-15T07:59', '']) {
    it(`is refused: "${text}"`, () => expect(() => readTime(text, now)).to.throw(/^--at: /));
  }
});

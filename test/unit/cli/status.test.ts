import { expect } from 'chai';
import type { StatusDocument } from '../../../src/api/status.js';
import { renderStatus } from '../../../src/cli/tables/status-table.js';
import { withLocalTimes } from '../../../src/platform/values/times.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { EVERY_NOTE } from '../../kit/monitor/every-note.js';
import { ask } from '../../kit/monitor/http-bed.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { play, stage } from '../../kit/monitor/scenes.js';
import { inTimeZone } from '../../kit/time-zone.js';
import { useMonitor } from './use-monitor.js';

describe('ts status', () => {
  const { bed, run } = useMonitor();
  const status = (...options: string[]) => run('status', ...options);

  it('lists only the unhealthy groups if there are many, unless --all is given', async () => {
    bed.supervisor.snapshots = Array.from({ length: 200 }, (_, n) =>
      sampleSnapshot({ group: `g${n}`, ...(n === 150 && { master: null }) }),
    );
    const rows = (text: string) => text.match(/^g\d+(?= +redis)/gm);
    const { stdout, exitCode } = await status();
    expect([exitCode, rows(stdout)]).to.deep.equal([2, ['g150']]);
    expect(stdout).to.contain('Not shown: 199 healthy groups. To list them: ts status --all');
    expect(rows((await status('--all')).stdout)).to.have.length(200);
  });

  it('lists only the first findings even of a few groups, unless --all is given', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ group: 'a', master: null }), sampleSnapshot({ group: 'b' })];
    const found = JSON.parse((await status('--json')).stdout) as StatusDocument;
    const findings = Array.from({ length: 13 }, () => found.findings.slice(0, 1)).flat();
    const render = (isAll: boolean) => renderStatus({ ...found, findings }, { width: 120, hasColor: false }, 0, isAll);
    expect(render(false)).to.contain('Not shown: 3 more findings. To list them');
    expect(render(false).match(/^\w(?= +redis)/gm)).to.deep.equal(['a', 'b']);
    expect(render(true)).not.to.contain('Not shown');
  });

  it('shows the cause, each group on each host, and the addresses of the hosts', async () => {
    const fault = (world: World) => world.network.cut(6);
    const settings = { virtualAddresses: [{ address: '10.0.0.100' }] };
    const scenes = [
      play('telemetry', { master: 6, fault, settings }),
      play('billing', { servers: 2, fault, settings: { engine: 'postgres' } }),
    ];
    stage(scenes, bed.supervisor);
    const { exitCode, stdout } = await status();
    expect(exitCode).to.equal(1);
    expect(`\n${stdout.replace(/since (2027-01-1\d )?\d\d:\d\d;/, 'since THEN;')}`).to.equal(`
db6 is unreachable since THEN; telemetry has failed over and accepts writes.
  Start the host and its services, or repair its network.

Group      Engine    State     db5      db6    db7      Address (*)
---------  --------  --------  -------  -----  -------  -------------
telemetry  redis     degraded  master*  down   replica  10.0.0.100
billing    postgres  degraded  master   down   monitor  -

Hosts: db5 (10.0.0.5), db6 (10.0.0.6, unreachable), db7 (10.0.0.7)
`);
  });

  it('asks the next monitor if one is starting, and exits with 3 if there is none', async () => {
    const other = await bed.startOther();
    bed.supervisor.snapshot = () => undefined;
    const [alone, both] = [await status(), await status('--monitor', other.address)];
    expect([alone.exitCode, both.exitCode]).to.deep.equal([3, 0]);
    expect(alone.stderr).to.include('this monitor is still starting [E_STARTING]');
  });

  it('says that a monitor which sees a problem has just started', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ master: null })];
    expect((await status()).stdout).not.to.include('just started');
    Object.assign(bed.supervisor, { startedUnixMs: NOW_UNIX_MS - 1000 });
    expect((await status()).stdout).to.include('Notice: This monitor has just started');
  });

  it('exits with 0 despite a dead webhook', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ notes: EVERY_NOTE.filter(({ kind }) => kind === 'channelFailing') })];
    const { exitCode, stdout } = await status();
    expect(exitCode).to.equal(0);
    expect(stdout).to.match(/^telemetry is healthy\.\nNotice: Notifications to webhook 10\.0\.0\.9 are failing/);
  });

  it('--json prints the document of the monitor, and exits with 2 if a group has no master', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing', master: null })];
    const { exitCode, stdout } = await status('--json');
    expect([exitCode, JSON.parse(stdout)]).to.deep.equal([2, (await ask(bed, '/api/v1/status')).json]);
  });

  it('exits with 3 if no monitor responds', async () => {
    await bed.server.close();
    expect((await status()).exitCode).to.equal(3);
  });

  it('does not let a peer control the terminal', async () => {
    bed.supervisor.nameOf = (monitor) => `\u001B[2J${monitor}`;
    expect((await status()).stdout)
      .to.include('?[2J')
      .and.not.to.include('\u001B');
  });

  it('shows times in the local zone, with the date unless it is today', () => {
    const text = 'from 2027-01-14T02:12:30.000Z until 2027-01-15T02:12:30.000Z';
    expect(inTimeZone('Europe/Berlin', () => withLocalTimes(text, NOW_UNIX_MS))).to.equal(
      'from 2027-01-14 03:12 until 03:12',
    );
  });
});

import { expect } from 'chai';
import { forecast } from '../../../sentinel/index.js';
import { sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { Lab, at, recordOf } from '../../kit/worlds/lab.js';
import { useMonitor } from './use-monitor.js';

describe('ts why', () => {
  const { bed, run } = useMonitor();

  beforeEach(() => {
    bed.supervisor.forecast = () => forecast(Lab.healthy().state);
  });

  it('prints which server would take over, the effect of losing each host, and how long a failover may take', async () => {
    const { exitCode, stdout, stderr } = await run('why');
    expect(`\n${stdout}`).to.equal(`
No master change has been recorded.

Server         If the Master Were Lost
-------------  -------------------------
10.0.0.5:6379  is the master
10.0.0.6:6379  would take over
10.0.0.7:6379  is number 2 in line

Lost Host    What Would Follow
-----------  --------------------------------
10.0.0.5     10.0.0.6:6379 takes over
10.0.0.6     10.0.0.5:6379 remains the master
10.0.0.7     10.0.0.5:6379 remains the master

Failover    At Most    Last Time
----------  ---------  -----------
detect      1.4 s      -
fence       1.1 s      -
vote        700 ms     -
promote     1.6 s      -
address     -          -
total       3.7 s      -
`);
    expect([exitCode, stderr]).to.deep.equal([0, '']);
  });

  it('reports how far behind an ineligible replica is', async () => {
    const { state } = Lab.healthy({ record: recordOf({ highWaterMark: at(9000) }) });
    bed.supervisor.forecast = () => forecast(state);
    const { stdout } = await run('why');
    expect(stdout).to.include('cannot take over: it is missing 8 KB of writes, and max_lag allows 1 KB\n');
    expect(stdout).to.match(/^10\.0\.0\.5 +writes stop: 10\.0\.0\.6:6379 cannot take over: it is missing 8 KB/m);
    expect(stdout).not.to.include('At Most');
  });

  it('prints the notes of the group, and exits as ts show server does', async () => {
    const notes = [{ kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'eth0 is down' }] as const;
    bed.supervisor.snapshots = [sampleSnapshot({ notes }), sampleSnapshot({ group: 'billing', hasQuorum: false })];
    const { exitCode, stdout } = await run('why');
    expect(stdout).to.match(/^Group: telemetry\n[^]*\nOn 10\.0\.0\.5 eth0 is down\.\n[^]*\n\nGroup: billing\n/);
    expect(exitCode).to.equal(2);
    expect((await run('why', '--group', 'telemetry')).exitCode).to.equal(1);
  });

  it('reports that it cannot predict a cluster that elects its own master', async () => {
    bed.supervisor.forecast = () => null;
    expect((await run('why')).stdout).to.equal(`No master change has been recorded.

The servers elect their own master, so Quorate cannot predict a failover.
`);
  });

  it('prints the same as JSON', async () => {
    const { stdout } = await run('why', '--json');
    const group: unknown = JSON.parse(stdout);
    expect(group).to.have.nested.property('groups[0].state', 'ok');
    expect(group).to.have.nested.property('groups[0].hosts[0].master', '10.0.0.6:6379');
  });
});

import { expect } from 'chai';
import { pause, systemTimers } from '../../../src/platform/timers.js';
import { explainFailures, Fleet, HOSTS } from '../../kit/fleet/fleet.js';
import { Work } from '../../kit/fleet/work.js';
import { between } from '../../kit/lab/hosts/cut.js';

const GROUP = 'jobs';
const ROUNDS = 54;

describe('the leaders of an application group', () => {
  let fleet: Fleet;
  explainFailures(() => fleet);
  after(() => fleet?.close());

  it(`never repeat work across ${ROUNDS} kills, hangs and partitions`, async function () {
    this.timeout(600_000);
    const work = new Work((fleet = new Fleet('namespaces')));
    await fleet.startMonitors([{ name: GROUP, engine: 'app', servers: fleet.addresses, down_after: '1s' }]);
    const start = (n: number) =>
      fleet.run(n, GROUP, '--url', `http://${fleet.address(n)}:8080/`, '--', ...work.command(n, 8080));
    const wrappers = await Promise.all(HOSTS.map(start));
    const faults = Object.values<(n: number, pid: number) => unknown>({
      'program killed': (_n, pid) => process.kill(pid, 'SIGKILL'),
      'ts run killed': (n) => wrappers[n - 1]?.kill('SIGKILL'),
      'both hang': (n, pid) => (wrappers[n - 1]?.kill('SIGSTOP'), process.kill(pid, 'SIGSTOP')),
      'monitor killed': (n) => fleet.monitors.get(n)?.kill('SIGKILL'),
      'monitor hangs': (n) => fleet.monitors.get(n)?.kill('SIGSTOP'),
      'host cut off': (n) => fleet.network?.cut(between([n], HOSTS)),
    });
    for (let round = 0; round < ROUNDS; round += 1) {
      await fleet.settle(GROUP);
      // A monitor votes only one lease after its start.
      await pause(systemTimers, 1000);
      const befall = faults[round % faults.length];
      const { host, token, pid } = work.pieces().at(-1) ?? (await work.after(0));
      befall?.(fleet.addresses.indexOf(host) + 1, pid);
      await pause(systemTimers, 300);
      await work.after(token);
      fleet.network?.cut([]);
      for (const each of [...wrappers, ...fleet.monitors.values()]) each.kill('SIGCONT');
      await pause(systemTimers, 100);
      await Promise.all([...wrappers, ...fleet.monitors.values()].map((each) => each.restart()));
    }
    expect(work.refused()).to.deep.equal([]);
  });
});

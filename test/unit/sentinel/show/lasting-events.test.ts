import { expect } from 'chai';
import type { World } from '../../../../tools/simulator/world/world.js';
import { formedWorld } from '../../../kit/worlds/world-steps.js';

describe('events about persistent conditions', () => {
  let world: World;
  beforeEach(() => void (world = formedWorld({}, 2000)));
  const reportedBy = (n: number): readonly string[] =>
    world.log.flatMap((line) => new RegExp(`^\\d+ 10.0.0.${n} (writes-\\w+|pause-ended)`).exec(line)?.[1] ?? []);

  it('report once that the master refuses writes without a majority, and once that it accepts them again', () => {
    for (const n of [6, 7]) world.kill(n);
    world.run(10_000);
    expect(reportedBy(5)).to.deep.equal(['writes-refused']);
    for (const n of [6, 7]) world.start(n);
    world.run(5000);
    expect(reportedBy(5)).to.deep.equal(['writes-refused', 'writes-resumed']);
  });

  it('report that the master has too few replicas', () => {
    world.server(5).replicaRule = { minReplicas: 1, withinMs: 500 };
    for (const n of [6, 7]) world.killServer(n);
    world.run(5000);
    expect(reportedBy(6)).to.deep.equal(['writes-refused']);
  });

  it('are not emitted during a switchover or a failover', () => {
    world.request(5, 'move', { kind: 'failover', acceptLossBytes: 0 });
    world.run(3000);
    world.killServer(6);
    world.run(5000);
    expect([5, 6, 7].flatMap(reportedBy)).to.deep.equal([]);
  });

  it('report that a pause has expired, but not that an operator has ended one', () => {
    const pause = (forMs: number) => ({ forMs, untilUnixMs: world.now + forMs, reason: 'new disks' });
    world.request(5, 'long', { kind: 'pause', pause: pause(60_000) });
    world.run(1000);
    world.request(5, 'resume', { kind: 'pause', pause: null });
    world.run(1000);
    expect(reportedBy(6)).to.deep.equal([]);
    world.request(5, 'short', { kind: 'pause', pause: pause(2000) });
    world.run(5000);
    expect(reportedBy(6)).to.deep.equal(['pause-ended']);
  });
});

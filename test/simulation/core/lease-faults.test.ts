import { expect } from 'chai';
import { watchLeases } from '../../../tools/simulator/checkers/leases.js';
import { World } from '../../../tools/simulator/world/world.js';
import { keepBusy } from '../../../tools/simulator/model/host.js';
import { writableServers } from '../../../tools/simulator/model/group-health.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';

const lease = { lengthMs: 1000, marginMs: 100 };

describe('a local monitor that gets CPU time only at intervals', () => {
  it('fences a slow server before the promises expire, although its own steps seem to be in time', () => {
    const clockOf = (n: number) => ({ rate: n === 5 ? 0.95 : 1.05, offsetMs: 0 });
    const world = new World({ settings: { lease }, watch: [watchLeases], clockOf });
    world.run(3000);
    keepBusy(world.host(5), 120, world.now);
    world.run(2000);
    expect(world.server(5).isWritable).to.equal(true);
    world.server(5).slowMs = 1000;
    world.network.cut(5);
    world.run(2000);
    expect(world.server(5).isWritable).to.equal(false);
  });
});

describe('a local monitor that restarts at once with a longer lease', () => {
  it('does not take the reply to a request of its last run for a grant of that lease', () => {
    for (let ranMs = 1; ranMs <= 8; ranMs++) {
      const world = new World({ monitors: 2, servers: 2, settings: { lease }, watch: [watchLeases] });
      world.run(3000);
      world.kill(5);
      world.start(5);
      world.run(ranMs);
      world.kill(5);
      // The other monitor promises a minute at most.
      world.reconfigure(5, { lease: { lengthMs: 90_000, marginMs: 9000 } });
      world.start(5);
      world.run(100);
      expect(world.state(5).lease.heldUntilMs, `after ${ranMs} ms`).to.be.below(world.now + lease.lengthMs);
    }
  });
});

describe('with a quorum of all three monitors, a master that is cut off from one of them', () => {
  function cutOff(seed: number): World {
    const world = new World({ seed, settings: { lease, quorum: 3 }, watch: LEASE_CHECKERS });
    world.run(3000);
    world.network.cut(5, [6]);
    world.write(world.server(5), 1000);
    return world;
  }

  it('is replaced by the server that both reach', () => {
    const world = cutOff(1);
    world.run(8000);
    expect(writableServers(world)).to.deep.equal([world.server(7).id]);
  });

  it('is not replaced by the server on the other side, which lacks its writes and gets no lease either', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const world = cutOff(seed);
      world.killServer(7);
      world.run(1000 + 730 * seed);
      world.heal();
      world.run(3000);
      expect(writableServers(world), `seed ${seed}`).to.deep.equal([world.server(5).id]);
    }
  });
});

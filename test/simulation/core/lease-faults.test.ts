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

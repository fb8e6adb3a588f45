import { expect } from 'chai';
import { World } from '../../../../src/simulator/world/world.js';

const lease = { lengthMs: 1000, marginMs: 100, unfenceableMs: 1500 };

describe('a group whose data no longer fits in memory', () => {
  it('tries each server as the master once, and then stops', () => {
    const world = new World({ settings: { lease } });
    world.run(4000);
    const before = world.log.length;
    for (let passedMs = 0; passedMs < 60_000; passedMs += 500) {
      // A replica needs a little less memory than a master with the same data.
      for (const server of world.servers.values()) server.refusal = server.role === 'master' ? 'memory-full' : null;
      world.run(500);
    }
    const masters = world.log.slice(before).filter((line) => line.includes('10.0.0.5 master-changed'));
    expect(masters).to.have.length(2);
  });
});

import { expect } from 'chai';
import { isHealthy } from '../../../tools/simulator/model/group-health.js';
import { bySuite } from '../../kit/sweeps.js';
import { switchOverTo6, writableOffsets, formedWorld } from '../../kit/worlds/world-steps.js';

const BYTES = 5000;

describe('a master that restarts without its data during a switchover', () => {
  for (const [what, diskMs, isUndone] of [
    ['with fast disks', 1, false],
    ['if the switchover is rolled back', 1, true],
    ['with 35 ms per disk write, if the switchover is rolled back', 35, true],
    ['with 100 ms per disk write', 100, false],
  ] as const) {
    it(`is replaced by a server that has the data, ${what}`, () => {
      for (let afterMs = diskMs - 1; afterMs < diskMs + 20; afterMs += bySuite({ short: 4, long: 1 })) {
        const world = formedWorld();
        world.write(world.server(5), BYTES);
        world.run(3000);
        for (const host of world.hosts.values()) host.diskMs = diskMs;
        world.server(6).failsToPromote = isUndone;
        switchOverTo6(world);
        world.run(afterMs);
        world.killServer(5);
        world.server(5).restart('empty');
        world.run(2000);
        world.runUntil(`all are well after a restart at ${afterMs} ms`, () => isHealthy(world));
        expect(writableOffsets(world), `restart at ${afterMs} ms`).to.deep.equal([BYTES]);
      }
    });
  }
});

import { expect } from 'chai';
import { isWell, writableServers } from '../../../src/simulator/model/group-health.js';
import { happen } from '../../../src/simulator/scenario/faults.js';
import { World } from '../../../src/simulator/world/world.js';

describe('a master that has been dead for a minute', () => {
  for (const [what, stop, goOn] of [
    ['paused', 'pauseMonitor', 'wakeMonitor'],
    ['restarted', 'killMonitor', 'startMonitor'],
  ] as const) {
    it(`is never said to be up, and is still replaced, after all monitors were ${what}`, () => {
      const world = withoutSuccessor();
      for (const n of [5, 6, 7]) {
        happen(world, { kind: stop, n }, 0);
        world.run(5000);
        happen(world, { kind: goOn, n }, 0);
        world.run(1000);
      }
      expect(world.log.join('\n'))
        .to.include('master-down')
        .and.not.match(/(server|master)-up/);
      world.server(6).priority = 100;
      world.runUntil('a master', () => writableServers(world).length === 1);
    });
  }

  function withoutSuccessor(): World {
    const world = new World({});
    world.runUntil('the first table', () => isWell(world));
    for (const n of [6, 7]) world.server(n).priority = 0;
    world.run(3000);
    world.killServer(5);
    world.run(60_000);
    return world;
  }
});

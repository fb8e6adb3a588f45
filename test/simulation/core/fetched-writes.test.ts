import { expect } from 'chai';
import type { Effect } from '../../../sentinel/index.js';
import { writableServers } from '../../../tools/simulator/model/group-health.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { formedWorld } from '../../kit/worlds/world-steps.js';

const [COMMON, FETCHED] = [5000, 100];

// The source and the successor each begin a lineage, and Redis names only the nearest ancestor of its own.
describe('a successor that has fetched the writes of another replica', () => {
  for (const [what, doesLeaderDie] of [
    ['if the leader lives', false],
    ['if the leader dies before it learns of the promotion', true],
  ] as const) {
    it(`is not taken for a master that has lost its data, ${what}`, () => {
      const alarms: string[] = [];
      const onEffect = (_host: unknown, effect: Effect): void => {
        if (effect.kind !== 'event') return;
        const { event } = effect;
        if (event.kind === 'writesLost' || (event.kind === 'serverDown' && event.server === world.server(6).id))
          alarms.push(event.kind);
      };
      let isLeaderDoomed = doesLeaderDie;
      const afterEvent = (world: World): void => {
        const leader = [5, 6, 7].find((n) => world.host(n).state?.leadership.state === 'promoting');
        if (!isLeaderDoomed || leader === undefined || world.server(6).role !== 'master') return;
        isLeaderDoomed = false;
        world.kill(leader);
        // Only its own monitor can unfence the successor.
        world.scheduler.later(100, () => world.start(leader));
      };
      const world: World = formedWorld({ afterEvent, watch: [() => ({ onEffect })] });
      world.server(7).priority = 0;
      world.write(world.server(5), COMMON);
      world.run(3000);
      world.server(6).lagBytes = FETCHED;
      world.write(world.server(5), FETCHED);
      world.run(2000);
      world.killServer(5);
      world.run(doesLeaderDie ? 12_000 : 3000);
      expect([alarms, isLeaderDoomed]).to.deep.equal([[], false]);
      expect(writableServers(world)).to.deep.equal([world.server(6).id]);
      expect(world.server(6).position.offset).to.equal(COMMON + FETCHED);
    });
  }
});

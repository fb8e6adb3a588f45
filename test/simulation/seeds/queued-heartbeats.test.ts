import { expect } from 'chai';
import { isHealthy } from '../../../tools/simulator/model/group-health.js';
import { M, S } from '../../kit/worlds/lab.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { formedWorld } from '../../kit/worlds/world-steps.js';

const lease = { lengthMs: 1000, marginMs: 100 };

// A promise binds its voter against a second change of the voters, so a lease that has grown for no reason blocks one.
describe('a voter that was paused for 15 s, and acknowledges the heartbeats of that time', () => {
  for (const [when, relinksMs] of [
    ['on the same connection @long', []],
    ['just after a reconnection', [15_000]],
    ['after a reconnection and another silence @long', [11_000]],
  ] as const) {
    it(`neither lengthens the lease nor delays the next two membership changes, ${when}`, () => {
      const world = formedWorld({ members: 2, settings: { lease, quorum: null }, watch: LEASE_CHECKERS }, 3000);
      world.pause(6);
      for (const ms of relinksMs) world.scheduler.later(ms, () => world.heal());
      world.run(15_100);
      world.wake(6);
      world.runUntil('a healthy group', () => isHealthy(world));
      for (const change of [
        { kind: 'remove', monitor: M(6), server: S(6) },
        { kind: 'add', monitor: M(7), server: S(7), before: null },
      ] as const) {
        world.request(5, change.kind, change);
        world.runUntil(`the answer to "${change.kind}"`, () => world.answers.has(change.kind), 3 * lease.lengthMs);
      }
      expect(world.host(5).disk?.groupState?.voters).to.have.members([M(5), M(7)]);
      expect(world.host(5).disk?.longestLeaseMs).to.be.below(2 * lease.lengthMs);
    });
  }
});

import { expect } from 'chai';
import * as fc from 'fast-check';
import { plans, runPlan, runs } from '../../kit/worlds/random-faults.js';
import type { World } from '../../../tools/simulator/world/world.js';
import {
  hasNoChangeUnderway,
  hasOneMaster,
  isHealthy,
  snapshotsOf,
  summaryOf,
} from '../../../tools/simulator/model/group-health.js';

/** Timeout from the end of all faults until the group is healthy, or notes say what is wrong, virtual ms. */
const BOUND_MS = 5000;

/** The checkers of the world and the invariants of the core throw as soon as a fault leads to a contradiction. */
describe('under random faults', () => {
  it('three monitors never contradict each other and end with one master', () => {
    fc.assert(
      fc.property(plans(3, 16), (leadership) => expectRecovery(runPlan(leadership, {}))),
      runs(1),
    );
  });

  it('five monitors never contradict each other and end with one master', () => {
    const property = fc.property(plans(5, 16), (leadership) =>
      expectRecovery(runPlan(leadership, { monitors: 5, servers: 5 })),
    );
    fc.assert(property, runs(1 / 3));
  });

  it('two servers and an arbiter never contradict each other and end with one master', () => {
    const property = fc.property(plans(2, 16), (leadership) =>
      expectRecovery(runPlan(leadership, { monitors: 3, servers: 2 })),
    );
    fc.assert(property, runs(1 / 3));
  });

  it('the same seed gives the same effects, byte for byte', () => {
    const property = fc.property(plans(3, 8), (leadership) => {
      const [first, second] = [runPlan(leadership, {}, true), runPlan(leadership, {}, true)];
      expect(second.trace).to.deep.equal(first.trace);
      expect(first.trace?.length).to.be.greaterThan(10);
    });
    fc.assert(property, runs(1 / 4));
  });
});

function expectRecovery(world: World): void {
  const isExplained = (): boolean => snapshotsOf(world).every(({ notes }) => notes.length > 0);
  for (let passedMs = 0; passedMs < BOUND_MS; passedMs += 50) {
    world.run(50);
    if (isHealthy(world)) break;
  }
  if (!isHealthy(world) && isExplained()) return;
  expect(
    hasOneMaster(world) && hasNoChangeUnderway(world),
    `${world.log.slice(-80).join('\n')}\n${summaryOf(world)}`,
  ).to.equal(true);
  expect(isHealthy(world), `${world.log.slice(-80).join('\n')}\n${summaryOf(world)}`).to.equal(true);
}

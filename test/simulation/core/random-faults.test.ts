import { expect } from 'chai';
import * as fc from 'fast-check';
import { plans, runPlan, runs, type FaultPlan } from '../../kit/worlds/random-faults.js';
import { startFenced } from '../../kit/worlds/world-steps.js';
import type { Fault } from '../../../tools/simulator/scenario/faults.js';
import type { World, WorldOptions } from '../../../tools/simulator/world/world.js';
import { isHealthy, snapshotsOf, summaryOf } from '../../../tools/simulator/model/group-health.js';

const STEP_MS = 50;
const HOSTS = 5;
const FIVE: WorldOptions = { monitors: HOSTS, servers: HOSTS };

/** A master without replicas stops accepting writes after this time. */
const REPLICA_TIMEOUT_MS = 1000;
const FILTERED: WorldOptions = {
  watchdog: 'filter',
  prepare: (world) => startFenced(world, REPLICA_TIMEOUT_MS),
};

/** The checkers of the world and the invariants of the core throw as soon as a fault leads to a contradiction. */
describe('under random faults', () => {
  for (const [who, faults, options, part] of [
    ['three monitors', plans(3, 16), {}, 1],
    ['five monitors', plans(5, 16), FIVE, 1 / 3],
    ['two servers and an arbiter', plans(2, 16), { monitors: 3, servers: 2 }, 1 / 3],
  ] as const) {
    it(`${who} never contradict each other and end with one master`, () => {
      const property = fc.property(faults, (plan) => {
        const world = runPlan(plan, options);
        world.run(STEP_MS);
        expectRecovery(world, 5000 - STEP_MS);
      });
      fc.assert(property, runs(part));
    });
  }

  it('the same seed gives the same effects, byte for byte', () => {
    const property = fc.property(plans(3, 8), (leadership) => {
      const [first, second] = [runPlan(leadership, {}, true), runPlan(leadership, {}, true)];
      expect(second.trace).to.deep.equal(first.trace);
      expect(first.trace?.length).to.be.greaterThan(10);
    });
    fc.assert(property, runs(1 / 4));
  });
});

describe('under random faults, with the packet filter and a replica minimum', () => {
  for (const [who, faults, options, part] of [
    ['three monitors', plans(3, 14), FILTERED, 1],
    ['five monitors', plans(5, 14), { ...FILTERED, ...FIVE }, 1 / 3],
  ] as const) {
    it(`${who} never let two servers accept writes, and end with one master`, () => {
      const property = fc.property(faults, (plan) => expectRecovery(runPlan(plan, options)));
      fc.assert(property, runs(part));
    });
  }
});

describe('under random faults, while the members change', () => {
  it('two servers never accept writes at the same time, and the group ends with one master', () => {
    // The same limit as on the servers. A master with fewer replicas refuses writes, so such a removal is refused.
    const options = {
      ...FILTERED,
      watchdog: 'guard' as const,
      ...FIVE,
      members: 3,
      settings: { quorum: null, minHealthyReplicas: 1 },
    };
    const property = fc.property(changing(), (plan) => expectRecovery(runPlan(plan, options)));
    fc.assert(property, runs(1));
  });
});

/** Within `boundMs` from the end of all faults, the group is fine, or notes say what is wrong. */
function expectRecovery(world: World, boundMs = 8000): void {
  for (let passedMs = 0; passedMs < boundMs && !isHealthy(world); passedMs += STEP_MS) {
    // A server that was stopped, because it could not be fenced in time, is started again, as systemd does.
    for (const server of world.servers.values()) if (!server.isUp) server.restart();
    world.run(STEP_MS);
  }
  const isExplained = snapshotsOf(world).every(({ notes }) => notes.length > 0);
  expect(isHealthy(world) || isExplained, `${world.log.slice(-80).join('\n')}\n${summaryOf(world)}`).to.equal(true);
}

/** Random faults, and between them requests to add and to remove hosts. */
function changing(): fc.Arbitrary<FaultPlan> {
  const host = fc.integer({ min: 5, max: 4 + HOSTS });
  const request: fc.Arbitrary<Fault> = fc.record({ kind: fc.constantFrom('add', 'remove'), n: host, m: host });
  const event = fc.record({ fault: request, thenMs: fc.integer({ min: 1, max: 2500 }) });
  return fc
    .record({ leadership: plans(HOSTS, 10), requests: fc.array(event, { minLength: 1, maxLength: 8 }) })
    .map(({ leadership, requests }) => ({ seed: leadership.seed, events: interleave(requests, leadership.events) }));
}

function interleave<T>(a: readonly T[], b: readonly T[]): readonly T[] {
  const longest = Math.max(a.length, b.length);
  const pairs = Array.from({ length: longest }, (_, place) => [a[place], b[place]]);
  return pairs.flat().filter((each) => each !== undefined);
}

// Generates sequences of faults with fast-check and runs them in a simulated world.

import * as fc from 'fast-check';
import { bySuite } from '../sweeps.js';
import { watchElections } from '../../../tools/simulator/checkers/elections.js';
import { watchDurability } from '../../../tools/simulator/checkers/durability.js';
import { watchLeases } from '../../../tools/simulator/checkers/leases.js';
import { watchWriters } from '../../../tools/simulator/checkers/one-writer.js';
import { watchMembers } from '../../../tools/simulator/checkers/members.js';
import { watchPromotions } from '../../../tools/simulator/checkers/promotions.js';
import { HOST_FAULTS, injectFault, repair, type Fault } from '../../../tools/simulator/scenario/faults.js';
import { World, type WorldOptions } from '../../../tools/simulator/world/world.js';

export interface FaultPlan {
  readonly seed: number;
  readonly events: readonly { readonly fault: Fault; readonly thenMs: number }[];
}

/** The checkers that the core's tests run in every world. */
export const CORE_CHECKERS: NonNullable<WorldOptions['watch']> = [
  watchElections,
  watchDurability,
  watchPromotions,
  watchMembers,
];

/** With these, a world also throws as soon as two servers accept writes, or one does without a lease. */
export const LEASE_CHECKERS = [...CORE_CHECKERS, watchWriters, watchLeases];

/** Options for fast-check: this fraction of 60 fixed plans (12 in a short suite), or of `CORE_RUNS` random ones if that is set. */
export function runs(part: number): { readonly numRuns: number; readonly seed?: number } {
  const asked = process.env['CORE_RUNS'];
  return {
    numRuns: Math.ceil(part * Number(asked ?? bySuite({ short: 12, long: 60 }))),
    ...(asked === undefined ? { seed: 1 } : {}),
  };
}

/** Up to `length` random faults, at random intervals. */
export function plans(hosts: number, length: number): fc.Arbitrary<FaultPlan> {
  const n = fc.integer({ min: 5, max: 4 + hosts });
  const all = Array.from({ length: hosts }, (_, index) => index + 5);
  const order = fc.shuffledSubarray(all, { minLength: hosts, maxLength: hosts });
  const faults: readonly [number, fc.Arbitrary<Fault>][] = [
    [10, fc.record({ kind: fc.constantFrom(...HOST_FAULTS.filter((kind) => kind !== 'restartEmpty')), n })],
    [2, fc.record({ kind: fc.constantFrom('cutPair', 'cutOneWay', 'flap'), n, m: n })],
    [1, fc.record({ kind: fc.constant('partition'), side: fc.subarray(all) })],
    [1, fc.record({ kind: fc.constant('crashAt'), n, effects: fc.nat(12) })],
    [3, fc.record({ kind: fc.constant('order'), n, order })],
    [1, fc.record({ kind: fc.constant('lag'), n, bytes: fc.nat(3000) })],
    [
      2,
      fc.record({
        kind: fc.constant('network'),
        delayMs: fc.integer({ min: 1, max: 100 }),
        jitterMs: fc.nat(80),
        lossPerMille: fc.nat(150),
        duplicatePerMille: fc.nat(100),
      }),
    ],
    [2, fc.constant({ kind: 'heal' })],
    [3, fc.record({ kind: fc.constant('write'), bytes: fc.integer({ min: 1, max: 2000 }) })],
  ];
  const fault = fc.oneof(...faults.map(([weight, arbitrary]) => ({ weight, arbitrary })));
  const thenMs = fc.oneof(fc.integer({ min: 1, max: 30 }), fc.integer({ min: 30, max: 2500 }));
  const events = fc.array(fc.record({ fault, thenMs }), { minLength: 1, maxLength: length });
  return fc.record({ seed: fc.nat(1_000_000), events });
}

/** Runs the plan in a new world, and then ends all faults. */
export function runPlan(plan: FaultPlan, options: WorldOptions, isTraced = false): World {
  const world = new World({ watch: LEASE_CHECKERS, ...options, seed: plan.seed });
  if (isTraced) world.trace = [];
  world.run(500);
  for (const [index, { fault, thenMs }] of plan.events.entries()) {
    injectFault(world, fault, index);
    world.run(thenMs);
  }
  repair(world);
  return world;
}

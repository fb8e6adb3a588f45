import { expect } from 'chai';
import { bySuite } from '../../kit/sweeps.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { repair } from '../../../tools/simulator/scenario/faults.js';
import { World } from '../../../tools/simulator/world/world.js';
import { hasNoChangeUnderway, hasOneMaster, isHealthy } from '../../../tools/simulator/model/group-health.js';
import { switchOverTo6, isStepOfChange } from '../../kit/worlds/world-steps.js';

/**
 * Timeout from the interruption until the remaining monitors have one writable master and a stable group state, in
 * virtual ms.
 */
const BOUND_MS = 4000;
const LEASE_MS = 1000;
/** Timeout from the repair of all faults until the group is healthy, virtual ms. */
const HEALED_MS = 4000;

type Fault = 'monitor 5' | 'monitor 6' | 'monitor 7' | 'host 5';

interface Change {
  readonly name: string;
  readonly begin: (world: World) => void;
}

const CHANGES: readonly Change[] = [
  { name: 'failover', begin: (world) => world.killServer(5) },
  { name: 'switchover', begin: (world) => switchOverTo6(world, 7) },
  {
    name: 'switchover that goes back',
    begin: (world) => {
      world.server(6).failsToPromote = true;
      switchOverTo6(world);
    },
  },
];

describe('a change interrupted before each of its effects', () => {
  for (const change of CHANGES) {
    for (const fault of ['monitor 5', 'monitor 6', 'monitor 7', 'host 5'] as const) {
      it(`${change.name}: ${fault} dies, and the group ends with one master`, () => {
        const steps = play(change, fault, null);
        expect(steps, 'effects of the whole change').to.be.greaterThan(3);
        for (let step = 0; step < steps; step += bySuite({ short: 5, long: 1 })) play(change, fault, step);
      });
    }
  }
});

/** Runs the change with the fault before effect `step`. Returns how many effects were emitted during the change. */
function play(change: Change, fault: Fault, step: number | null): number {
  const place = Number(fault.split(' ')[1]);
  let [isArmed, count] = [false, 0];
  const world: World = new World({
    watch: LEASE_CHECKERS,
    onEffect: (monitor, effect) => {
      if (!isArmed || !isStepOfChange(effect)) return true;
      // Counts the steps of the monitor that dies, or of all monitors if the master's host dies.
      if (fault !== 'host 5' && monitor !== world.monitor(place)) return true;
      if (count++ !== step) return true;
      if (fault === 'host 5') Object.assign(world.server(5), { isHung: true });
      if (monitor === world.monitor(place)) return false;
      world.kill(place);
      return true;
    },
  });
  world.runUntil('first group state', () => isHealthy(world));
  world.run(2000);
  isArmed = true;
  change.begin(world);
  const what = `${change.name}, ${fault} dies before effect ${step}`;
  if (step === null) {
    world.runUntil(`${change.name} ends`, () => world.log.some((line) => line.includes('failover-ended')));
    world.run(100);
    return count;
  }
  world.runUntil(`${what}: it happens`, () => world.host(place).state === null);
  const isOver = (): boolean => hasOneMaster(world) && hasNoChangeUnderway(world);
  // A master that has lost its monitor goes on until its watchdog stops it.
  world.run(LEASE_MS);
  world.runUntil(`${what}: one master`, isOver, BOUND_MS - LEASE_MS);
  world.run(1000);
  expect(isOver(), `${what}: and so it stays`).to.equal(true);
  world.server(6).failsToPromote = false;
  repair(world);
  world.runUntil(`${what}: all agree`, () => isHealthy(world), HEALED_MS);
  return count;
}

import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import type { PlannedFault } from './fault-mix.js';

/** Gives the changes of members random numbers of their own. */
const MEMBERS_SEED = 7_919;

/** The group begins with some of the hosts. Between the faults, hosts are added and removed. */
export function memberChanges({ seed, monitors, faults }: Unchanging): Changing {
  const random = createSeededRandom(seed + MEMBERS_SEED);
  const members = random.between(2, monitors);
  return { members, faults: interleave(random, { seed, monitors, faults }) };
}

/** The part of a scenario to which the changes of members are added. */
interface Unchanging {
  readonly seed: number;
  readonly monitors: number;
  readonly faults: readonly PlannedFault[];
}

interface Changing {
  /** How many of the hosts are members at first. */
  readonly members: number;
  readonly faults: readonly PlannedFault[];
}

/**
 * Often several changes follow each other, so that one is requested while another is under way. Then a pause lets them
 * end.
 */
function interleave(random: SeededRandom, given: Unchanging): readonly PlannedFault[] {
  const all: PlannedFault[] = [];
  for (const fault of given.faults) {
    while (random.chance(450)) all.push(change(random, given.monitors));
    all.push(fault);
  }
  return [...all, change(random, given.monitors)];
}

function change(random: SeededRandom, monitors: number): PlannedFault {
  const [n, m] = [5 + random.roll(monitors), 5 + random.roll(monitors)];
  const thenMs = random.chance(500) ? random.between(1, 30) : random.between(30, 2500);
  return { fault: { kind: random.chance(550) ? 'add' : 'remove', n, m }, thenMs };
}

import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import type { PlannedFault } from './fault-mix.js';

const MEMBERS_SEED = 7_919;

/** The group starts with a subset of the hosts. Hosts are added and removed between the faults. */
export function memberChanges({ seed, monitors, faults }: Unchanging): Changing {
  const random = createSeededRandom(seed + MEMBERS_SEED);
  const members = random.between(2, monitors);
  return { members, faults: interleave(random, { seed, monitors, faults }) };
}

interface Unchanging {
  readonly seed: number;
  readonly monitors: number;
  readonly faults: readonly PlannedFault[];
}

interface Changing {
  /** How many hosts are members initially. */
  readonly members: number;
  readonly faults: readonly PlannedFault[];
}

/** Changes often come in bursts, so that one is requested while another is in progress. */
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

// Runs jobs at the same time, as many as the machine has processor time for. Tests of real servers mostly wait, but their
// leases would expire on an overloaded machine.

import { availableParallelism, cpus, getPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Capacity {
  /** This many jobs run however busy the machine is. */
  readonly least: number;
  /** The greatest total weight of the jobs that run. */
  readonly most: number;
  /** Observes the machine for a moment. @returns whether it has room for another job */
  readonly hasRoom: () => Promise<boolean>;
}

/** Work that has begun. A promise of this type resolves at the start, whereas a bare promise would wait for the end. */
export interface Started<T> {
  readonly ended: Promise<T>;
}

const OBSERVATION_MS = 500;
/** Of one processor. A job needs most at its start. */
const WANTED_IDLE_SHARE = 0.6;
const WEIGHT_PER_PROCESSOR = 4;

export class Pool {
  readonly #capacity: Capacity;
  #jobs = 0;
  #weight = 0;

  constructor(capacity = capacityOfThisMachine()) {
    this.#capacity = capacity;
  }

  /** Waits for room, and starts the job. `weight` is above 1 for a job whose load may rise long after its start. */
  async start<T>(job: () => Promise<T>, weight = 1): Promise<Started<T>> {
    const { least, most, hasRoom } = this.#capacity;
    while (this.#jobs >= least && !((await hasRoom()) && this.#weight + weight <= most));
    this.#jobs++;
    this.#weight += weight;
    const ended = job().finally(() => {
      this.#jobs--;
      this.#weight -= weight;
    });
    return { ended };
  }
}

function capacityOfThisMachine(): Capacity {
  return { least: 2, most: WEIGHT_PER_PROCESSOR * availableParallelism(), hasRoom };
}

async function hasRoom(): Promise<boolean> {
  const before = idleMs();
  await sleep(OBSERVATION_MS);
  return idleMs() - before >= WANTED_IDLE_SHARE * OBSERVATION_MS;
}

/** Includes the time of background work, which gives way, unless the jobs themselves have a low priority. */
function idleMs(): number {
  const isAhead = getPriority() <= 0;
  return cpus().reduce((sum, { times }) => sum + times.idle + (isAhead ? times.nice : 0), 0);
}

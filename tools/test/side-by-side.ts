// Runs jobs at the same time, as many as the machine has processor time for. Tests of real servers mostly wait, but their
// leases would expire on an overloaded machine.

import { cpus, getPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { usableProcessors } from '../processors.js';

export interface Capacity {
  /** This many jobs run however busy the machine is. */
  readonly least: number;
  readonly processors: number;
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

export class Pool {
  readonly #capacity: Capacity;
  #running = 0;

  constructor(capacity: Capacity = { least: 2, processors: usableProcessors(), hasRoom }) {
    this.#capacity = capacity;
  }

  /** Waits for room, and for fewer than `perProcessor` jobs on each processor. Then it starts the job. */
  async start<T>(job: () => Promise<T>, perProcessor: number): Promise<Started<T>> {
    const capacity = this.#capacity;
    const most = perProcessor * capacity.processors;
    while (this.#running >= capacity.least && !((await capacity.hasRoom()) && this.#running < most));
    this.#running++;
    return { ended: job().finally(() => this.#running--) };
  }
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

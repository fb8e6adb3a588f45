// Runs jobs at the same time, as many as the machine has processor time for. Tests of real servers mostly wait, but their
// leases would expire on an overloaded machine.

import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

export interface Capacity {
  /** This many jobs run however busy the machine is. */
  readonly least: number;
  readonly most: number;
  /** Observes the machine for a moment. @returns whether it has room for another job */
  readonly hasRoom: () => Promise<boolean>;
}

const OBSERVATION_MS = 500;
/** Of one processor. A job needs most at its start. */
const WANTED_IDLE_SHARE = 0.6;
const JOBS_PER_PROCESSOR = 4;

/** Starts the jobs in their order. @returns their results in the same order; a job must not reject */
export async function runSideBySide<T>(
  jobs: readonly (() => Promise<T>)[],
  { least, most, hasRoom }: Capacity,
): Promise<readonly T[]> {
  const results: Promise<T>[] = [];
  let running = 0;
  const mayStart = async (): Promise<boolean> => running < least || ((await hasRoom()) && running < most);
  for (const job of jobs) {
    while (!(await mayStart()));
    running++;
    results.push(job().finally(() => running--));
  }
  return await Promise.all(results);
}

export function capacityOfThisMachine(): Capacity {
  return { least: 2, most: JOBS_PER_PROCESSOR * availableParallelism(), hasRoom };
}

async function hasRoom(): Promise<boolean> {
  const before = idleMs();
  await sleep(OBSERVATION_MS);
  return idleMs() - before >= WANTED_IDLE_SHARE * OBSERVATION_MS;
}

function idleMs(): number {
  return cpus().reduce((sum, { times }) => sum + times.idle, 0);
}

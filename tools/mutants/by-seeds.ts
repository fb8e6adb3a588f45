// Runs the simulator against a mutant.

import { join } from 'node:path';
import { replay, simulate } from '../simulator/simulate.js';
import type { ScenarioOptions } from '../simulator/scenario/scenario.js';
import { startRunners } from '../simulator/threads.js';
import { ANY_WORLD } from '../../test/kit/worlds/any-world.js';

/** The worlds of `npm run simulate -- --mixed`. */
const MIXED: ScenarioOptions = { ...ANY_WORLD, isMixed: true };

interface Seeds {
  /** A copy of the project, with the mutant in it. */
  readonly tree: string;
  readonly from: number;
  readonly seeds: number;
  readonly jobs: number;
}

/** Which checker of the simulator detects the mutant, and after how many seeds; null if none does. */
export async function failedSeed({ tree, from, seeds, jobs }: Seeds): Promise<string | null> {
  const runners = await startRunners(jobs, join(tree, 'tools/simulator/seed-worker.ts'));
  const silent = { nowMs: () => 0, onSeed: () => undefined };
  const worlds = { from, seeds, scenario: MIXED, rules: new Set<never>() };
  const { failedSeeds } = await simulate({ ...worlds, ...silent, stopsAtViolation: true, runners });
  await Promise.all(runners.map((runner) => runner.close()));
  const [first] = failedSeeds;
  if (first === undefined) return null;
  if (replay(first.seed, MIXED, worlds.rules).violation !== null) {
    throw new Error(`the unmodified core fails: npm run simulate -- --mixed --seed ${first.seed}`);
  }
  return `${first.rule} after ${first.seed - from + 1} seeds`;
}

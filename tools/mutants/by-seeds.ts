// Runs the simulator against a mutant.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { replay, simulate } from '../../src/simulator/simulate.js';
import type { ScenarioOptions } from '../../src/simulator/scenario/scenario.js';
import { startRunner } from '../../src/simulator/runners.js';
import { ANY_WORLD } from '../../test/kit/worlds/any-world.js';

/** The worlds of `ts simulate --mixed`. */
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
  const program = await buildSimulator(tree);
  const runners = Array.from({ length: jobs }, () => startRunner(program));
  const silent = { nowMs: () => 0, onSeed: () => undefined };
  const worlds = { from, seeds, scenario: MIXED, rules: new Set<never>() };
  const { failedSeeds } = await simulate({ ...worlds, ...silent, stopsAtViolation: true, runners });
  await Promise.all(runners.map((runner) => runner.close()));
  const [first] = failedSeeds;
  if (first === undefined) return null;
  if (replay(first.seed, MIXED, worlds.rules).violation !== null) {
    throw new Error(`the unmodified core fails: ts simulate --mixed --seed ${first.seed}`);
  }
  return `${first.rule} after ${first.seed - from + 1} seeds`;
}

/** Bundles the simulator with the mutated core. */
async function buildSimulator(tree: string): Promise<URL> {
  const outfile = join(tree, 'mutant.js');
  const entryPoints = [join(tree, 'src/simulator/seed-worker.ts')];
  await build({ entryPoints, outfile, bundle: true, platform: 'node', format: 'esm', logLevel: 'error' });
  return pathToFileURL(outfile);
}

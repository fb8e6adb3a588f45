// Runs batches of seeds.

import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/rules.js';

export interface Runner {
  run(batch: SeedBatch): Promise<readonly SeedResult[]>;
  close(): Promise<void>;
}

/** Runs batches in the calling thread. */
export function inlineRunner(): Runner {
  return {
    run: (batch) => Promise.resolve(runBatch(batch)),
    close: () => Promise.resolve(),
  };
}

/** Consecutive seeds for one runner. Plain data, so that it can be sent to another thread. */
export interface SeedBatch {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** The disabled rules. */
  readonly rules: ReadonlySet<BreakableRule>;
}

export function runBatch({ from, seeds, scenario, rules }: SeedBatch): readonly SeedResult[] {
  return Array.from({ length: seeds }, (_, index) =>
    runSeed(drawScenario(from + index, scenario), { sabotage: rules }),
  );
}

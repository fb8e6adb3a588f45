import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/site.js';

/** Consecutive seeds for one runner. Plain data, so that it can be sent to another thread. */
export interface SeedBatch {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** The disabled rules. */
  readonly rules: ReadonlySet<BreakableRule>;
}

export function playBatch({ from, seeds, scenario, rules }: SeedBatch): readonly SeedResult[] {
  return Array.from({ length: seeds }, (_, place) =>
    runSeed(drawScenario(from + place, scenario), { sabotage: rules }),
  );
}

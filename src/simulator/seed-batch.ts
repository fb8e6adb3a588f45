import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/site.js';

/** Some seeds in a row, as one runner plays them: plain data that can go to another thread. */
export interface SeedBatch {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** Rules that are switched off. */
  readonly rules: ReadonlySet<BreakableRule>;
}

/** Plays the scenarios of a batch, one after another. */
export function playBatch({ from, seeds, scenario, rules }: SeedBatch): readonly SeedResult[] {
  return Array.from({ length: seeds }, (_, place) =>
    runSeed(drawScenario(from + place, scenario), { sabotage: rules }),
  );
}

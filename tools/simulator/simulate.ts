// Distributes a range of seeds over runners and adds up the results.

import type { Runner } from './runners.js';
import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/rules.js';
import { addExcused, type Excused } from './model/excuses.js';
import { traceMessages } from './world/trace.js';

export interface SimulateOptions {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** The disabled rules. */
  readonly rules: ReadonlySet<BreakableRule>;
  /** Whether to stop at the first violation. */
  readonly stopsAtViolation: boolean;
  readonly nowMs: () => number;
  /** At least one. */
  readonly runners: readonly Runner[];
  /** Called after every seed, in seed order. */
  readonly onSeed: (totals: Totals) => void;
}

export interface Totals {
  readonly seeds: number;
  readonly failovers: number;
  /** The first `MAX_LISTED_SEEDS` seeds with a violation. */
  readonly failedSeeds: readonly { readonly seed: number; readonly rule: string }[];
  readonly violations: number;
  readonly acknowledged: number;
  readonly lost: number;
  readonly excused: Excused;
  readonly virtualMs: number;
  /** The maximum `recoveryMs` of the seeds without a violation. */
  readonly recoveryMs: number;
  /** The maximum `outageMs` of any seed. */
  readonly outageMs: number;
  readonly tookMs: number;
  /** The first run with a violation, if any. */
  readonly first: SeedResult | null;
}

const EMPTY_TOTALS: Totals = {
  seeds: 0,
  failovers: 0,
  failedSeeds: [],
  violations: 0,
  acknowledged: 0,
  lost: 0,
  excused: {},
  virtualMs: 0,
  recoveryMs: 0,
  outageMs: 0,
  tookMs: 0,
  first: null,
};

/** The number of seeds that a runner gets at once. */
export const BATCH_SEEDS = 16;

/** The results do not depend on the number of runners. */
export async function simulate(options: SimulateOptions): Promise<Totals> {
  const { from, seeds, runners, nowMs } = options;
  const beganMs = nowMs();
  const finished = new Map<number, readonly SeedResult[]>();
  let [given, counted, totals] = [0, 0, EMPTY_TOTALS];
  const count = (): void => {
    for (let results = finished.get(counted); results !== undefined; results = finished.get(counted)) {
      finished.delete(counted);
      counted += 1;
      for (const result of results) {
        totals = { ...add(totals, result), tookMs: nowMs() - beganMs };
        options.onSeed(totals);
      }
    }
  };
  const work = async (runner: Runner): Promise<void> => {
    while (given * BATCH_SEEDS < seeds && !(options.stopsAtViolation && totals.first !== null)) {
      const index = given;
      given += 1;
      const done = index * BATCH_SEEDS;
      const batch = {
        scenario: options.scenario,
        rules: options.rules,
        from: from + done,
        seeds: Math.min(BATCH_SEEDS, seeds - done),
      };
      finished.set(index, await runner.run(batch));
      count();
    }
  };
  await Promise.all(runners.map(work));
  return totals;
}

/** Runs one seed again, with a trace. */
export function replay(seed: number, scenario: ScenarioOptions, rules: ReadonlySet<BreakableRule>): SeedResult {
  return runSeed(drawScenario(seed, scenario), { sabotage: rules, isLogged: true, watch: [traceMessages] });
}

const MAX_LISTED_SEEDS = 50;

function withFailedSeed({ failedSeeds }: Totals, seed: number, rule: string): Totals['failedSeeds'] {
  return failedSeeds.length < MAX_LISTED_SEEDS ? [...failedSeeds, { seed, rule }] : failedSeeds;
}

function add(totals: Totals, result: SeedResult): Totals {
  const hasFailed = result.violation !== null;
  return {
    ...totals,
    seeds: totals.seeds + 1,
    failovers: totals.failovers + result.failovers,
    violations: totals.violations + Number(hasFailed),
    failedSeeds:
      result.violation === null ? totals.failedSeeds : withFailedSeed(totals, result.seed, result.violation.rule),
    acknowledged: totals.acknowledged + result.acknowledged,
    lost: totals.lost + result.lost,
    excused: addExcused(totals.excused, result.excused),
    virtualMs: totals.virtualMs + result.virtualMs,
    recoveryMs: Math.max(totals.recoveryMs, hasFailed ? 0 : result.recoveryMs),
    outageMs: Math.max(totals.outageMs, result.outageMs),
    first: totals.first ?? (hasFailed ? result : null),
  };
}

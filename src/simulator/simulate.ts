import type { Runner } from './workers.js';
import { runSeed, type SeedResult } from './run-seed.js';
import { drawScenario, type ScenarioOptions } from './scenario/scenario.js';
import type { BreakableRule } from './model/site.js';
import { addExcused, type Excused } from './model/excuses.js';
import { traceMessages } from './message-trace.js';

export interface SimulateOptions {
  readonly from: number;
  readonly seeds: number;
  readonly scenario: ScenarioOptions;
  /** The disabled rules. */
  readonly rules: ReadonlySet<BreakableRule>;
  /** Whether to stop at the first violation. */
  readonly isStopping: boolean;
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
  readonly broken: readonly { readonly seed: number; readonly rule: string }[];
  readonly violations: number;
  readonly acknowledged: number;
  readonly lost: number;
  readonly excused: Excused;
  readonly virtualMs: number;
  /** The maximum `recoveryMs` of the seeds without a violation. */
  readonly recoveredMs: number;
  /** The maximum `outageMs` of any seed. */
  readonly enduredMs: number;
  readonly tookMs: number;
  /** The first run with a violation, if any. */
  readonly first: SeedResult | null;
}

const NOTHING: Totals = {
  seeds: 0,
  failovers: 0,
  broken: [],
  violations: 0,
  acknowledged: 0,
  lost: 0,
  excused: {},
  virtualMs: 0,
  recoveredMs: 0,
  enduredMs: 0,
  tookMs: 0,
  first: null,
};

/** The number of seeds that a runner gets at once. */
export const BATCH_SEEDS = 16;

/** The results do not depend on the number of runners. */
export async function simulate(options: SimulateOptions): Promise<Totals> {
  const { from, seeds, runners, nowMs } = options;
  const beganMs = nowMs();
  const played = new Map<number, readonly SeedResult[]>();
  let [given, counted, totals] = [0, 0, NOTHING];
  const count = (): void => {
    for (let results = played.get(counted); results !== undefined; results = played.get(counted)) {
      played.delete(counted);
      counted += 1;
      for (const result of results) {
        totals = { ...add(totals, result), tookMs: nowMs() - beganMs };
        options.onSeed(totals);
      }
    }
  };
  const work = async (runner: Runner): Promise<void> => {
    while (given * BATCH_SEEDS < seeds && !(options.isStopping && totals.first !== null)) {
      const place = given;
      given += 1;
      const done = place * BATCH_SEEDS;
      const batch = {
        scenario: options.scenario,
        rules: options.rules,
        from: from + done,
        seeds: Math.min(BATCH_SEEDS, seeds - done),
      };
      played.set(place, await runner.play(batch));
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

const MAX_NAMED = 50;

function withBroken({ broken }: Totals, seed: number, rule: string): Totals['broken'] {
  return broken.length < MAX_NAMED ? [...broken, { seed, rule }] : broken;
}

function add(totals: Totals, result: SeedResult): Totals {
  const isBroken = result.violation !== null;
  return {
    ...totals,
    seeds: totals.seeds + 1,
    failovers: totals.failovers + result.failovers,
    violations: totals.violations + Number(isBroken),
    broken: result.violation === null ? totals.broken : withBroken(totals, result.seed, result.violation.rule),
    acknowledged: totals.acknowledged + result.acknowledged,
    lost: totals.lost + result.lost,
    excused: addExcused(totals.excused, result.excused),
    virtualMs: totals.virtualMs + result.virtualMs,
    recoveredMs: Math.max(totals.recoveredMs, isBroken ? 0 : result.settledMs),
    enduredMs: Math.max(totals.enduredMs, result.enduredMs),
    first: totals.first ?? (isBroken ? result : null),
  };
}

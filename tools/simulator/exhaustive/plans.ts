// The small worlds that `--exhaustive` explores, and how they share the budget.

import type { BreakableRule } from '../model/rules.js';
import { beginSmallWorld, type Opening } from './initial-world.js';
import { explore, type Exploration } from './explore.js';
import type { FaultBudget } from './small-world.js';

/** One small world, and the faults that are possible after its opening. */
interface Plan {
  readonly name: string;
  readonly opening: Opening;
  readonly faultBudget: Partial<FaultBudget>;
}

const CRASH_AND_CUT = { crashes: 1, cuts: 1, delays: 0 };

/** Smallest first, so that the later plans inherit the unused budget. */
const PLANS: readonly Plan[] = [
  { name: 'host cut off, one delay', opening: 'cut', faultBudget: { crashes: 0, delays: 1 } },
  { name: 'host cut off, one lost message', opening: 'cut', faultBudget: { crashes: 0, delays: 0, losses: 1 } },
  { name: 'master killed', opening: 'kill', faultBudget: { crashes: 0, delays: 0 } },
  { name: 'master killed, one lost message', opening: 'kill', faultBudget: { crashes: 0, delays: 0, losses: 1 } },
  { name: 'host cut off, one crash, one delay', opening: 'cut', faultBudget: { crashes: 1, delays: 1 } },
  { name: 'master killed, one crash', opening: 'kill', faultBudget: { crashes: 1, delays: 0 } },
  { name: 'watchdog disarmed, one crash, one cut', opening: 'disarm', faultBudget: CRASH_AND_CUT },
  { name: 'switchover of a fixed master, one crash, one cut', opening: 'fixed-switchover', faultBudget: CRASH_AND_CUT },
  { name: 'voter removed, one crash, one cut', opening: 'removal', faultBudget: CRASH_AND_CUT },
  { name: 'switchover, one crash', opening: 'switchover', faultBudget: { crashes: 1, delays: 0 } },
];

export interface PlanResult extends Exploration {
  readonly name: string;
  readonly ms: number;
}

export interface ExhaustiveOptions {
  /** The maximum number of states, for all plans together. */
  readonly budget: number;
  readonly timeoutMs: number;
  readonly rules: ReadonlySet<BreakableRule>;
  readonly nowMs: () => number;
  /** Called periodically with the number of states in the current plan. */
  readonly onProgress: (name: string, states: number) => void;
}

/** Explores the plans in order, and stops at the first violation. */
export function runExhaustively(options: ExhaustiveOptions): readonly PlanResult[] {
  const { rules, nowMs } = options;
  const beganMs = nowMs();
  const results: PlanResult[] = [];
  let left = options.budget;
  for (const [index, { name, opening, faultBudget }] of PLANS.entries()) {
    const planBeganMs = nowMs();
    const untilMs = beganMs + (options.timeoutMs * (index + 1)) / PLANS.length;
    const found = explore({
      initial: beginSmallWorld(opening, rules, faultBudget),
      budget: Math.ceil(left / Math.max(1, PLANS.length - index)),
      shouldContinue: (states) => {
        options.onProgress(name, states);
        return nowMs() < untilMs;
      },
    });
    results.push({ ...found, name, ms: nowMs() - planBeganMs });
    left = Math.max(1, left - found.states);
    if (found.violation !== null) break;
  }
  return results;
}

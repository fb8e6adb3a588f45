// A depth-first search over the states of a small world.

import { createHash } from 'node:crypto';
import { InvariantError } from '../../../sentinel/index.js';
import { Violation } from '../model/violation.js';
import type { InitialWorld } from './initial-world.js';
import { transitionsOf } from './transitions.js';
import { fingerprint, type SmallWorld } from './small-world.js';

export interface Exploration {
  /** Distinct states seen. */
  readonly states: number;
  /** How often a known state was reached again. */
  readonly repeats: number;
  readonly maxDepth: number;
  /** False if the search stopped early, because of the budget, the timeout or a violation. */
  readonly isComplete: boolean;
  readonly violation: { readonly rule: string; readonly text: string; readonly path: readonly string[] } | null;
}

export interface ExploreOptions {
  readonly initial: InitialWorld;
  /** The maximum number of states. */
  readonly budget: number;
  /** Called periodically with the number of states so far. Returning false stops the search. */
  readonly shouldContinue: (states: number) => boolean;
}

interface Step {
  readonly label: string;
  readonly before: Step | null;
  readonly depth: number;
}

/** In states. */
const PROGRESS_INTERVAL = 64;

/** Searches the states depth first, and stops at the first violation. */
export function explore({ initial, budget, shouldContinue }: ExploreOptions): Exploration {
  const seen = new Set<string>([keyOf(initial.world)]);
  const stack: { world: SmallWorld; step: Step }[] = [
    { world: initial.world, step: { label: 'the opening', before: null, depth: 0 } },
  ];
  let [repeats, maxDepth, visited, isComplete] = [0, 0, 0, true];
  for (let top = stack.pop(); top !== undefined && isComplete; top = stack.pop()) {
    for (const transition of transitionsOf(top.world, initial.configs)) {
      const step = { label: transition.label, before: top.step, depth: top.step.depth + 1 };
      const made = attempt(transition.make);
      if ('rule' in made)
        return { states: seen.size, repeats, maxDepth, isComplete: false, violation: { ...made, path: pathTo(step) } };
      const key = keyOf(made.world);
      if (seen.has(key)) {
        repeats += 1;
        continue;
      }
      seen.add(key);
      maxDepth = Math.max(maxDepth, step.depth);
      stack.push({ world: made.world, step });
    }
    visited += 1;
    isComplete = seen.size < budget && (visited % PROGRESS_INTERVAL !== 0 || shouldContinue(seen.size));
  }
  return { states: seen.size, repeats, maxDepth, isComplete, violation: null };
}

function attempt(make: () => SmallWorld): { world: SmallWorld } | { rule: string; text: string } {
  try {
    return { world: make() };
  } catch (error) {
    if (error instanceof Violation) return { rule: error.rule, text: error.message };
    if (error instanceof InvariantError) return { rule: 'invariant', text: error.message };
    throw error;
  }
}

function keyOf(world: SmallWorld): string {
  return createHash('sha1').update(fingerprint(world)).digest('base64');
}

function pathTo(last: Step): readonly string[] {
  const path: string[] = [];
  for (let step: Step | null = last; step !== null; step = step.before) path.unshift(step.label);
  return path;
}

// Runs suites one after the other, and decides which of them are left out.

import type { Tally, WorkResult } from './mocha.js';
import { chooseSuites, type CommandLine, type Suite } from './suites.js';

export type Outcome = { readonly name: string } & (
  | { readonly kind: 'passed'; readonly ms: number; readonly tally?: Tally }
  | { readonly kind: 'failed' | 'interrupted'; readonly ms: number; readonly tally?: Tally; readonly reason: string }
  | { readonly kind: 'passed before' }
  | { readonly kind: 'not run'; readonly reason: string }
);

export interface Machine {
  /** @returns null on success, and otherwise the reason with its remedy */
  readonly setUp: (command: CommandLine) => Promise<string | null>;
  readonly run: (suite: Suite) => Promise<WorkResult>;
  /** Called as soon as a suite has passed or failed. */
  readonly record: (outcome: Outcome) => void;
  readonly say: (line: string) => void;
  readonly nowMs: () => number;
  readonly stop: AbortSignal;
}

const INTERRUPTED = 'the run was interrupted';

/**
 * Prepares the machine for all suites before the first one starts, so that nobody waits an hour to learn of a missing
 * right. A suite in `passedBefore` runs again only if one that does run comes `after` it.
 *
 * @returns an outcome for each suite, in the same order
 */
export async function runSuites(
  suites: readonly Suite[],
  passedBefore: ReadonlySet<string>,
  machine: Machine,
): Promise<readonly Outcome[]> {
  const open = suites.map(({ name }) => name).filter((name) => !passedBefore.has(name));
  const due = chooseSuites(suites, open);
  const obstacles = await prepare(due, machine);
  const outcomes: Outcome[] = [];
  for (const suite of suites) {
    const { name } = suite;
    const reason = obstacles.get(name) ?? (machine.stop.aborted ? INTERRUPTED : unmetOrder(suite, outcomes));
    if (!due.includes(suite)) outcomes.push({ name, kind: 'passed before' });
    else if (reason !== null) outcomes.push({ name, kind: 'not run', reason });
    else outcomes.push(await runSuite(suite, machine));
  }
  return outcomes;
}

/** 130 after an interruption, 1 after a failure, and otherwise 0. If `isStrict`, a suite that was not run fails. */
export function exitStatus(outcomes: readonly Outcome[], run: { isStrict: boolean; isInterrupted: boolean }): number {
  if (run.isInterrupted) return 130;
  return outcomes.some(({ kind }) => kind === 'failed' || (run.isStrict && kind === 'not run')) ? 1 : 0;
}

/** @returns by the name of a suite, why this machine cannot run it */
async function prepare(suites: readonly Suite[], machine: Machine): Promise<ReadonlyMap<string, string>> {
  const obstacles = new Map<string, string>();
  const setups = new Map<string, Promise<string | null>>();
  const setUpOnce = (command: CommandLine): Promise<string | null> => {
    const setup = setups.get(command.join(' ')) ?? machine.setUp(command);
    setups.set(command.join(' '), setup);
    return setup;
  };
  for (const { name, needs = [], setup = [] } of suites) {
    let obstacle: string | null = null;
    for (const need of needs) obstacle ??= need();
    for (const command of setup) obstacle ??= await setUpOnce(command);
    if (machine.stop.aborted) break;
    if (obstacle !== null) obstacles.set(name, obstacle);
  }
  for (const [name, obstacle] of obstacles) machine.say(`The suite ${name} will not run: ${obstacle}`);
  return obstacles;
}

function unmetOrder({ after }: Suite, outcomes: readonly Outcome[]): string | null {
  const isMet = after === undefined || outcomes.some(({ name, kind }) => name === after && kind === 'passed');
  return isMet ? null : `the suite ${after} did not pass`;
}

async function runSuite(suite: Suite, machine: Machine): Promise<Outcome> {
  const startMs = machine.nowMs();
  const { failure, ...counted } = await machine.run(suite);
  const measured = { name: suite.name, ms: machine.nowMs() - startMs, ...counted };
  if (machine.stop.aborted) return { ...measured, kind: 'interrupted', reason: INTERRUPTED };
  const outcome: Outcome =
    failure === null ? { ...measured, kind: 'passed' } : { ...measured, kind: 'failed', reason: failure };
  machine.record(outcome);
  return outcome;
}

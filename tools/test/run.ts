// Starts suites in their order, and decides which of them are left out.

import type { Tally, WorkResult } from './mocha.js';
import type { Started } from './side-by-side.js';
import { chooseSuites, mayOverlap, type CommandLine, type Suite } from './suites.js';

export type Outcome = { readonly name: string } & (
  | { readonly kind: 'passed'; readonly ms: number; readonly tally?: Tally }
  | { readonly kind: 'failed' | 'interrupted'; readonly ms: number; readonly tally?: Tally; readonly reason: string }
  | { readonly kind: 'passed before' }
  | { readonly kind: 'not run'; readonly reason: string }
);

export interface Machine {
  /** @returns null on success, and otherwise the reason with its remedy */
  readonly setUp: (command: CommandLine) => Promise<string | null>;
  /** Resolves when the suite has started its last process. */
  readonly start: (suite: Suite) => Promise<Started<WorkResult>>;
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
  const outcomes = new Map<string, Promise<Outcome>>();
  const begin = async (suite: Suite): Promise<Started<Outcome>> => {
    const { name } = suite;
    if (!due.includes(suite)) return { ended: Promise.resolve({ name, kind: 'passed before' }) };
    for (const earlier of due.slice(0, due.indexOf(suite)))
      if (!mayOverlap(suite, earlier)) await outcomes.get(earlier.name);
    const reason = obstacles.get(name) ?? (machine.stop.aborted ? INTERRUPTED : await unmetOrder(suite, outcomes));
    return reason === null ? startSuite(suite, machine) : { ended: Promise.resolve({ name, kind: 'not run', reason }) };
  };
  for (const suite of suites) outcomes.set(suite.name, (await begin(suite)).ended);
  return await Promise.all(outcomes.values());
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

async function unmetOrder({ after }: Suite, outcomes: ReadonlyMap<string, Promise<Outcome>>): Promise<string | null> {
  const isMet = after === undefined || (await outcomes.get(after))?.kind === 'passed';
  return isMet ? null : `the suite ${after} did not pass`;
}

async function startSuite(suite: Suite, machine: Machine): Promise<Started<Outcome>> {
  const startMs = machine.nowMs();
  const conclude = ({ failure, ...counted }: WorkResult): Outcome => {
    const measured = { name: suite.name, ms: machine.nowMs() - startMs, ...counted };
    if (machine.stop.aborted) return { ...measured, kind: 'interrupted', reason: INTERRUPTED };
    const outcome: Outcome =
      failure === null ? { ...measured, kind: 'passed' } : { ...measured, kind: 'failed', reason: failure };
    machine.record(outcome);
    return outcome;
  };
  const { ended } = await machine.start(suite);
  return { ended: ended.then(conclude) };
}

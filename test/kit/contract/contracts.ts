import type { Suite } from 'mocha';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import { describeEngine, type EngineFixture } from './engine-contract.js';
import { describeFence } from './fence-contract.js';

/** The titles of the clauses that cannot apply to an engine, each with the reason. */
export type Exceptions = Readonly<Record<string, string>>;

/**
 * Both contracts, without the exceptions. Those are left out and not skipped, because a skipped test fails the CI: there it
 * means that a component is missing. Throws if an exception names no clause.
 */
export function describeContracts(kind: LedKind, fixture: EngineFixture, exceptions: Exceptions): void {
  const suite = describe('the contracts', () => {
    describeEngine(kind, fixture);
    describeFence(kind, fixture);
  });
  const removed = removeClauses(suite, exceptions);
  const unknown = Object.keys(exceptions).filter((title) => !removed.includes(title));
  if (unknown.length > 0) throw new Error(`engine ${kind.name} has no such clauses: ${unknown.join('; ')}`);
}

function removeClauses(suite: Suite, exceptions: Exceptions): string[] {
  const removed = suite.tests.map(({ title }) => title).filter((title) => title in exceptions);
  suite.tests = suite.tests.filter(({ title }) => !removed.includes(title));
  return [...removed, ...suite.suites.flatMap((inner) => removeClauses(inner, exceptions))];
}

// Runs the contracts of the engine, the fence and the release for one engine.

import type { Suite } from 'mocha';
import type { LedKind } from '../../../src/engines/contract/engine-kind.js';
import { describeEngine, type EngineFixture } from './engine-contract.js';
import { describeFence } from './fence-contract.js';
import { describeRelease } from './release-contract.js';

/** The titles of the clauses that cannot apply to an engine, each with the reason. */
export type Exceptions = Readonly<Record<string, string>>;

/**
 * The exceptions are removed rather than skipped, because in CI a skipped test means a missing component and fails the
 * run. Throws if an exception matches no clause.
 */
export function describeContracts(kind: LedKind, fixture: EngineFixture, exceptions: Exceptions): void {
  const suite = describe('the contracts', () => {
    describeEngine(kind, fixture);
    describeFence(kind, fixture);
    if (kind.hasData) describeRelease(kind, fixture);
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

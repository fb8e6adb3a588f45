// Mocha hooks and assertions for suites that use the PostgreSQL lab.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { reportText, violationsOf, type SetReport } from '../writes/set-report.js';
import {
  openPostgresLab,
  type Files,
  type PostgresLab,
  type PostgresLabHost,
  type PostgresLabOptions,
} from './postgres-lab.js';

const TIMEOUT_MS = 180_000;

/** Shares one lab across a suite. The group is healthy before each test, and faults are cleared after it. */
export function usePostgresLab(
  options: PostgresLabOptions,
  take: (lab: PostgresLab, master: PostgresLabHost) => void,
): void {
  let lab: PostgresLab | null = null;
  before(async () => {
    lab = await openPostgresLab(options);
  });
  beforeEach(async function () {
    this.timeout(TIMEOUT_MS);
    this.currentTest?.timeout(Math.max(TIMEOUT_MS, this.currentTest.timeout()));
    if (lab !== null) take(lab, await lab.settle());
  });
  afterEach(async function () {
    if (this.currentTest?.state === 'failed') process.stderr.write(`${lab?.logTail()}\n`);
    await lab?.writers.stop();
    lab?.writers.forget();
    await lab?.repair();
  });
  after(() => lab?.close());
}

/** Waits until the following writer has found a new master. Returns that host and the elapsed time. */
export async function replaced(
  lab: PostgresLab,
  old: Files,
  sinceMs: number,
): Promise<{ next: PostgresLabHost; afterMs: number }> {
  const { server, endedMs } = await lab.writers.acknowledged(
    'following',
    (write) => write.server !== old.name && write.endedMs > sinceMs,
    40_000,
  );
  return { next: lab.hosts.find(({ name }) => name === server) as PostgresLabHost, afterMs: endedMs - sinceMs };
}

/** Clears the faults. Fails if two servers accepted writes, a lost row was not saved, or the servers differ. */
export async function expectSound(lab: PostgresLab): Promise<SetReport> {
  await lab.repair();
  await lab.settle();
  const report = await lab.report();
  expect(violationsOf(report), reportText(report)).to.deep.equal([]);
  expect(report.phantoms).to.equal(0);
  expect(report.acknowledged).to.be.above(0);
  return report;
}

/** Runs a function, and returns what the agent of a host has logged meanwhile. */
export async function agentLogDuring({ dir }: Files, run: () => Promise<unknown>): Promise<string> {
  const read = (): string => readFileSync(join(dir, 'agent.log'), 'utf8');
  const before = read().length;
  await run();
  return read().slice(before);
}

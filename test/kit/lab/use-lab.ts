// Mocha hooks and assertions for suites that use the Redis lab.

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { startBothClients, type Lab } from './lab.js';
import { openLab } from './open-lab.js';
import type { LabHost } from './hosts/lab-host.js';
import { reportText, violationsOf, type SetReport } from './writes/set-report.js';

/** Shares one lab across a suite. The group is healthy before each test, and faults are repaired after it. */
export function useLab(options: Parameters<typeof openLab>[0], take: (lab: Lab) => void): void {
  let lab: Lab | null = null;

  before(async () => {
    lab = await openLab(options);
    take(lab);
  });

  beforeEach(() => lab?.settle());

  afterEach(async function () {
    for (const { dir } of this.currentTest?.state === 'failed' ? (lab?.hosts ?? []) : []) {
      const file = join(dir, 'quorated.log');
      if (existsSync(file)) process.stderr.write(`--- ${file}\n${readFileSync(file, 'utf8').slice(-12_000)}\n`);
    }
    await lab?.restore();
  });

  after(() => lab?.close());
}

/** Like `useLab`, with two clients already writing when each test begins. */
export function useLabWithClients(
  options: Parameters<typeof openLab>[0],
  take: (lab: Lab, master: LabHost) => void,
): void {
  let lab: Lab | null = null;

  useLab(options, (opened) => (lab = opened));

  beforeEach(async () => {
    if (lab === null) return;
    const master = await lab.master();
    await startBothClients(lab, master.number);
    take(lab, master);
  });
}

/**
 * Stops the clients. Fails with the full report if two masters accepted writes at the same time, or if writes were lost
 * that a master with a majority had acknowledged.
 */
export async function expectSound(lab: Lab): Promise<SetReport> {
  const report = await lab.report();
  expect(violationsOf(report), reportText(report)).to.deep.equal([]);
  expect(report.acknowledged, reportText(report)).to.be.above(0);
  return report;
}

/** Repairs all faults, and waits for a healthy group before `expectSound`. */
export async function expectRecovery(lab: Lab): Promise<void> {
  await lab.repair();
  await lab.settle();
  await expectSound(lab);
}

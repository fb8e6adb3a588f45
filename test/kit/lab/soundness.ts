import { expect } from 'chai';
import type { Lab } from './lab.js';
import { reportText, violationsOf, type SetReport } from './writes/set-report.js';

/**
 * Ends the clients. Fails with the whole report if two masters took writes at the same time, or if writes are lost that
 * a master with a majority had acknowledged.
 */
export async function expectSound(lab: Lab): Promise<SetReport> {
  const report = await lab.report();
  expect(violationsOf(report), reportText(report)).to.deep.equal([]);
  expect(report.acknowledged, reportText(report)).to.be.above(0);
  return report;
}

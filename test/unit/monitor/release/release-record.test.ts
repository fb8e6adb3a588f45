import { expect } from 'chai';
import { monitorId, serverId } from '../../../../sentinel/index.js';
import { finalStateOf, type ReleaseReport } from '../../../../src/monitor/release/release-record.js';

const VOTERS = ['a:1', 'b:1', 'c:1'].map(monitorId);
const REMOVAL = { key: 'cache@2', revision: 5 };

/** A host that has stopped the group at this version of its state. */
function stopped(version: number, master: string | null, voters = VOTERS): ReleaseReport {
  const last = { epoch: 1, version, master: master === null ? null : serverId(master), voters };
  return { revision: 5, records: [{ ...REMOVAL, untilUnixMs: 0, servers: [], last, results: [] }] };
}

describe('the final state of a removed group', () => {
  const others = ['c:1', 'd:1', 'e:1'].map(monitorId);
  /** Host a has stopped it too, at version 1 and as its master. */
  const cases: readonly [string, Readonly<Record<string, ReleaseReport>>, { master: string | null } | null][] = [
    ['is open while a majority runs it', { 'b:1': { revision: 4, records: [] } }, null],
    ['is open if only hosts without a vote have stopped', { 'd:1': stopped(1, 'a:9') }, null],
    ['is open if the voters have changed', { 'b:1': stopped(2, 'a:9', others) }, null],
    ['has the master of a majority', { 'b:1': stopped(1, 'a:9') }, { master: 'a:9' }],
    ['has the master that a host has missed', { 'b:1': stopped(3, 'b:9') }, { master: 'b:9' }],
    ['has no master during a failover', { 'b:1': stopped(2, null) }, { master: null }],
    ['has no master if the others have forgotten it', { 'b:1': { revision: 7, records: [] } }, { master: null }],
  ];
  for (const [title, reports, expected] of cases)
    it(title, () => {
      const all = new Map(Object.entries({ 'a:1': stopped(1, 'a:9'), ...reports }));
      expect(finalStateOf(REMOVAL, all, VOTERS)).to.deep.equal(expected);
    });
});

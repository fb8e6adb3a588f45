import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../../sentinel/index.js';
import { groupDocument } from '../../../../../src/api/group.js';
import { summaryOf, summaryOfAll, masterText } from '../../../../../src/ports/page/browser/summary.js';
import { NOW_UNIX_MS, sampleSnapshot, sampleServer } from '../../../../kit/monitor/sample-snapshot.js';

const groupOf = (changes: Partial<GroupSnapshot> = {}) =>
  groupDocument({ snapshot: sampleSnapshot(changes), engine: 'redis', nowUnixMs: NOW_UNIX_MS });

describe('the summary of all groups', () => {
  const healthy = groupOf();
  const changing = groupOf({ group: 'billing', phase: 'switchover' });
  const lost = groupOf({ group: 'cache', master: null });

  it('says that all are healthy', () => {
    expect(summaryOfAll([healthy, healthy])).to.deep.equal({ severity: 'ok', text: 'All groups are healthy' });
  });

  it('names the only group with a problem', () => {
    expect(summaryOfAll([healthy, lost])).to.deep.equal({ severity: 'critical', text: 'cache: No master' });
  });

  it('counts several unhealthy groups, and has the severity of the worst', () => {
    expect(summaryOfAll([changing, healthy, lost])).to.deep.equal({
      severity: 'critical',
      text: '2 of 3 groups need attention',
    });
  });
});

describe('the summary of a group without a quorum', () => {
  const textOf = (changes: Partial<GroupSnapshot>) => summaryOf(groupOf({ hasQuorum: false, ...changes })).text;

  it('says whether clients can still write', () => {
    const refusing = sampleServer({ status: { kind: 'writesRefused', stop: { cause: 'no-lease' } } });
    expect(textOf({})).to.equal('No quorum: failover is not possible');
    expect(textOf({ servers: [refusing] })).to.equal('No quorum: clients cannot write');
  });
});

describe('the sentence about the master', () => {
  const healthy = { state: 'ok', master: '10.0.0.5', target: null } as const;
  const at = (seconds: number): string => new Date(seconds * 1000).toISOString();
  const changed = { event: 'master-changed', at: at(0) };

  it('counts from the last master change, not from a later pause', () => {
    const history = [changed, { event: 'request', at: at(7000) }];
    expect(masterText(healthy, history, 7_200_000)).to.equal('10.0.0.5 has been master for 2 hours.');
  });

  it('has no age if no change is known', () => {
    expect(masterText(healthy, [], 7_200_000)).to.equal('10.0.0.5 is the master.');
  });

  it('names the next, the former, or no master', () => {
    expect(masterText({ ...healthy, target: '10.0.0.6' }, [changed], 1)).to.equal('10.0.0.6 is replacing 10.0.0.5.');
    expect(masterText({ ...healthy, state: 'no-master' }, [changed], 1)).to.equal('10.0.0.5 was the last master.');
    expect(masterText({ ...healthy, master: null }, [], 1)).to.equal('There is no master yet.');
  });
});

import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../../sentinel/index.js';
import { groupOverview } from '../../../../../src/api/overview.js';
import { summaryOf, masterText } from '../../../../../src/ports/page/browser/summary.js';
import { sampleServer } from '../../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../../kit/monitor/sample-group.js';

const groupOf = (changes: Partial<GroupSnapshot> = {}) => groupOverview(sampleGroup(changes), []);

describe('the summary of a group without a quorum', () => {
  const textOf = (changes: Partial<GroupSnapshot>) => summaryOf(groupOf({ hasQuorum: false, ...changes })).text;

  it('says whether clients can still write', () => {
    const refusing = sampleServer({ status: { kind: 'writesRefused', stop: { cause: 'no-lease' } } });
    expect(textOf({})).to.equal('No quorum: failover is not possible');
    expect(textOf({ servers: [refusing] })).to.equal('No quorum: clients cannot write');
  });
});

describe('the sentence about the master', () => {
  const healthy = { state: 'ok', master: '10.0.0.5', target: null, summary: null } as const;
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

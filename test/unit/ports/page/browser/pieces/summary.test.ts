import { expect } from 'chai';
import type { GroupSnapshot } from '../../../../../../sentinel/index.js';
import { groupDocument } from '../../../../../../src/api/group.js';
import { summaryOf, summaryOfAll } from '../../../../../../src/ports/page/browser/pieces/summary.js';
import { NOW_UNIX_MS, sampleSnapshot, sampleServer } from '../../../../../kit/monitor/sample-snapshot.js';

const groupOf = (changes: Partial<GroupSnapshot> = {}) =>
  groupDocument({ snapshot: sampleSnapshot(changes), engine: 'redis', nowUnixMs: NOW_UNIX_MS });

describe('the summary of all groups', () => {
  const well = groupOf();
  const changing = groupOf({ group: 'billing', phase: 'switchover' });
  const lost = groupOf({ group: 'cache', master: null });

  it('says that all is well', () => {
    expect(summaryOfAll([well, well])).to.deep.equal({ tone: 'good', text: 'All is well' });
  });

  it('names the only group with a problem', () => {
    expect(summaryOfAll([well, lost])).to.deep.equal({ tone: 'bad', text: 'cache: No server is master' });
  });

  it('counts several, and is as bad as the worst', () => {
    expect(summaryOfAll([changing, well, lost])).to.deep.equal({ tone: 'bad', text: '2 of 3 groups need attention' });
  });
});

describe('the summary of a group without a quorum', () => {
  const textOf = (changes: Partial<GroupSnapshot>) => summaryOf(groupOf({ hasQuorum: false, ...changes })).text;

  it('says whether clients can still write', () => {
    const refusing = sampleServer({ status: { kind: 'writesRefused', stop: { cause: 'no-lease' } } });
    expect(textOf({})).to.equal('Too few monitors answer: no failover is possible');
    expect(textOf({ servers: [refusing] })).to.equal('Clients cannot write: too few monitors answer');
  });
});

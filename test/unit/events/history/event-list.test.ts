import { expect } from 'chai';
import { createEventList } from '../../../../src/events/history/event-list.js';
import { entry } from './entries.js';

describe('the events of a group', () => {
  it('are sorted by number, regardless of arrival order', () => {
    const list = createEventList();
    for (const each of [entry(5, 100), entry(5, 300), entry(6, 200)]) list.add(each);
    expect(list.entries().map(({ number }) => number)).to.deep.equal([100, 200, 300]);
  });

  it('contain no duplicates', () => {
    const list = createEventList();
    expect([100, 100, 99].map((number) => list.add(entry(5, number)))).to.deep.equal([true, false, false]);
    expect(list.events()).to.have.length(1);
  });

  it('show a change of the group state once, although every monitor reports it', () => {
    const list = createEventList();
    for (const n of [5, 6, 7]) list.add(entry(n, 100 + n, { id: 'g/3/7/master-changed/10.0.0.6:6379' }));
    expect(list.events().map((event) => event.reported_by)).to.deep.equal(['10.0.0.5:26379']);
    expect(list.entries()).to.have.length(3);
  });

  it('evict verbose events first, once half of them are verbose', () => {
    const list = createEventList(4);
    for (let number = 1; number <= 3; number += 1) list.add(entry(5, number, { event: 'vote-granted' }));
    for (let number = 4; number <= 6; number += 1) list.add(entry(5, number, { event: 'master-changed' }));
    expect(list.entries().map(({ number }) => number)).to.deep.equal([3, 4, 5, 6]);
    list.add(entry(5, 7, { event: 'master-changed' }));
    expect(list.entries().map(({ number }) => number)).to.deep.equal([4, 5, 6, 7]);
  });
});

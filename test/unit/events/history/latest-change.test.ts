import { expect } from 'chai';
import type { EventDocument } from '../../../../src/api/event.js';
import { latestChange } from '../../../../src/events/history/latest-change.js';
import { entry, twoFailovers } from './entries.js';

describe('the latest change of master', () => {
  const events = twoFailovers();
  const COMPLETE = [
    'master-down',
    'election-started',
    'leader-elected',
    'successor-selected',
    'promotion-started',
    'server-promoted',
    'server-unfenced',
    'failover-ended',
    'master-changed',
  ];
  const namesAfter = (end?: number): string[] => latestChange(events.slice(0, end)).map(({ event }) => event);

  it('lists each step once, from cause to completion', () => {
    expect(namesAfter()).to.deep.equal(COMPLETE);
  });

  it('lists only the steps so far while it is in progress', () => {
    const promotion = events.findLastIndex(({ event }) => event === 'promotion-started');
    expect(namesAfter(promotion + 1)).to.deep.equal(COMPLETE.slice(0, 5));
  });

  it('is the previous one if a master is down and no monitor campaigns', () => {
    const down = events.findLastIndex(({ event }) => event === 'election-started');
    expect(namesAfter(down)).to.deep.equal(COMPLETE);
  });

  describe('after a failover', () => {
    /** What one monitor reports a minute later, a millisecond apart. */
    const later = (...names: readonly string[]) =>
      names.map((event, place) => {
        const number = Date.parse(events.at(-1)?.at ?? '') + 60_000 + place;
        return entry(5, number, { event, id: `${event} ${number}`, master: '10.0.0.5:6379' }).event;
      });
    const namesIn = (steps: readonly EventDocument[]) => latestChange(steps).map(({ event }) => event);

    it('is a switchover, for which the leader needs no election', () => {
      const switchover = ['promotion-started', 'server-promoted', 'master-changed', 'failover-ended'];
      expect(namesIn([...events, ...later(...switchover)])).to.deep.equal(switchover);
      expect(namesIn([...events, ...later(...switchover, ...switchover)])).to.deep.equal(switchover);
    });

    it('is still the failover, if there was only an election', () => {
      expect(namesIn([...events, ...later('election-started', 'leader-elected')])).to.deep.equal(COMPLETE);
    });

    it('is an election, if the master was lost again', () => {
      const loss = ['master-down', 'election-started', 'leader-elected'];
      expect(namesIn([...events, ...later(...loss)])).to.deep.equal(loss);
    });

    it('is a failover without a successor, which is reported once', () => {
      const loss = ['master-down', 'no-successor'];
      expect(namesIn([...events, ...later(...loss, 'no-successor')])).to.deep.equal(loss);
    });
  });

  it('is empty before the first election', () => {
    expect(namesAfter(0)).to.deep.equal([]);
  });
});

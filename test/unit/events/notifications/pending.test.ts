import { expect } from 'chai';
import type { Entry } from '../../../../src/events/history/event-list.js';
import { merged, review, withDone, type Done } from '../../../../src/events/notifications/pending.js';
import { entry } from '../history/entries.js';
import { M } from '../../../kit/worlds/lab.js';

const CHANGE = { event: 'master-changed', id: 'g/3/7/master-changed/10.0.0.6:6379' };
const NO_SUCCESSOR = { event: 'no-successor', master: '10.0.0.5:6379' };
const down = (n: number, number: number) =>
  entry(n, number, { event: 'server-down', data: { server: '10.0.0.5:6379' } });
const heard = (number: number) => entry(5, number, { event: 'monitor-connected', data: { monitor: M(7) } });
const lost = (number: number) => entry(5, number, { event: 'monitor-disconnected', data: { monitor: M(7) } });
/** The events of host 5 have been delivered up to this number. */
const doneUpTo = (number: number, since = 0): Done => ({ upTo: { [M(5)]: number }, since });

describe('pending events', () => {
  const NOTHING: Done = { upTo: {}, since: 0 };
  const isWanted = ({ event }: Entry['event']): boolean => event !== 'lease-taken';
  const CASES: readonly [title: string, entries: readonly Entry[], done: Done, pending: readonly number[]][] = [
    ['include every event before the first delivery', [entry(5, 1), entry(6, 2)], NOTHING, [1, 2]],
    [
      "are those after each monitor's last delivered event",
      [entry(5, 1), entry(6, 2), entry(5, 3)],
      doneUpTo(1),
      [2, 3],
    ],
    [
      'exclude events that the channel does not subscribe to',
      [entry(5, 1, { event: 'lease-taken' }), entry(5, 2)],
      NOTHING,
      [2],
    ],
    ['include a change of the group state once', [entry(5, 1, CHANGE), entry(6, 2, CHANGE)], NOTHING, [1]],
    [
      'exclude a change that was already sent, even if its first report arrives late',
      [entry(6, 1, CHANGE), entry(5, 2, CHANGE)],
      doneUpTo(2),
      [],
    ],
    ['include an observation by several monitors once', [down(5, 1), down(6, 2), down(7, 9000)], NOTHING, [1]],
    [
      'include an event again when it recurs',
      [down(5, 1), down(6, 2), down(5, 5000), down(6, 5001), down(7, 20_000)],
      NOTHING,
      [1, 5000, 20_000],
    ],
    [
      'include every step of every monitor if the channel subscribes to steps',
      [5, 6].map((n) => entry(n, n, { event: 'vote-granted', data: { monitor: M(7) } })),
      NOTHING,
      [5, 6],
    ],
    [
      'include the lack of a successor once, even if the first report was already sent',
      [entry(5, 1, NO_SUCCESSOR), entry(6, 20_000, NO_SUCCESSOR), entry(5, 40_000, NO_SUCCESSOR)],
      doneUpTo(1),
      [],
    ],
    [
      'include the return of a monitor if its loss was notified',
      [heard(1), lost(2), heard(3), heard(20_000)],
      doneUpTo(2),
      [3],
    ],
    [
      'include only new events from a previously unknown monitor',
      [entry(5, 1), entry(5, 11)],
      { upTo: {}, since: 10 },
      [11],
    ],
    ['include new events from a monitor whose clock is slow', [entry(5, 1), entry(5, 2)], doneUpTo(1, 10), [2]],
  ];
  for (const [title, entries, done, pending] of CASES) {
    it(title, () => {
      const found = review(entries, { done, wants: isWanted, max: 10 });
      expect(found.pending.map(({ number }) => number)).to.deep.equal(pending);
    });
  }

  it('do not reappear once the delivered event has left the history', () => {
    const entries = [entry(5, 1, CHANGE), entry(6, 2, CHANGE), entry(7, 3, { event: 'lease-taken' })];
    const sent = withDone(NOTHING, entries.slice(0, 1));
    const { done } = review(entries, { done: sent, wants: isWanted, max: 10 });
    expect(done.upTo).to.deep.equal({ [M(5)]: 1, [M(6)]: 2, [M(7)]: 3 });
    expect(review(entries.slice(1), { done, wants: isWanted, max: 10 }).pending).to.deep.equal([]);
  });

  it('are those that no monitor has sent', () => {
    const a = { upTo: { [M(5)]: 1, [M(6)]: 9 }, since: 20 };
    const b = { upTo: { [M(5)]: 4, [M(7)]: 3 }, since: 10 };
    expect(merged(a, b)).to.deep.equal({ upTo: { [M(5)]: 4, [M(6)]: 9, [M(7)]: 3 }, since: 10 });
  });
});

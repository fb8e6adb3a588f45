import { expect } from 'chai';
import type { Entry } from '../../../../src/events/history/event-list.js';
import { merged, review, withDone, type Done } from '../../../../src/events/notifications/pending.js';
import { entry } from '../history/entries.js';
import { M } from '../../../kit/worlds/lab.js';

const CHANGE = { event: 'master-changed', id: 'g/3/7/master-changed/10.0.0.6:6379' };
const heard = (n: number, number: number) => entry(n, number, { event: 'monitor-connected', data: { monitor: M(7) } });
const LACK = { event: 'no-successor', master: '10.0.0.5:6379' };
const down = (n: number, number: number) =>
  entry(n, number, { event: 'server-down', data: { server: '10.0.0.5:6379' } });

describe('pending events', () => {
  const NOTHING: Done = { upTo: {}, since: 0 };
  const isWanted = ({ event }: Entry['event']): boolean => event !== 'lease-taken';
  const CASES: readonly [title: string, entries: readonly Entry[], done: Done, pending: readonly number[]][] = [
    ['are all, before the first one was sent', [entry(5, 1), entry(6, 2)], NOTHING, [1, 2]],
    [
      'are those after the last one of each monitor',
      [entry(5, 1), entry(6, 2), entry(5, 3)],
      { upTo: { [M(5)]: 1 }, since: 0 },
      [2, 3],
    ],
    ['are none that the channel does not want', [entry(5, 1, { event: 'lease-taken' }), entry(5, 2)], NOTHING, [2]],
    ['have a change of the table once', [entry(5, 1, CHANGE), entry(6, 2, CHANGE)], NOTHING, [1]],
    [
      'do not have a change that was sent, even if its first report comes late',
      [entry(6, 1, CHANGE), entry(5, 2, CHANGE)],
      { upTo: { [M(5)]: 2 }, since: 0 },
      [],
    ],
    ['have once what several monitors observe', [down(5, 1), down(6, 2), down(7, 9000)], NOTHING, [1]],
    [
      'have again what happens again',
      [down(5, 1), down(6, 2), down(5, 5000), down(6, 5001), down(7, 20_000)],
      NOTHING,
      [1, 5000, 20_000],
    ],
    [
      'have every step of every monitor, if steps are wanted',
      [5, 6].map((n) => entry(n, n, { event: 'vote-granted', data: { monitor: M(7) } })),
      NOTHING,
      [5, 6],
    ],
    [
      'have once that nobody can take the place of the master, even if the first report was sent',
      [entry(5, 1, LACK), entry(6, 20_000, LACK), entry(5, 40_000, LACK)],
      { upTo: { [M(5)]: 1 }, since: 0 },
      [],
    ],
    [
      'have the return of a monitor, if its loss was told',
      [
        heard(5, 1),
        entry(5, 2, { event: 'monitor-disconnected', data: { monitor: M(7) } }),
        heard(5, 3),
        heard(5, 20_000),
      ],
      { upTo: { [M(5)]: 2 }, since: 0 },
      [3],
    ],
    ['are only new ones of a monitor that was not known', [entry(5, 1), entry(5, 11)], { upTo: {}, since: 10 }, [11]],
    [
      'are new ones of a monitor whose clock is slow',
      [entry(5, 1), entry(5, 2)],
      { upTo: { [M(5)]: 1 }, since: 10 },
      [2],
    ],
  ];
  for (const [title, entries, done, pending] of CASES) {
    it(title, () => {
      const found = review(entries, { done, wants: isWanted, max: 10 });
      expect(found.pending.map(({ number }) => number)).to.deep.equal(pending);
    });
  }

  it('are not found again when what was sent before has left the history', () => {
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

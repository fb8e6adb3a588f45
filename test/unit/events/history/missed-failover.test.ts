import { expect } from 'chai';
import type { EventDocument } from '../../../../src/api/event.js';
import { missedFailover } from '../../../../src/events/history/missed-failover.js';
import { entry } from './entries.js';

const master = '10.0.0.5:6379';

/** An event that the monitor on host `n` reports while server 5 is the master. */
const reported = (n: number, atMs: number, event: string, text = ''): EventDocument =>
  entry(n, atMs, { event, master, text, data: { server: master } }).event;

const closed = (n: number, atMs: number): EventDocument => ({
  ...reported(n, atMs, 'server-down'),
  data: { server: master, evidence: 'fenced' },
});

/** A request that was carried out. */
const asked = (atMs: number, end: string, args: object = {}): EventDocument => ({
  ...reported(6, atMs, 'request', `somebody asked for ${end}`),
  data: { request: `POST /api/v1/groups/g/${end}`, outcome: 'done', args: JSON.stringify(args) },
});

const lost = (atMs: number) => [reported(6, atMs, 'server-down'), reported(6, atMs + 1, 'master-down')];

const ROWS: readonly (readonly [reason: string, events: readonly EventDocument[]])[] = [
  [
    'only 10.0.0.6:26379 considered it down, fewer than the quorum',
    [reported(6, 1, 'server-down'), reported(6, 900, 'server-up')],
  ],
  [
    'it recovered before a leader was elected',
    [
      reported(6, 1, 'server-down'),
      reported(7, 2, 'server-down'),
      reported(7, 3, 'master-down'),
      reported(7, 40, 'master-up'),
    ],
  ],
  ['no other server has taken over yet', lost(1)],
  [
    'no replica can be promoted',
    [...lost(1), reported(6, 3, 'no-successor', 'no replica can be promoted'), reported(6, 9, 'master-up')],
  ],
  ['A was not elected', [...lost(1), reported(6, 3, 'election-lost', 'A was not elected')]],
];

describe('a failover that did not happen', () => {
  for (const [reason, events] of ROWS) {
    it(`is explained: ${reason}`, () => {
      const found = missedFailover(events);
      expect(found?.text).to.equal('10.0.0.5:6379 was down, but remained the master');
      expect([found?.at, found?.details]).to.deep.equal([events[0]?.at, [reason]]);
    });
  }

  it('is explained by the pause in which the master was lost', () => {
    const pause = asked(1, 'pause', { for: '30m', reason: 'new disks' });
    const reasonOf = (events: readonly EventDocument[]) => missedFailover(events)?.details[0];
    expect(reasonOf([pause, ...lost(60_000)])).to.equal('somebody asked for pause');
    expect(reasonOf([pause, ...lost(60_000), reported(6, 60_500, 'master-up')])).to.equal('somebody asked for pause');
    const later = 'no other server has taken over yet';
    expect(reasonOf([pause, ...lost(31 * 60_000)])).to.equal(later);
    expect(reasonOf([pause, asked(30_000, 'resume'), ...lost(60_000)])).to.equal(later);
  });

  it('is explained by the missing lease, if the master was only fenced', () => {
    const found = missedFailover([closed(5, 1)]);
    expect([found?.text, found?.details]).to.deep.equal([
      '10.0.0.5:6379 refused writes, but remained the master',
      ['its local monitor had no lease, because too few monitors were reachable'],
    ]);
  });

  it('is the latest one, without the reasons of earlier ones', () => {
    const early = [reported(6, 1, 'server-down'), reported(6, 3, 'no-successor', 'no replica can be promoted')];
    const found = missedFailover([...early, reported(7, 60_000, 'server-down')]);
    expect(found?.details).to.deep.equal(['only 10.0.0.7:26379 considered it down, fewer than the quorum']);
  });

  it('is not reported if the master was never down, or was replaced', () => {
    expect(missedFailover([])).to.equal(null);
    expect(missedFailover([{ ...reported(6, 1, 'server-down'), data: { server: '10.0.0.7:6379' } }])).to.equal(null);
    const change = { ...reported(6, 2, 'master-changed'), version: 2, master: '10.0.0.6:6379' };
    expect(missedFailover([reported(6, 1, 'server-down'), change])).to.equal(null);
  });
});

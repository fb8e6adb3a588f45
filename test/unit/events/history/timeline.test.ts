import { expect } from 'chai';
import type { EventDocument } from '../../../../src/api/event.js';
import { timelineOf } from '../../../../src/events/history/timeline.js';
import { entry, twoFailovers } from './entries.js';

describe('the timeline', () => {
  it('shows each failover once, with its reason and its duration', () => {
    const changes = timelineOf(twoFailovers()).filter(({ event }) => event === 'master-changed');
    expect(changes.map(({ text }) => text)).to.deep.equal([
      '10.0.0.6:6379 is now the master, replacing 10.0.0.5:6379',
      '10.0.0.5:6379 is now the master, replacing 10.0.0.6:6379',
    ]);
    for (const { details } of changes) {
      expect(details[0]).to.match(/ considers .* down \(refused\)$/);
      expect(details[1]).to.match(/^the master .* is down \(quorum \d\/2\)$/);
      expect(details[2]).to.match(/^failover completed in \d+ ms \(election /);
    }
  });

  it('shows each time that a server goes down and up, once', () => {
    const names = ['server-down', 'server-up', 'server-down', 'server-up', 'server-down'];
    const events = names.flatMap((event, place) =>
      [5, 6].map((n) => entry(n, 1000 * place + n, { event, data: { server: '10.0.0.7:6379' } }).event),
    );
    expect(timelineOf(events).map(({ event }) => event)).to.deep.equal(names);
  });

  it('gives the cause of an automatic switchover', () => {
    const events = [
      entry(5, 1000, { event: 'auto-switchover-started', text: 'its memory is full' }),
      entry(5, 1100, { event: 'master-changed', version: 2 }),
      entry(5, 1100, {
        event: 'failover-ended',
        version: 2,
        text: 'done',
        data: { failover: { cause: 'auto-switchover' } },
      }),
    ].map(({ event }) => event);
    expect(timelineOf(events).map(({ details }) => details)).to.deep.equal([['its memory is full', 'done']]);
  });

  it('reports a long wait before the election', () => {
    const events = [
      entry(6, 1000, { event: 'master-down' }),
      entry(6, 2700, { event: 'master-changed', version: 2 }),
      entry(6, 2700, { event: 'failover-ended', version: 2, data: { failover: { cause: 'master-down' } } }),
    ].map(({ event }) => event);
    expect(timelineOf(events)[0]?.details).to.include('the master was declared down 1.7 s earlier');
  });

  describe('shows who requested a new master', () => {
    const master = '10.0.0.5:6379';
    const request = (number: number, path: string, outcome = 'done') => {
      const data = { request: path, outcome, duration_ms: 40 };
      return entry(6, number, { event: 'request', version: 2, text: `somebody asked for ${path}`, data }).event;
    };
    const down = entry(6, 1400, { event: 'master-down', text: 'the master is down', data: { server: master } }).event;
    const promotion = entry(6, 1500, {
      event: 'promotion-started',
      text: 'promoted; it lacks 6.1 MB of the writes',
      data: { missing_bytes: 6_100_000 },
    }).event;
    const changed = entry(6, 2000, { event: 'master-changed', version: 2, data: { former: master } }).event;
    const ended = (cause: string) =>
      entry(6, 2010, { event: 'failover-ended', version: 2, text: cause, data: { failover: { cause } } }).event;
    const ROWS: readonly (readonly [title: string, events: readonly EventDocument[], details: readonly string[]])[] = [
      [
        'a switchover',
        [ended('switchover'), request(2020, 'PUT order')],
        ['somebody asked for PUT order', 'switchover'],
      ],
      ['an unfinished switchover', [request(2020, 'PUT order')], ['somebody asked for PUT order']],
      ['a switchover that nobody requested', [ended('switchover'), request(9000, 'PUT order')], ['switchover']],
      [
        'a loss, and a later order',
        [ended('master-down'), request(9000, 'PUT order')],
        ['the master is down', 'master-down'],
      ],
      ['a loss, and a refused request', [request(2020, 'POST failover', 'E_BUSY')], ['the master is down']],
      [
        'a loss in a pause, and a request',
        [ended('master-down'), request(2020, 'POST failover')],
        ['the master is down', 'somebody asked for POST failover', 'master-down'],
      ],
    ];
    it('and what was lost', () => {
      const details = timelineOf([down, promotion, changed, ended('master-down')])[0]?.details;
      expect(details).to.deep.equal(['the master is down', 'promoted; it lacks 6.1 MB of the writes', 'master-down']);
    });
    for (const [title, later, details] of ROWS) {
      it(title, () => {
        const shown = timelineOf([down, changed, ...later]);
        expect(shown.find(({ event }) => event === 'master-changed')?.details).to.deep.equal(details);
      });
    }
  });

  describe('of a watched group', () => {
    const server = '10.0.0.5:27017';
    const reported = (n: number, atMs: number, event: string, data: EventDocument['data'] = { server }) =>
      entry(n, atMs, { event, epoch: 0, text: event, data }).event;
    const drain = (n: number) =>
      reported(n, 149_900, 'request', { request: 'a drain', outcome: 'done', duration_ms: 9 });
    const changed = { ...reported(6, 150_000, 'master-changed', { former: server }), version: 2 };
    const down = reported(6, 1000, 'server-down');
    for (const [title, events, details] of [
      ['gives an ongoing failure as the reason', [down], ['server-down']],
      ['gives a failure that has just ended as the reason', [down, reported(6, 148_000, 'server-up')], ['server-down']],
      ['does not give an old failure as the reason', [down, reported(6, 3000, 'server-up')], []],
      ['gives the drain of the former master as the reason', [drain(5)], ['request']],
      ['does not give the drain of another host as the reason', [drain(7)], []],
    ] as const) {
      it(title, () => expect(timelineOf([...events, changed]).at(-1)?.details).to.deep.equal(details));
    }
  });

  it('deduplicates what several monitors report at the same time', () => {
    const down = (n: number, number: number) =>
      entry(n, number, { event: 'server-down', data: { server: '10.0.0.7:6379' } }).event;
    const shown = timelineOf([down(5, 1), down(6, 2), down(5, 20_000)]);
    expect(shown.map(({ id }) => id)).to.deep.equal([down(5, 1).id, down(5, 20_000).id]);
  });

  it('omits mistyped requests', () => {
    const request = (number: number, outcome: string) =>
      entry(5, number, { event: 'request', id: outcome, data: { outcome } });
    const outcomes = ['E_USAGE', 'E_UNKNOWN_SERVER', 'E_NO_QUORUM', 'done'];
    const shown = timelineOf(outcomes.map((outcome, place) => request(place + 1, outcome).event));
    expect(shown.map(({ id }) => id)).to.deep.equal(['E_NO_QUORUM', 'done']);
  });

  it('shows reconnections, but not first connections', () => {
    const reported = (n: number, number: number, event: string) =>
      entry(n, number, { event, id: `${number}`, data: { monitor: '10.0.0.7:26379' } }).event;
    const shown = timelineOf([
      reported(5, 1, 'monitor-connected'),
      reported(6, 2, 'monitor-connected'),
      reported(5, 20_000, 'monitor-disconnected'),
      reported(6, 20_001, 'monitor-disconnected'),
      reported(5, 60_000, 'monitor-connected'),
      reported(6, 60_001, 'monitor-connected'),
    ]);
    expect(shown.map(({ id }) => id)).to.deep.equal(['20000', '60000']);
  });

  it('shows a missing successor once per outage', () => {
    const reported = (n: number, number: number, event: string) => entry(n, number, { event, id: `${number}` }).event;
    const shown = timelineOf([
      reported(5, 1, 'no-successor'),
      reported(6, 20_000, 'no-successor'),
      reported(5, 40_000, 'no-successor'),
      reported(5, 50_000, 'master-up'),
      reported(5, 60_000, 'no-successor'),
    ]);
    expect(shown.map(({ id }) => id)).to.deep.equal(['1', '60000']);
  });
});

import { expect } from 'chai';
import type { MonitorId } from '../../../../sentinel/index.js';
import { EventHistory } from '../../../../src/events/history/event-history.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { M } from '../../../kit/worlds/lab.js';
import { entry } from './entries.js';

/** The histories of connected monitors; those in `cut` are partitioned. */
function createCluster(hosts: readonly number[], groups = ['g']) {
  const timers = createManualTimers();
  const histories = new Map<MonitorId, EventHistory>();
  const cut = new Set<number>();
  const sent: object[] = [];
  const logged: string[] = [];
  const load = { isBusy: false };
  for (const n of hosts) {
    const send = (to: MonitorId | 'all', group: string, body: object): void => {
      const others = hosts.filter((other) => other !== n && (to === 'all' || M(other) === to));
      for (const other of others) {
        if (cut.has(n) || cut.has(other)) continue;
        sent.push(body);
        const received: unknown = JSON.parse(JSON.stringify(body));
        timers.after(1, () => histories.get(M(other))?.receive(M(n), group, received));
      }
    };
    const file = { entries: [], append: () => undefined, close: async () => undefined };
    const surroundings = { timers, nowUnixMs: () => timers.nowMs(), log: listLog(logged), isBusy: () => load.isBusy };
    histories.set(M(n), new EventHistory({ ...surroundings, file, monitor: M(n), groups, send }));
  }
  const of = (n: number): EventHistory => histories.get(M(n)) ?? expect.fail(`there is no host ${n}`);
  const idsOn = (n: number) =>
    of(n)
      .events('g')
      .map(({ id }) => id);
  return { timers, cut, sent, logged, load, of, idsOn };
}

describe('the event history', () => {
  it('exchanges the events of a thousand groups in small portions, and keeps a share of each', () => {
    const groups = Array.from({ length: 1000 }, (_, n) => `g${n}`);
    const { timers, sent, of } = createCluster([5, 6], groups);
    for (const group of groups) of(5).add({ ...entry(5, 1).event, group });
    for (let n = 2; n < 100; n++) of(5).add({ ...entry(5, n).event, group: 'g999' });
    const portions = Array.from({ length: 100 }, () => {
      timers.advance(50);
      return sent.splice(0).filter((body) => 'entries' in body).length;
    });
    expect(Math.max(...portions)).to.be.at.most(32);
    expect(groups.filter((group) => of(6).entries(group).length === 0)).to.deep.equal([]);
    expect(of(6).entries('g999')).to.have.length(48);
  });

  it('tells the peers of new events once the monitors are no longer busy, or after half a minute', () => {
    for (const busyMs of [3000, 30_000]) {
      const { timers, of, idsOn, load } = createCluster([5, 6]);
      load.isBusy = true;
      of(5).add(entry(5, 1).event);
      timers.advance(busyMs);
      expect(idsOn(6)).to.have.length(0);
      load.isBusy = busyMs === 30_000;
      timers.advance(300);
      expect(idsOn(6)).to.have.length(1);
    }
  });

  it('converges on all monitors', () => {
    const { timers, of, idsOn, sent } = createCluster([5, 6, 7]);
    for (const n of [5, 6, 7]) of(n).add(entry(n, n).event);
    timers.advance(1000);
    expect(idsOn(5)).to.have.length(3);
    expect([idsOn(6), idsOn(7)]).to.deep.equal([idsOn(5), idsOn(5)]);
    const count = sent.length;
    timers.advance(60_000);
    expect(sent).to.have.length(count);
  });

  it('catches up after a partition, including the events of a monitor that is gone', () => {
    const { timers, cut, of, idsOn } = createCluster([5, 6, 7]);
    cut.add(7);
    for (let number = 1; number <= 300; number += 1) of(5).add(entry(5, number).event);
    timers.advance(1000);
    cut.delete(7);
    cut.add(5);
    of(7).greet(M(6));
    timers.advance(1000);
    expect(idsOn(7)).to.have.length(300);
    expect(idsOn(7)).to.deep.equal(idsOn(6));
  });

  it('continues after a monitor has lost its disk and its clock was set back', () => {
    const { timers, of, idsOn } = createCluster([5, 6]);
    of(6).receive(M(5), 'g', { kind: 'entries', entries: [entry(5, 1_000_000)] });
    of(5).greet(M(6));
    timers.advance(1000);
    of(5).add(entry(5, 2).event);
    timers.advance(1000);
    expect(idsOn(6)).to.have.length(2);
  });

  it('skips invalid entries without requesting them repeatedly', () => {
    const { timers, of, idsOn, sent, logged } = createCluster([5, 6]);
    of(5).receive(M(6), 'g', { kind: 'entries', entries: [{ number: 1, event: {} }, entry(6, 2)] });
    for (const body of [null, [], 'x', { kind: 'other' }, { kind: 'known', known: { a: 'b' } }]) {
      of(5).receive(M(6), 'g', body);
    }
    of(5).receive(M(6), 'another group', { kind: 'entries', entries: [entry(6, 3)] });
    timers.advance(10_000);
    expect(idsOn(5)).to.deep.equal([entry(6, 2).event.id]);
    expect(logged).to.deep.equal(['warn: invalid events from a peer']);
    expect(sent.length).to.be.below(20);
  });
});

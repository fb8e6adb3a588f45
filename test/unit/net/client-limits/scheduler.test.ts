import { expect } from 'chai';
import { FairScheduler, type Scheduler } from '../../../../src/net/client-limits/scheduler.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('FairScheduler', () => {
  let timers: ReturnType<typeof createManualTimers>;
  let throttled: string[];
  let scheduler: Scheduler;
  /** CPU time consumed so far. Work does not advance the manual clock. */
  let usedMs: number;

  beforeEach(() => {
    timers = createManualTimers();
    throttled = [];
    usedMs = 0;
    scheduler = new FairScheduler({
      timers,
      processorMs: () => usedMs,
      onThrottled: (sender) => throttled.push(sender),
    });
  });

  /** Schedules jobs of a given cost and counts completions. */
  const ask = (sender: string, pieces: number, costMs: number) => {
    const asked = { done: 0 };
    scheduler.schedule(sender, () => {
      asked.done += 1;
      usedMs += costMs;
      return asked.done < pieces;
    });
    return asked;
  };

  it('serves a light sender immediately', () => {
    for (let n = 0; n < 100; n += 1) {
      expect(ask('a', 1, 0.1).done).to.equal(1);
      timers.advance(10);
    }
  });

  it('limits a sustained flood to 10% of CPU time', () => {
    ask('flood', 1_000_000, 0.2);
    timers.advance(1000);
    expect(usedMs).to.be.within(80, 120);
    timers.advance(9000);
    expect(usedMs).to.be.within(900, 1100);
  });

  it('limits concurrent floods to 10% in total', () => {
    for (let n = 0; n < 50; n += 1) ask(`flood ${n}`, 1_000_000, 0.2);
    const startMs = usedMs;
    timers.advance(10_000);
    expect(usedMs - startMs).to.be.within(800, 1200);
  });

  it('serves other senders immediately during a flood', () => {
    for (let n = 0; n < 50; n += 1) ask(`flood ${n}`, 1_000_000, 0.2);
    timers.advance(100);
    for (let n = 0; n < 100; n += 1) {
      timers.advance(7);
      expect(ask('modest', 1, 0.05).done).to.equal(1);
    }
  });

  it('does not let a new sender overtake queued ones', () => {
    const first = ask('first', 1, 10);
    const waiting = Array.from({ length: 20 }, (_, n) => ask(`early ${n}`, 1, 0.2));
    for (let n = 0; n < 1000 && waiting.some(({ done }) => done === 0); n += 1) {
      timers.advance(1);
      ask(`late ${n}`, 1, 1);
    }
    expect([first, ...waiting].map(({ done }) => done)).to.deep.equal(Array.from({ length: 21 }, () => 1));
    expect(timers.nowMs()).to.be.below(50);
  });

  it('starves no sender during concurrent floods', () => {
    const floods = Array.from({ length: 50 }, (_, n) => ask(`flood ${n}`, 1_000_000, 0.2));
    timers.advance(1000);
    const done = floods.map((flood) => flood.done);
    expect(Math.min(...done)).to.be.at.least(Math.max(...done) - 5);
  });

  it('temporarily demotes a sender after an expensive request', () => {
    ask('flood', 1_000_000, 0.2);
    ask('costly', 1, 30);
    timers.advance(110);
    expect(ask('costly', 1, 0.2).done).to.equal(0);
    expect(ask('another', 1, 0.2).done).to.equal(1);
    timers.advance(400);
    expect(ask('costly', 1, 0.2).done).to.equal(1);
  });

  it('reports a throttled sender about once a second', () => {
    ask('flood', 1_000_000, 0.2);
    ask('modest', 1, 0.1);
    timers.advance(900);
    expect(throttled).to.deep.equal([]);
    timers.advance(4000);
    expect(throttled).to.deep.equal(['flood', 'flood', 'flood', 'flood']);
  });

  it('runs work that is scheduled from within a job of the same sender', () => {
    let left = 3;
    let later = { done: 0 };
    scheduler.schedule('a', () => {
      if (left === 3) later = ask('a', 2, 5);
      usedMs += 5;
      left -= 1;
      return left > 0;
    });
    timers.advance(1000);
    expect([left, later.done, timers.waiting()]).to.deep.equal([0, 2, []]);
  });

  it('discards queued work on close', () => {
    const flood = ask('flood', 1_000_000, 0.2);
    scheduler.close();
    const { done } = flood;
    timers.advance(1000);
    expect(flood.done).to.equal(done);
    expect(timers.waiting()).to.deep.equal([]);
  });
});

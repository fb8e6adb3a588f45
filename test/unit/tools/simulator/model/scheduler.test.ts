import { expect } from 'chai';
import * as fc from 'fast-check';
import { Scheduler } from '../../../../../tools/simulator/model/scheduler.js';

describe('the scheduler', () => {
  it('runs actions in the order of their times, and those for the same time in the order of scheduling', () => {
    fc.assert(
      fc.property(fc.array(fc.nat(20), { maxLength: 60 }), (times) => {
        const scheduler = new Scheduler();
        const ran: [number, number][] = [];
        for (const [index, ms] of times.entries()) scheduler.later(ms, () => ran.push([scheduler.now, index]));
        while (scheduler.runNext(1000));
        const planned = times.map((ms, index) => [ms, index] as const);
        expect(ran).to.deep.equal(planned.toSorted(([a, m], [b, n]) => a - b || m - n));
        expect(scheduler.now).to.equal(1000);
      }),
    );
  });

  it('moves its clock to the given time when nothing is due before', () => {
    const scheduler = new Scheduler();
    let count = 0;
    scheduler.later(10, () => (count += 1));
    expect([scheduler.runNext(9), scheduler.now, count]).to.deep.equal([false, 9, 0]);
    expect([scheduler.runNext(10), scheduler.now, count]).to.deep.equal([true, 10, 1]);
  });

  it('runs an action that is scheduled for now before later ones, without moving the clock', () => {
    const scheduler = new Scheduler();
    const ran: string[] = [];
    scheduler.later(5, () => {
      ran.push('first');
      scheduler.later(-3, () => ran.push(`again at ${scheduler.now}`));
    });
    scheduler.later(6, () => ran.push('last'));
    while (scheduler.runNext(6));
    expect(ran).to.deep.equal(['first', 'again at 5', 'last']);
  });
});

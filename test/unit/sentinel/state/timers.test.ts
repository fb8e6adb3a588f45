import { expect } from 'chai';
import { deadline, hasLasted, isDue, startTimer, type Clock } from '../../../../sentinel/state/timers.js';

const clockAt = (now: number): Clock => ({ now, timers: new Map() });

describe('a timer', () => {
  it('is started by a rule whose time has not come, and by no other', () => {
    const clock = clockAt(1000);
    expect([isDue(clock, 'fence', 1000), isDue(clock, 'probe', 1020, 25)]).to.deep.equal([true, true]);
    expect([isDue(clock, 'task', 1300), hasLasted(clock, 'verdict', null, 0)]).to.deep.equal([false, false]);
    expect([...clock.timers]).to.deep.equal([['work', 1300]]);
  });

  it('expires when the rule that started it is satisfied', () => {
    const clock = clockAt(1000);
    expect(hasLasted(clock, 'response', 900, 100)).to.equal(false);
    expect(hasLasted(clockAt(clock.timers.get('routine') ?? 0), 'response', 900, 100)).to.equal(true);
  });

  it('keeps the earliest of its times, and the first of all timers decides the next tick', () => {
    const clock = clockAt(0);
    for (const atMs of [500, 200, 300, -5]) startTimer(clock, 'probe', atMs);
    startTimer(clock, 'pause', 250);
    expect([deadline(clock), clock.timers.get('background')]).to.deep.equal([200, 250]);
  });

  it('of work without a time keeps the group awake, and asks for no tick', () => {
    const clock = clockAt(0);
    startTimer(clock, 'tick', 250);
    expect(clock.timers.has('work')).to.equal(false);
    startTimer(clock, 'amendment');
    expect([deadline(clock), clock.timers.get('work')]).to.deep.equal([250, Number.POSITIVE_INFINITY]);
  });
});

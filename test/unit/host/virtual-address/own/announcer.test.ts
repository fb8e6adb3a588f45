import { expect } from 'chai';
import { Announcer } from '../../../../../src/host/virtual-address/own/announcer.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

describe('announcements', () => {
  it('are sent immediately, in the first second, some seconds later, and then every minute', () => {
    const timers = createManualTimers();
    const sentMs: number[] = [];
    const announcer = new Announcer({ timers, announce: () => sentMs.push(timers.nowMs()) > 0 });
    announcer.start();
    timers.advance(130_000);
    expect(sentMs).to.deep.equal([0, 100, 300, 1200, 2500, 5000, 10_000, 70_000, 130_000]);
  });

  it('end when the lease expires', () => {
    const timers = createManualTimers();
    let count = 0;
    new Announcer({ timers, announce: () => ++count < 3 }).start();
    timers.advance(100_000);
    expect(count).to.equal(3);
  });

  it('end when they are stopped, and can start again', () => {
    const timers = createManualTimers();
    const sentMs: number[] = [];
    const announcer = new Announcer({ timers, announce: () => sentMs.push(timers.nowMs()) > 0 });
    announcer.start();
    timers.advance(150);
    announcer.stop();
    timers.advance(10_000);
    announcer.start();
    timers.advance(100);
    expect(sentMs).to.deep.equal([0, 100, 10_150, 10_250]);
  });
});

import { expect } from 'chai';
import { createNow, createProcessorClock, within } from '../../../src/platform/timers.js';
import { createManualTimers } from '../../kit/manual-timers.js';

describe('the clock', () => {
  const start = () => {
    const clocks = { monotonic: 1000, uptime: 500_000, wall: 1.7e12 };
    const nowMs = createNow({
      monotonicMs: () => clocks.monotonic,
      uptimeMs: () => clocks.uptime,
      wallMs: () => clocks.wall,
    });
    const pass = (ms: number) => {
      clocks.monotonic += ms;
      clocks.uptime += ms;
      clocks.wall += ms;
    };
    const suspend = (ms: number) => {
      clocks.uptime += ms;
      clocks.wall += ms;
    };
    return { clocks, nowMs, pass, suspend };
  };

  it('accumulates the time spent in suspend', () => {
    const { nowMs, pass, suspend } = start();
    pass(10);
    expect(nowMs()).to.equal(1010);
    suspend(20_000);
    expect(nowMs()).to.equal(21_010);
    pass(10);
    suspend(300);
    expect(nowMs()).to.equal(21_320);
  });

  it('ignores changes of the wall clock', () => {
    const { clocks, nowMs, pass } = start();
    for (const leapMs of [3_600_000, -7_200_000, 500]) {
      clocks.wall += leapMs;
      pass(10);
      nowMs();
    }
    expect(nowMs()).to.equal(1030);
  });

  it('is monotonic', () => {
    const { clocks, nowMs, suspend } = start();
    suspend(1000);
    const before = nowMs();
    clocks.uptime -= 10;
    clocks.wall += 500;
    expect(nowMs()).to.be.at.least(before);
  });
});

describe('the CPU clock', () => {
  it('extrapolates between samples and stays monotonic', () => {
    let clocks = { usedMs: 0, nowMs: 0 };
    const processorMs = createProcessorClock(
      () => clocks.usedMs,
      () => clocks.nowMs,
    );
    const at = (nowMs: number, usedMs: number): number => {
      clocks = { usedMs, nowMs };
      return processorMs();
    };
    expect([at(0, 10), at(0.25, 10), at(50, 10), at(100, 13)]).to.deep.equal([10, 10.25, 10.25, 13]);
  });
});

describe('a timeout', () => {
  it('yields to a result that arrives in the same turn of the event loop', async () => {
    const timers = createManualTimers();
    const work = new Promise((resolve) => setImmediate(resolve, 'read'));
    const result = within({ timers, timeoutMs: 10, work, onTimeout: () => expect.fail('timed out') });
    timers.advance(10);
    expect(await result).to.equal('read');
  });

  it('ends the wait for a result that does not arrive', async () => {
    const timers = createManualTimers();
    const result = within({ timers, timeoutMs: 10, work: new Promise(() => undefined), onTimeout: () => 'late' });
    timers.advance(10);
    expect(await result).to.equal('late');
  });
});

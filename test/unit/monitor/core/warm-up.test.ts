import { expect } from 'chai';
import { rehearse, warmUp } from '../../../../src/monitor/core/warm-up.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('the warm-up', () => {
  it('completes a switchover and a failover in each round', () => {
    const ends = [...rehearse()].flat().flatMap((text) => /^(\w+) completed in /.exec(text)?.[1] ?? []);
    expect(ends).to.deep.equal(['switchover', 'failover', 'switchover', 'failover', 'switchover', 'failover']);
  });

  it('leaves the first seconds to the start, pauses between its slices, and ends', () => {
    const timers = createManualTimers();
    // Each reading of the clock stands for a step of one millisecond.
    let workedMs = 0;
    warmUp({ ...timers, nowMs: () => timers.nowMs() + (workedMs += 1) });
    timers.advance(4999);
    expect(workedMs).to.equal(0);
    timers.advance(1);
    expect([workedMs, timers.waiting()]).to.deep.equal([3, [8]]);
    timers.advance(5000);
    expect(timers.waiting()).to.deep.equal([]);
  });
});

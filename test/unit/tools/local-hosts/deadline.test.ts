import { expect } from 'chai';
import { waitUntil } from '../../../../tools/local-hosts/deadline.js';
import type { Timers } from '../../../../src/platform/timers.js';

/** Time passes only while the code waits. */
function fakeTimers(): Timers {
  let nowMs = 0;
  return {
    nowMs: () => nowMs,
    after: (ms, run) => {
      nowMs += ms;
      queueMicrotask(run);
      return () => undefined;
    },
  };
}

describe('waiting with a deadline', () => {
  it('ends as soon as nothing is missing', async () => {
    const timers = fakeTimers();
    const lacks = ['one', 'two', null];
    await waitUntil({ what: 'all', timeoutMs: 1000, timers, missing: () => lacks.shift() ?? null, everyMs: 10 });
    expect(timers.nowMs()).to.equal(20);
  });

  it('pauses for four times as long as a slow poll has taken, but for at most 500 ms', async () => {
    const timers = fakeTimers();
    const [durationsMs, startsMs] = [[50, 300], [] as number[]];
    const missing = () => {
      startsMs.push(timers.nowMs());
      timers.after(durationsMs.shift() ?? 0, () => undefined);
      return startsMs.length < 3 ? 'more' : null;
    };
    await waitUntil({ what: 'all', timeoutMs: 9000, timers, missing });
    expect(startsMs).to.deep.equal([0, 250, 1050]);
  });

  it('times out with the awaited condition and what was still missing', async () => {
    const timers = fakeTimers();
    const reason = await waitUntil({
      what: 'three monitors',
      timeoutMs: 1500,
      timers,
      missing: () => 'one is silent',
    }).then(
      () => undefined,
      (error: unknown) => error,
    );
    expect(reason).to.include({ code: 'E_TIMEOUT', message: 'waited 1.5 s for three monitors: one is silent' });
    expect(timers.nowMs()).to.equal(1500);
  });
});

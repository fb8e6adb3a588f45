import { expect } from 'chai';
import { ControlLoop } from '../../../src/kubernetes/control-loop.js';
import { afterPoll } from '../../../src/platform/timers.js';
import { createManualTimers } from '../../kit/manual-timers.js';

function start(step: (loop: ControlLoop) => Promise<number>) {
  const [timers, problems] = [createManualTimers(), [] as (string | null)[]];
  const loop: ControlLoop = new ControlLoop({
    step: () => step(loop),
    onProblem: (reason) => problems.push(reason),
    timers,
  });
  loop.wake();
  /** Takes the next step, and returns the delays that are pending afterwards. */
  const next = async () => {
    timers.advance(timers.waiting()[0] ?? 0);
    await new Promise<void>(afterPoll);
    return timers.waiting();
  };
  return { problems, next };
}

describe('a control loop', () => {
  it('backs off, and reports a lasting failure and its end', async () => {
    let steps = 0;
    const { problems, next } = start(() =>
      ++steps > 3 ? Promise.resolve(7) : Promise.reject(new Error(`no ${steps}`)),
    );
    expect([await next(), await next(), await next(), await next()].flat()).to.deep.equal([250, 500, 1000, 7]);
    expect(problems).to.deep.equal(['no 3', null]);
  });

  it('repeats a step during which it was woken', async () => {
    expect(await start((loop) => Promise.resolve(loop.wake()).then(() => 1000)).next()).to.deep.equal([0]);
  });

  it('takes no step after it was closed during one', async () => {
    expect(await start((loop) => Promise.resolve(loop.close()).then(() => 1000)).next()).to.deep.equal([]);
  });
});

import { expect } from 'chai';
import { healthOf } from '../../../../sentinel/state/state.js';
import { actionTimeoutMs, highWaterMarkPeriodMs, backOffAfterFailure } from '../../../../sentinel/links/pace.js';
import { Lab, S } from '../../../kit/worlds/lab.js';

describe('the pace of a monitor', () => {
  it('slows after each failed attempt to lead, up to a limit, and recovers after a success', () => {
    const lab = Lab.healthy();
    const failed = (): number => {
      backOffAfterFailure(lab.state, 100);
      return lab.state.pace.backoffUntilMs - lab.now;
    };
    expect(Array.from({ length: 8 }, failed)).to.deep.equal([100, 200, 400, 800, 1600, 3200, 3200, 3200]);
    lab.state.pace.failures = 0;
    expect(failed()).to.equal(100);
    failed();
    lab.pass(60_000);
    expect(failed()).to.equal(100);
  });

  it('keeps a slow disk free for promises by writing the high-water mark less often', () => {
    const { state } = Lab.healthy();
    const usualMs = highWaterMarkPeriodMs(state);
    state.pace.diskMs = usualMs;
    expect(highWaterMarkPeriodMs(state)).to.equal(10 * usualMs);
  });

  it('gives an action more time when the server responds slowly', () => {
    const { state } = Lab.healthy();
    const usualMs = actionTimeoutMs(state, S(5));
    healthOf(state, S(5)).took = [500, 500, 500];
    expect(actionTimeoutMs(state, S(5))).to.equal(usualMs + 3000);
  });
});

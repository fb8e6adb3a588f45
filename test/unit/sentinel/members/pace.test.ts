import { expect } from 'chai';
import {
  actionTimeoutMs,
  highWaterMarkPeriodMs,
  noteSuccess,
  backOffAfterFailure,
} from '../../../../sentinel/members/pace.js';
import { healthOf } from '../../../../sentinel/state/server-health.js';
import { E, Lab, M, S, heartbeatOf } from '../../../kit/worlds/lab.js';

describe('the pace of a monitor', () => {
  it('slows after each failed attempt to lead, up to a limit, and recovers after a success', () => {
    const lab = Lab.healthy();
    const failed = (): number => {
      backOffAfterFailure(lab.state, 100);
      return lab.state.pace.backoffUntilMs - lab.now;
    };
    expect(Array.from({ length: 8 }, failed)).to.deep.equal([100, 200, 400, 800, 1600, 3200, 3200, 3200]);
    noteSuccess(lab.state);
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

  it('does not mistake a suspended peer for a slow network', () => {
    const lab = Lab.healthy().pass(15_000);
    const waited = [...lab.state.pace.sentAtMs.keys()].slice(0, 6);
    for (const seq of waited)
      lab.hear(5, heartbeatOf({ echoes: [{ monitor: M(6), seq, heldMs: 0, durableEpoch: E(0) }] }));
    expect(waited).to.have.length(6);
    expect(lab.state.peers.get(M(5))?.trips).to.deep.equal([]);
  });

  it('gives an action more time when the server responds slowly', () => {
    const { state } = Lab.healthy();
    const usualMs = actionTimeoutMs(state, S(5));
    healthOf(state, S(5)).took = [500, 500, 500];
    expect(actionTimeoutMs(state, S(5))).to.equal(usualMs + 3000);
  });
});

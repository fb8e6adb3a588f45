import { expect } from 'chai';
import { healthOf } from '../../../../sentinel/state/state.js';
import { allowedLagBytes } from '../../../../sentinel/successor/allowed-lag.js';
import { lacksData, whyUnfit } from '../../../../sentinel/successor/successor.js';
import { Lab, S, at, reportOf } from '../../../kit/worlds/lab.js';

/** A master that writes 1 MB every 100 ms for `busyMs`, and then nothing for `idleMs`. */
function written(busyMs: number, idleMs = 0, isFenced = false): Lab {
  const lab = Lab.healthy({ settings: { maxLagMs: 2000 } });
  for (let ms = 100; ms <= busyMs + idleMs; ms += 100) {
    const position = at(1000 + 10_000 * Math.min(ms, busyMs));
    const report = reportOf('master', { position, isFenced: isFenced && ms > busyMs });
    lab.pass(100).see(5, report).see(5, report);
  }
  return lab;
}

describe('a maximum lag that is a duration', () => {
  it('allows what the master wrote in that time', () => {
    expect(allowedLagBytes(written(5000).state)).to.be.within(19e6, 21e6);
  });

  it('allows only the fixed size once the master has been idle for longer', () => {
    const { state } = written(1000, 3000);
    expect(allowedLagBytes(state)).to.equal(state.config.maxLagBytes);
  });

  it('ends when the master is fenced', () => {
    expect(allowedLagBytes(written(3000, 3000, true).state)).to.be.within(19e6, 21e6);
  });

  it('admits a replica that is within that time of a lost master, and no other', () => {
    const lab = written(5000).meet();
    const replicaAt = (offset: number) => reportOf('replica', { position: at(offset) });
    for (let n = 0; n < 5; n++)
      lab.see(5, { kind: 'refused' }).see(6, replicaAt(35e6)).see(7, replicaAt(25e6)).pass(50);
    expect([whyUnfit(lab.state, S(6)), whyUnfit(lab.state, S(7))]).to.deep.equal([null, 'too-far-behind']);
  });

  it('does not let a restarted master be missing more', () => {
    expect(lacksData(written(5000).state, reportOf('master', { position: at(49e6) }))).to.equal(true);
  });

  it('takes a bounded number of samples', () => {
    expect(healthOf(written(10_000).state, S(5)).progress).to.have.length.below(20);
  });
});

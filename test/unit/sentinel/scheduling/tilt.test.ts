import { expect } from 'chai';
import { deadline } from '../../../../sentinel/state/timers.js';
import { kernel } from '../../../../sentinel/kernel/index.js';
import { step, tick } from '../../../../sentinel/core.js';
import { diskMs } from '../../../../sentinel/links/pace.js';
import { Lab, S, at, reportOf } from '../../../kit/worlds/lab.js';
import { inFailover, inSwitchover, stored } from '../../../kit/worlds/leadership-lab.js';

describe('a suspension of the monitor', () => {
  it('is not detected when an idle monitor only waits for its next tick', () => {
    for (const downAfterMs of [100, 500, 1000, 5000]) {
      const lab = new Lab({
        settings: { downAfterMs, lease: { lengthMs: 15_000, marginMs: 1500 } },
      });
      for (let n = 0; n < 100; n++) tick(lab.state, deadline(lab.state) + 20);
      expect(lab.emitted(), `${downAfterMs}`).not.to.include('monitorPaused');
    }
  });

  it('is not detected when it is shorter than the limit', () => {
    const lab = Lab.healthy();
    tick(lab.state, lab.now + 499);
    expect(lab.emitted()).not.to.include('monitorPaused');
  });

  it('makes no peer count as absent, and no server as down', () => {
    const lab = Lab.healthy();
    lab.pass(200);
    tick(lab.state, lab.now + 5000);
    expect(lab.emitted()).to.include.members(['monitorPaused', 'monitorResumed']);
    expect(lab.emitted()).not.to.include('serverDown');
    expect([...lab.state.peers.values()].every((peer) => peer.heardAtMs === lab.now)).to.equal(true);
  });

  it('ends a candidacy', () => {
    const lab = Lab.healthy({ self: 5 });
    lab.askOrder(6, 5, 7);
    tick(lab.state, lab.now + 5000);
    expect(lab.leadership).to.equal('idle');
    expect(lab.answer()).to.include({ isDone: false, code: 'E_TIMEOUT' });
  });

  it('ends the failover of a leader, because another leader may have promoted another server since', () => {
    const lab = inFailover();
    stored(lab);
    expect(lab.leadership).to.equal('promoting');
    const server = lab.state.record.groupState?.target ?? S(6);
    lab.feed({ kind: 'performed', action: 'promote', server, result: { isDone: true, position: at(1000) } });
    expect(lab.leadership).to.equal('committing');
    lab.take();
    tick(lab.state, lab.now + 5000);
    expect(lab.leadership).to.equal('idle');
    expect(lab.wanted('follow')).to.deep.equal([]);
  });

  it('ends a switchover, although a response from before the suspension reports that the successor has caught up', () => {
    const lab = inSwitchover('synchronizing');
    lab.take();
    step(lab.state, { kind: 'probed', server: S(6), result: reportOf('replica') }, lab.now + 5000);
    expect(lab.leadership).to.equal('idle');
    expect(lab.wanted('follow')).to.deep.equal([]);
  });

  it('keeps a monitor from leading for at most a second, even after a long disk stall', () => {
    const lab = Lab.healthy();
    Object.assign(lab.state.pace, { diskMs: 60_000, writtenAtMs: lab.now });
    tick(lab.state, lab.now + 5000);
    expect(lab.state.standDownUntilMs - lab.now).to.be.within(1, 1000);
  });

  it('is not counted as disk latency', () => {
    const lab = Lab.healthy();
    kernel.persist(lab.state);
    tick(lab.state, lab.now + 20);
    tick(lab.state, lab.now + 60_000);
    expect(diskMs(lab.state)).to.equal(20);
  });

  it('does not change how a server is evaluated when it does not respond to later probes', () => {
    const lab = Lab.healthy();
    tick(lab.state, lab.now + 5000);
    lab.pass(1050);
    expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(true);
  });

  it("a clock that goes backwards does not set the core's time back", () => {
    const lab = Lab.healthy();
    const { now } = lab;
    step(lab.state, { kind: 'connectionLost', server: S(5) }, now - 1000);
    expect(lab.now).to.equal(now);
  });
});

import { expect } from 'chai';
import { inspect } from '../../../../sentinel/index.js';
import { S } from '../../../kit/worlds/lab.js';
import { heartbeatUnderPlan, ended, failed, inConfirming, inFencing } from '../../../kit/worlds/leadership-lab.js';

describe('a failover with power fencing', () => {
  it("promotes only after the failed master's host is powered off", () => {
    const lab = inFencing();
    expect(lab.wanted('powerOff')).to.deep.equal([{ kind: 'powerOff', server: S(5) }]);
    expect(lab.promotions()).to.deep.equal([]);
    expect(inspect(lab.state).notes).to.deep.include({ kind: 'powerFenceAwaited', master: S(5), target: S(6) });
    ended(lab, 'powerOff', 5);
    expect(lab.promotions().map(({ server }) => server)).to.deep.equal([S(6)]);
  });

  it('promotes nothing if the host cannot be powered off', () => {
    const lab = inFencing();
    failed(lab, 'powerOff', 5);
    expect(lab.promotions()).to.deep.equal([]);
    expect(lab.state.record.groupState).to.include({ phase: 'promoting', target: S(6) });
  });

  for (const [who, n, masterFence] of [
    ['the local monitor', 5, 'own'],
    ['a monitor that hears the local monitor', 7, 'heard'],
  ] as const) {
    it(`leaves the host on if ${who} confirms the fence`, () => {
      const lab = inConfirming();
      lab.hear(n, heartbeatUnderPlan(lab, { masterFence }));
      expect(lab.wanted('powerOff')).to.deep.equal([]);
      expect(lab.promotions()).to.have.length(1);
    });
  }

  it('waits longer for a local monitor that is still responding, and then powers its host off', () => {
    const lab = inConfirming();
    const hearBoth = (ms: number): void => {
      for (let n = 0; n < ms / 50; n++) lab.pass(50).hear(5, heartbeatUnderPlan(lab)).hear(7, heartbeatUnderPlan(lab));
    };
    hearBoth(700);
    expect(lab.wanted('powerOff')).to.deep.equal([]);
    hearBoth(1000);
    expect(lab.wanted('powerOff')).to.have.length(1);
  });
});

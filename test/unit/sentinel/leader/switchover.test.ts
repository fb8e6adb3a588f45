import { expect } from 'chai';
import { at, reportOf } from '../../../kit/worlds/lab.js';
import { ended, inSwitchover } from '../../../kit/worlds/leadership-lab.js';

/** `switchoverTimeoutMs` and four times `actionTimeoutMs`. */
const HOLD_MS = 1700;

describe('a switchover whose leader is delayed', () => {
  it('does not demote the master if the hold could expire first', () => {
    const lab = inSwitchover('holding').passHealthy(HOLD_MS - 100);
    ended(lab, 'hold', 5);
    expect(lab.see(6, reportOf('replica')).leadership).to.equal('reverting');
    expect(lab.wanted('follow')).to.deep.equal([]);
  });

  for (const [what, position, next] of [
    ['has no further writes', at(1000), 'promoting'],
    ['has further writes', at(1030), 'reverting'],
    ['reports no position', null, 'reverting'],
  ] as const) {
    it(`is ${next} if the demotion is confirmed after the end of the hold, and the master ${what}`, () => {
      const lab = inSwitchover('demoting').passHealthy(HOLD_MS + 100);
      lab.performed('follow', 5, { isDone: true, position });
      expect(lab.leadership).to.equal(next);
    });
  }
});

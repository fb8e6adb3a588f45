import { expect } from 'chai';
import { S, heartbeatOf, reportOf, type Lab } from '../../../kit/worlds/lab.js';
import { inActivating } from '../../../kit/worlds/leadership-lab.js';

const FENCED = reportOf('master', { isFenced: true });

function hang(lab: Lab, ms: number): Lab {
  for (let passedMs = 0; passedMs < ms; passedMs += 50)
    lab
      .hear(7, heartbeatOf({ version: lab.state.record.groupState }))
      .see(6, { kind: 'silent' })
      .pass(50);
  return lab;
}

describe('a new master that hangs when its local monitor exits', () => {
  let lab: Lab;
  const unfenceFailures = () => lab.wanted('unfence').filter(({ server }) => server === S(6));

  beforeEach(() => {
    lab = hang(inActivating().see(6, FENCED).pass(400).see(6, FENCED), 400);
    lab.lose(6);
  });

  it('is unfenced by the leader only when it responds again', () => {
    hang(lab, 300);
    expect(unfenceFailures()).to.have.length(0);
    lab.see(6, FENCED);
    expect(unfenceFailures()).to.have.length(1);
  });

  it('is abandoned once it is down, and is sent no command that could unfence it later', () => {
    expect(hang(lab, 2000).leadership).not.to.equal('activating');
    expect(unfenceFailures()).to.have.length(0);
  });
});

import { expect } from 'chai';
import { deadline } from '../../../../sentinel/index.js';
import { E, Lab, S, groupStateOf, viewOf } from '../../../kit/worlds/lab.js';

function vote(lab: Lab, purpose: 'failover' | 'change'): Lab {
  lab.take();
  return lab.hear(6, { kind: 'voteRequest', epoch: E(2), purpose, groupState: groupStateOf() });
}

function voteInFailover(): Lab {
  const beat = { views: [viewOf(S(5), { isDown: true, evidence: 'refused' })] };
  return vote(Lab.healthy({ self: 7 }).pass(1).meet(beat, beat).see(5, { kind: 'refused' }), 'failover');
}

const promisesIn = (lab: Lab): readonly number[] => lab.sent('heartbeat').map(({ promised }) => promised);

describe('the heartbeat that tells of a vote', () => {
  it('is sent at once while the master works', () => {
    expect(promisesIn(vote(Lab.healthy({ self: 7 }), 'change'))).to.deep.equal([2, 2]);
  });

  it('waits 40 ms in a failover, but the vote does not', () => {
    const lab = voteInFailover();
    expect(lab.sent('vote')[0]).to.include({ isGranted: true });
    expect(deadline(lab.state)).to.equal(lab.now + 40);
    expect(promisesIn(lab.pass(39))).to.deep.equal([]);
    expect(promisesIn(lab.pass(1))).to.deep.equal([2, 2]);
  });

  it('is left out if other news has been sent meanwhile', () => {
    const lab = voteInFailover().feed({ kind: 'drained', isDrained: true });
    expect(promisesIn(lab.pass(60))).to.deep.equal([2, 2]);
  });
});

import { expect } from 'chai';
import { Lab, S, at, groupStateOf, voteOf, viewsWith } from '../../../kit/worlds/lab.js';

describe('a new leader', () => {
  for (const [offset, target] of [
    [1500, S(6)],
    [9000, null],
  ] as const) {
    it(`chooses ${target ?? 'no server'} if the replicas are at 1000, and a voter saw the master at ${offset}`, () => {
      const lab = Lab.healthy({ self: 6 });
      const views = viewsWith({ role: 'master', isDown: true, evidence: 'refused' });
      lab.pass(10).meet({ views }, { views }).pass(1).seeReplicas();
      expect(lab.leadership).to.equal('campaigning');
      const { promised } = lab.state.record;
      lab.hear(7, voteOf(promised, { groupState: groupStateOf(), highWaterMark: at(offset) }));
      expect(lab.state.record.groupState?.target).to.equal(target);
    });
  }
});

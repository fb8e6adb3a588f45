import { expect } from 'chai';
import { Lab, S, at, groupStateOf, viewOf } from '../../../kit/worlds/lab.js';

describe('a new leader', () => {
  for (const [offset, target] of [
    [1500, S(6)],
    [9000, null],
  ] as const) {
    it(`chooses ${target ?? 'no server'} if the replicas are at 1000, and a voter saw the master at ${offset}`, () => {
      const lab = Lab.healthy({ self: 6 });
      const views = [viewOf(S(5), { role: 'master', isDown: true, evidence: 'refused' }), viewOf(S(6)), viewOf(S(7))];
      lab.pass(10).meet({ views }, { views }).pass(1).seeReplicas();
      expect(lab.leadership).to.equal('campaigning');
      const { promised } = lab.state.record;
      const vote = { kind: 'vote', epoch: promised, promised, isGranted: true, refusal: null, freeInMs: 0 } as const;
      lab.hear(7, { ...vote, groupState: groupStateOf(), highWaterMark: at(offset) });
      expect(lab.state.record.groupState?.target).to.equal(target);
    });
  }
});

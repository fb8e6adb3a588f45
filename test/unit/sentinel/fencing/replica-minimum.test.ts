import { expect } from 'chai';
import { requiredReplicas } from '../../../../sentinel/fencing/replica-minimum.js';
import { notesOf } from '../../../../sentinel/show/notes.js';
import { Lab, S, reportOf } from '../../../kit/worlds/lab.js';

describe('replicas of the master that are not members', () => {
  for (const [what, named, counted, minHealthyReplicas, required, unmanaged] of [
    ['are absent', [6, 7], [6, 7], 1, 1, []],
    ['raise the number that it requires', [6, 7, 8], [6, 7, 8], 1, 2, [8]],
    ['do not matter while it does not count them', [6, 7, 8], [6, 7], 1, 1, []],
    ['are not confused with a member that announces another address', [6, 8], [6, 8], 1, 1, []],
    ['are only reported if it requires none', [6, 7, 8], [6, 7, 8], 0, 0, [8]],
  ] as const) {
    it(what, () => {
      const lab = Lab.healthy({ self: 5, settings: { minHealthyReplicas } });
      lab.see(5, reportOf('master', { replicas: named.map(S), countedReplicas: counted.map(S) }));
      expect(requiredReplicas(lab.state)).to.equal(required);
      const reported = [...notesOf(lab.state)].flatMap((note) =>
        note.kind === 'unmanagedReplicas' ? note.replicas : [],
      );
      expect(reported).to.deep.equal(unmanaged.map(S));
    });
  }
});

import { expect } from 'chai';
import { RevisionLedger } from '../../../../../tools/simulator/checkers/revisions.js';

/** A cluster configuration with one revision for each reason. */
function documentOf(reasons: readonly string[], hosts = ['a']) {
  const history = reasons.map((reason, place) => ({ revision: place + 1, at: '', by: '', reason, changes: [] }));
  return { revision: reasons.length, configuration: { hosts, groups: [] }, history };
}

describe('the revisions checker', () => {
  for (const [what, latest, text] of [
    ['a revision with two contents', documentOf(['x', 'y'], ['b']), 'the content of revision 2'],
    ['a revision with two origins', documentOf(['x', 'z', 'y']), 'the origin of revision 2'],
    ['a lost revision', documentOf(['x']), 'revision 2 was lost'],
    ['a confirmed change that is missing', documentOf(['x', 'y']), 'confirmed is in 0 revisions'],
    ['a refused change that was stored', documentOf(['x', 'y', 'confirmed', 'refused']), 'refused is in 1 revisions'],
    ['a change that was stored twice', documentOf(['x', 'y', 'confirmed', 'y']), 'y is in 2 revisions'],
  ] as const) {
    it(`detects ${what}`, () => {
      const ledger = new RevisionLedger();
      ledger.observe(documentOf(['x', 'y']));
      ledger.record('y', 'unknown');
      ledger.record('confirmed', 'stored');
      ledger.record('refused', 'not stored');
      expect(() => ledger.check(latest)).to.throw(text);
    });
  }
});

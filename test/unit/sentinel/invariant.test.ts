import { expect } from 'chai';
import { InvariantError, invariant } from '../../../sentinel/model/invariant.js';
import { checkInvariants } from '../../../sentinel/invariant.js';
import type { Campaigning, Underway } from '../../../sentinel/state/leadership.js';
import type { State } from '../../../sentinel/state/state.js';
import { E, Lab, M, S, voteOf } from '../../kit/worlds/lab.js';

const promoting: Underway = {
  state: 'promoting',
  epoch: E(1),
  task: { kind: 'failover', cause: 'master-down', target: S(6), tried: [], request: null },
  sinceMs: 0,
  write: null,
  trail: [],
};

const corruptions: readonly [string, State['leadership']][] = [
  ['no promotion without a plan in the group state', promoting],
  ['no more votes than voters', campaigning(5)],
];

describe('invariants', () => {
  for (const [rule, leadership] of corruptions) {
    it(`${rule}: a state that breaks this rule throws`, () => {
      const { state } = new Lab();
      state.leadership = leadership;
      expect(() => checkInvariants(state)).to.throw(InvariantError, rule);
    });
  }

  it('an error names the rule', () => {
    expect(() => invariant(false, 'two and two are four')).to.throw('invariant violated: two and two are four');
    expect(() => invariant(true, 'x')).not.to.throw();
  });
});

function campaigning(votes: number): Campaigning {
  const all = Array.from({ length: votes }, (_, n) => [M(n), voteOf(E(1))] as const);
  return {
    state: 'campaigning',
    epoch: E(1),
    intent: { kind: 'failover' },
    votes: new Map(all),
    sinceMs: 0,
    askedAtMs: 0,
  };
}

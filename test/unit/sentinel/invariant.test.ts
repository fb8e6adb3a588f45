import { expect } from 'chai';
import { InvariantError, checkInvariants, invariant } from '../../../sentinel/invariant.js';
import type { Campaigning, Underway } from '../../../sentinel/state/leadership.js';
import type { DurableRecord } from '../../../sentinel/model/record.js';
import type { State } from '../../../sentinel/state/state.js';
import { E, Lab, M, S, recordOf, groupStateOf, voteOf } from '../../kit/worlds/lab.js';

/** Corrupts a healthy state, and returns the record as it was before the step. */
type Corruption = (state: State) => DurableRecord;

const promoting: Underway = {
  state: 'promoting',
  epoch: E(1),
  task: { kind: 'failover', cause: 'master-down', target: S(6), tried: [], order: null, request: null },
  sinceMs: 0,
  write: null,
  trail: [],
};

const corruptions: readonly [string, Corruption][] = [
  ['the promised epoch never regresses', () => recordOf({ promised: E(2) })],
  ['one vote for one candidate in an epoch', () => recordOf({ votedFor: M(7) })],
  ['the group state never regresses', () => recordOf({ groupState: groupStateOf({ version: 2 }) })],
  [
    'no group state of an epoch above the promised one',
    (state) => become(state, { groupState: groupStateOf({ epoch: E(2) }) }),
  ],
  [
    'a target is set exactly while a change is in progress',
    (state) => become(state, { groupState: groupStateOf({ target: S(6) }) }),
  ],
  ['no server twice in the order', (state) => become(state, { groupState: groupStateOf({ order: [S(5), S(5)] }) })],
  ['no promotion without a plan in the group state', (state) => run(state, promoting)],
  ['no more votes than voters', (state) => run(state, campaigning(5))],
];

describe('invariants', () => {
  for (const [rule, corrupt] of corruptions) {
    it(`${rule}: a state that breaks this rule throws`, () => {
      const { state } = new Lab();
      const before = corrupt(state);
      expect(() => checkInvariants(state, before)).to.throw(InvariantError, rule);
    });
  }

  it('an error names the rule', () => {
    expect(() => invariant(false, 'two and two are four')).to.throw('invariant violated: two and two are four');
    expect(() => invariant(true, 'x')).not.to.throw();
  });
});

function become(state: State, change: Partial<DurableRecord>): DurableRecord {
  state.record = recordOf(change);
  return recordOf({ promised: E(0), votedFor: null, groupState: null });
}

function run(state: State, leadership: State['leadership']): DurableRecord {
  state.leadership = leadership;
  return state.record;
}

function campaigning(votes: number): Campaigning {
  const all = Array.from({ length: votes }, (_, n) => [M(n), voteOf(E(1))] as const);
  return {
    state: 'campaigning',
    epoch: E(1),
    intent: { kind: 'failover' },
    electorates: [],
    votes: new Map(all),
    sinceMs: 0,
    askedAtMs: 0,
  };
}

import { expect } from 'chai';
import type { Written } from '../../../../sentinel/model/message.js';
import { compareGroupStates, isWellFormed, type GroupState } from '../../../../sentinel/model/group-state.js';
import type { Position } from '../../../../sentinel/model/position.js';
import { E, Lab, M, S, at, heartbeatOf, recordOf, groupStateOf } from '../../../kit/worlds/lab.js';
import { inSwitchover } from '../../../kit/worlds/leadership-lab.js';

describe('a write of the group state', () => {
  const rows: readonly [string, number, Partial<GroupState>, boolean, number][] = [
    ['of the promised epoch is stored', 5, { epoch: E(5), version: 2 }, true, 2],
    ['of a higher epoch is stored, and that epoch is promised', 5, { epoch: E(6), version: 2 }, true, 2],
    ['of a lower epoch is refused', 5, { epoch: E(4), version: 2 }, false, 1],
    ['that is known already is acknowledged again', 5, { epoch: E(5), version: 1 }, true, 1],
  ];
  for (const [what, promised, change, isStored, version] of rows) {
    it(what, () => {
      const record = recordOf({ promised: E(promised), votedFor: M(7), groupState: groupStateOf({ epoch: E(5) }) });
      const lab = new Lab({ record });
      lab.hearWrite(7, groupStateOf(change));
      const [answer] = lab.sent('written');
      expect(answer?.isStored).to.equal(isStored);
      expect(answer?.version).to.equal(change.version);
      expect(lab.state.record.groupState?.version).to.equal(version);
      expect(answer?.promised).to.equal(Math.max(promised, change.epoch ?? 0));
    });
  }

  it('of a higher epoch leaves the monitor no vote in that epoch', () => {
    const lab = new Lab();
    lab.hearWrite(7, groupStateOf({ epoch: E(6), version: 2 }));
    expect(lab.state.record).to.include({ promised: 6, votedFor: null });
  });

  it('is acknowledged only when the record is on disk', () => {
    const lab = new Lab();
    lab.hearWrite(7, groupStateOf({ epoch: E(6), version: 2 }));
    const kinds = lab.take().map((effect) => (effect.kind === 'send' ? effect.message.kind : effect.kind));
    expect(kinds.indexOf('persist')).to.be.within(0, kinds.indexOf('written') - 1);
  });

  const malformed: readonly [string, Partial<GroupState>][] = [
    ['a target in a stable group state', { target: S(6) }],
    ['no target in a change', { phase: 'promoting' }],
    ['a duplicate server', { order: [S(5), S(5), S(6)] }],
    ['a master that is not in the order', { master: S(9) }],
    ['a target that is not in the order', { phase: 'promoting', target: S(9) }],
    ['no voters', { voters: [] }],
  ];
  for (const [what, change] of malformed) {
    it(`with ${what} is ignored in every kind of message`, () => {
      const groupState = groupStateOf({ epoch: E(3), version: 9, ...change });
      expect(isWellFormed(groupState)).to.equal(false);
      const lab = new Lab();
      lab.hearWrite(7, groupState).learn(7, groupState);
      lab.hear(7, { kind: 'voteRequest', epoch: E(4), purpose: 'change', groupState });
      expect(lab.state.record.groupState).to.deep.equal(groupStateOf());
      expect(lab.sent('written')).to.have.length(0);
    });
  }

  it('of an impossible epoch is ignored', () => {
    const lab = new Lab();
    lab.hearWrite(7, groupStateOf({ epoch: E(5_000_000), version: 2 }));
    lab.learn(7, groupStateOf({ epoch: E(5_000_000) }));
    expect(lab.state.record).to.deep.equal(recordOf());
  });
});

describe('the responses to a write', () => {
  const rows: readonly [string, Partial<Written>, string][] = [
    ['stored', {}, 'holding'],
    ['stored, but an earlier version', { version: 1 }, 'recording'],
    ['refused because of a higher epoch: the leader must stop', { isStored: false, promised: E(3) }, 'looking'],
    ['refused without a higher epoch', { isStored: false }, 'recording'],
    ['of another epoch', { epoch: E(1) }, 'recording'],
  ];
  for (const [what, change, leadership] of rows) {
    it(what, () => {
      const answer: Written = { kind: 'written', epoch: E(2), version: 2, isStored: true, promised: E(2), ...change };
      expect(inSwitchover('recording').hear(7, answer).leadership).to.equal(leadership);
    });
  }
});

describe('a group state that a peer sends without a write', () => {
  it('is adopted when it is newer, and the record then has its epoch', () => {
    const lab = new Lab();
    lab.learn(7, groupStateOf({ epoch: E(4), version: 2 }));
    expect(lab.state.record).to.include({ promised: 4, votedFor: null });
  });

  it('does not change the vote in an epoch that was already promised', () => {
    const lab = new Lab({ record: recordOf({ promised: E(4), votedFor: M(7) }) });
    lab.learn(5, groupStateOf({ epoch: E(4), version: 2 }));
    expect(lab.state.record).to.include({ promised: 4, votedFor: M(7) });
  });

  it('is not adopted when it is older', () => {
    const lab = new Lab({ record: recordOf({ groupState: groupStateOf({ version: 5 }) }) });
    lab.learn(7, groupStateOf({ version: 4, master: S(6) }));
    expect(lab.state.record.groupState?.version).to.equal(5);
  });

  it('with a change in progress keeps this monitor from campaigning immediately', () => {
    const lab = Lab.healthy();
    lab.learn(5, groupStateOf({ version: 2, phase: 'switchover', target: S(6) }));
    lab.pass(300);
    expect(lab.leadership).to.equal('idle');
  });

  it('with another master is reported once that accepts writes, and that master is probed immediately', () => {
    const lab = Lab.healthy();
    lab.learn(7, groupStateOf({ epoch: E(2), version: 3, master: S(7) }));
    expect(lab.emitted()).to.deep.equal(['groupStateReceived']);
    expect(lab.wanted('probe').map(({ server }) => server)).to.include(S(7));
    expect(lab.hearServing(7).emitted()).to.include('masterChanged');
  });

  it('with another master is reported under its own version, even if a later version has arrived since', () => {
    const lab = Lab.healthy();
    const groupState = groupStateOf({ epoch: E(2), version: 3, master: S(7) });
    lab.learn(7, groupState);
    lab.learn(7, { ...groupState, version: 4, order: [S(7), S(6), S(5)] });
    lab.pass(1000);
    const versions = lab.wanted('event').map(({ event: { kind, version } }) => [kind, version?.version]);
    expect(versions).to.deep.include.members([
      ['orderChanged', 4],
      ['masterChanged', 3],
    ]);
  });

  it('with another order is reported', () => {
    const lab = Lab.healthy();
    lab.learn(7, groupStateOf({ version: 2, order: [S(5), S(7), S(6)] }));
    expect(lab.emitted()).to.include('orderChanged');
  });

  it('is sent to a peer that has an older version, once on each link', () => {
    const lab = Lab.healthy();
    lab.learn(7, groupStateOf({ version: 2 }));
    lab.take();
    lab.hear(5, heartbeatOf()).hear(5, heartbeatOf());
    expect(lab.sent('groupState')).to.have.length(1);
    lab.lose(5).link(5).hear(5, heartbeatOf());
    expect(lab.sent('groupState')).to.have.length(2);
  });
});

describe('the high-water mark', () => {
  const highWaterMark = at(700);
  const firstPosition = at(900);
  const plan = { phase: 'promoting', target: S(7) } as const;
  const rows: readonly [string, Partial<GroupState>, Partial<GroupState>, Position | null][] = [
    ['is kept with the next version if the master is the same', {}, { version: 2 }, highWaterMark],
    ['is kept while its successor is being promoted', {}, { version: 2, ...plan }, highWaterMark],
    ['is kept after a rollback to the same master', { ...plan, phase: 'switchover' }, { version: 2 }, highWaterMark],
    ['is kept when the missed versions have promoted no server', {}, { version: 3 }, highWaterMark],
    ['is kept when they are of the same leader', {}, { epoch: E(1), version: 3 }, highWaterMark],
    ['is forgotten when they name another master', {}, { version: 3, master: S(7) }, null],
    ['is forgotten when they have promoted the same master again', {}, { version: 5, firstPosition }, null],
    ['is forgotten when they have promoted another server', {}, { version: 3, master: S(7), firstPosition }, null],
    [
      'begins at the promotion that the plan announced',
      plan,
      { version: 2, master: S(7), firstPosition },
      firstPosition,
    ],
    ['begins at the promotion of the local server', {}, { version: 3, master: S(6), firstPosition }, firstPosition],
  ];
  it('is read again immediately when a switchover was rolled back', () => {
    const lab = Lab.healthy({
      record: recordOf({ groupState: groupStateOf({ phase: 'switchover', target: S(6) }), highWaterMark }),
    });
    lab.learn(5, groupStateOf({ version: 2 }));
    expect(lab.wanted('probe').map(({ server }) => server)).to.include(S(5));
  });

  for (const [what, before, after, expected] of rows) {
    it(what, () => {
      const lab = new Lab({ record: recordOf({ groupState: groupStateOf(before), highWaterMark }) });
      lab.learn(7, groupStateOf({ epoch: E(2), ...after }));
      expect(lab.state.record.highWaterMark).to.equal(expected);
    });
  }
});

describe('group states', () => {
  it('are ordered by epoch, then by version; a missing group state counts as the oldest', () => {
    const a = groupStateOf({ version: 9 });
    const b = groupStateOf({ epoch: E(2), version: 1 });
    const c = groupStateOf({ epoch: E(2), version: 2 });
    expect(compareGroupStates(a, b)).to.be.lessThan(0);
    expect(compareGroupStates(c, b)).to.be.greaterThan(0);
    expect(compareGroupStates(b, b)).to.equal(0);
    expect(compareGroupStates(null, a)).to.be.lessThan(0);
    expect(compareGroupStates(null, null)).to.equal(0);
  });
});

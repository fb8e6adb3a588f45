import { expect } from 'chai';
import { isBoundByFormerVoters } from '../../../../sentinel/kernel/index.js';
import { isOneStep, isWellFormed, type GroupState } from '../../../../sentinel/model/group-state.js';
import type { CoreConfig } from '../../../../sentinel/model/config.js';
import { eventDetail } from '../../../../src/texts/events.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { vote } from '../../../kit/worlds/leadership-lab.js';
import { E, Lab, M, S, heartbeatOf, recordOf, reportOf, groupStateOf, voteOf } from '../../../kit/worlds/lab.js';

const FORMER = { monitor: M(7), server: S(7), atUnixMs: 1_767_225_600_000 };

/** The members are 5, 6 and 7, and 8 is being added. */
const joint = (change: Partial<GroupState> = {}): GroupState =>
  groupStateOf({
    version: 2,
    next: { order: [S(5), S(6), S(7), S(8)], voters: [M(5), M(6), M(7), M(8)], former: [] },
    ...change,
  });

/** Only 5 and 6 are members: 7 was removed. */
const without7 = (change: Partial<GroupState> = {}): GroupState =>
  groupStateOf({ version: 3, order: [S(5), S(6)], voters: [M(5), M(6)], former: [FORMER], ...change });

describe('a group state with next members', () => {
  const next = (order: readonly number[], voters: readonly number[]) => ({
    next: { order: order.map(S), voters: voters.map(M), former: [] },
  });
  const rows: readonly [string, GroupState, boolean][] = [
    ['one voter more', joint(), true],
    ['one voter fewer', joint({ next: { order: [S(5), S(6)], voters: [M(5), M(6)], former: [FORMER] } }), true],
    ['two voters more', joint(next([5], [5, 6, 7, 8, 9])), false],
    ['one voter replaced by another', joint(next([5], [5, 6, 8])), false],
    ['a master that is not among the next servers', joint(next([6], [5, 6, 7])), false],
    ['no next voters', joint({ voters: [M(5)], ...next([5], []) }), false],
    ['a duplicate voter', joint({ voters: [M(5), M(5), M(6)] }), false],
  ];
  for (const [what, groupState, isRight] of rows) {
    it(`is ${isRight ? 'valid' : 'invalid'} with ${what}`, () => expect(isWellFormed(groupState)).to.equal(isRight));
  }

  it('has old and new majorities that share a voter, for every number of voters', () => {
    for (let size = 1; size <= 5; size++) {
      const old = Array.from({ length: size }, (_, n) => M(n + 5));
      const all = [...old, M(20)];
      expect(isOneStep(old, all)).to.equal(true);
      for (const a of majorities(old))
        for (const b of majorities(all)) expect(a.some((voter) => b.includes(voter))).to.equal(true);
    }
  });
});

describe('a monitor, while the voters change,', () => {
  it('is elected by a majority of the old voters and a majority of the new ones', () => {
    const lab = electing();
    expect(lab.hear(5, granted()).leadership).to.equal('campaigning');
    expect(lab.hear(8, granted()).leadership).not.to.equal('campaigning');
  });

  it('counts no vote of a monitor that is neither an old nor a new voter', () => {
    const lab = electing();
    expect(lab.hear(5, granted()).hear(9, granted()).leadership).to.equal('campaigning');
  });

  it('links with the next voters', () => {
    const lab = Lab.healthy().learn(5, joint());
    expect(lab.wanted('link').at(-1)).to.deep.equal({ kind: 'link', peer: M(8), isFormer: false });
  });

  it('keeps the link with a removed monitor, so that this monitor can hear of its removal', () => {
    const lab = Lab.healthy().learn(5, without7());
    expect(lab.wanted('link').at(-1)).to.deep.equal({ kind: 'link', peer: M(7), isFormer: true });
    expect(lab.wanted('detach')).to.deep.equal([{ kind: 'detach', server: S(7) }]);
    expect(lab.emitted()).to.include('memberRemoved');
  });
});

describe('a group state from a non-member', () => {
  /** The group state of 6 has only 5 and 6 as voters. */
  const versionAfter = (from: number, voters: readonly number[]) => {
    const groupState = groupStateOf({ version: 9, voters: voters.map(M) });
    return Lab.healthy().learn(5, without7()).learn(from, groupState).state.record.groupState?.version;
  };

  it('is adopted if it names both monitors, since this one may have learned an old state after losing its disk', () => {
    expect(versionAfter(7, [5, 6, 7])).to.equal(9);
  });

  it('is ignored if it does not name the sender', () => {
    expect(versionAfter(8, [5, 6, 7])).to.equal(3);
  });
});

describe('a candidate that learns of other voters', () => {
  const learning = (epoch: number): Lab => {
    const lab = Lab.healthy({ self: 5, settings: { quorum: null } }).askOrder(5, 7, 6);
    expect(lab.leadership).to.equal('campaigning');
    const former = [6, 7].map((n) => ({ ...FORMER, monitor: M(n), server: S(n) }));
    return lab.learn(6, groupStateOf({ epoch: E(epoch), version: 5, voters: [M(5)], former }));
  };

  it('does not lead an epoch in which another monitor was elected and left it as the only voter', () => {
    expect(learning(2).emitted()).not.to.include('leaderElected');
  });

  it('asks those voters, in a new epoch', () => {
    const lab = learning(1);
    const elected = lab.wanted('event').flatMap(({ event }) => (event.kind === 'leaderElected' ? event.epoch : []));
    expect(elected).to.deep.equal([3]);
  });
});

describe('a new member that is the only monitor to have stored the change that adds it', () => {
  const ask = (groupState: GroupState): Lab =>
    Lab.healthy().hear(8, { kind: 'voteRequest', epoch: E(2), purpose: 'change', groupState });

  it('notifies the voters about the change when it asks for votes', () => {
    const lab = ask(joint());
    expect(lab.state.record.groupState).to.deep.equal(joint());
    expect(lab.sent('vote')).to.have.length(1);
  });

  const rows: readonly [string, Partial<GroupState>][] = [
    ['changes other voters', { voters: [M(5), M(6), M(8)] }],
    ['is older than the group state of the voters', { epoch: E(0) }],
    ['does not add it', { next: { order: [S(5)], voters: [M(5), M(6), M(7), M(9)], former: [] } }],
  ];
  for (const [what, change] of rows) {
    it(`is ignored when the change ${what}`, () => {
      const lab = ask(joint(change));
      expect(lab.state.record.groupState).to.deep.equal(groupStateOf());
      expect(lab.sent('vote')).to.deep.equal([]);
    });
  }
});

describe('a leader that changes the members', () => {
  it('cancels the change when a voter that is bound by an old promise does not store it in time', () => {
    const lab = Lab.healthy({ self: 5, settings: { quorum: null } });
    lab.ask({ kind: 'remove', monitor: M(7), server: S(7) }).passHealthy(50);
    vote(lab, true);
    const [epoch, version] = [E(2), { epoch: E(2), version: 2 }];
    for (let passedMs = 0; passedMs < 3000; passedMs += 50) {
      lab.pass(50).answerProbes();
      for (const n of [6, 7]) lab.hear(n, heartbeatOf({ promised: epoch, version }));
      lab.hear(6, { kind: 'written', epoch, version: 2, isStored: false, promised: epoch });
    }
    const nextVoters = lab.sent('write').map(({ groupState }) => groupState.next?.voters.length ?? null);
    expect(nextVoters).to.include.members([2, null]);
    expect(lab.state.record.groupState).to.deep.include({ version: 3, voters: [M(5), M(6), M(7)], next: null });
    expect(lab.answer()).to.include({ code: 'E_NO_QUORUM' });
  });
});

describe('a voter that promised a lease', () => {
  const promised = (): Lab =>
    Lab.healthy({ self: 6 })
      .passHealthy(1100)
      .hear(5, heartbeatOf({ lease: { lengthMs: 1000 } }));

  it('stores a change to the voter set under which it promised', () => {
    const lab = promised().hearWrite(5, joint());
    expect(lab.sent('written').at(-1)?.isStored).to.equal(true);
  });

  it('stores a change to any other voter set only after the promise has expired', () => {
    const next = { order: [S(5)], voters: [5, 6, 7, 8, 9].map(M), former: [] };
    const later = joint({ version: 4, voters: [5, 6, 7, 8].map(M), next });
    const lab = promised();
    expect(isBoundByFormerVoters(lab.state, later)).to.equal(true);
    lab.hearWrite(5, later);
    expect(lab.sent('written').at(-1)?.isStored).to.equal(false);
    lab.pass(1100).hearWrite(5, later);
    expect(lab.sent('written').at(-1)?.isStored).to.equal(true);
  });

  it('remembers the promise of older voters when the local monitor renews its lease after a first change', () => {
    const [four, five] = [[5, 6, 7, 8].map(M), [5, 6, 7, 8, 9].map(M)];
    const lab = promised().learn(5, joint({ version: 3, voters: four, next: null }));
    lab.pass(300).hear(5, heartbeatOf({ version: { epoch: E(1), version: 3 }, lease: { lengthMs: 1000 } }));
    expect(lab.state.promises.given?.groupState.version).to.equal(3);
    const second = joint({ version: 4, voters: four, next: { order: [S(5)], voters: five, former: [] } });
    lab.hearWrite(5, second);
    expect(lab.sent('written').at(-1)?.isStored).to.equal(false);
    lab.pass(710).hearWrite(5, second);
    expect(lab.sent('written').at(-1)?.isStored).to.equal(true);
  });

  it('stores no change of voters while a lease from before its restart may still run', () => {
    const lab = Lab.healthy({ self: 6, record: recordOf({ longestLeaseMs: 1000 }) });
    lab.hearWrite(5, joint());
    expect(lab.sent('written').at(-1)?.isStored).to.equal(false);
  });
});

describe('a removed host', () => {
  const removed = (settings: Partial<CoreConfig> = {}): Lab =>
    Lab.healthy({ self: 7, settings: { ...settings } }).learn(5, without7());

  it('reports its removal, and the command that adds it again', () => {
    const lab = removed();
    expect(lab.emitted().filter((name) => name === 'hostRemoved')).to.have.length(1);
    const [reported] = lab
      .wanted('event')
      .flatMap(({ event }) => (event.kind === 'hostRemoved' ? [eventDetail(event)] : []));
    expect(reported)
      .to.include('removed from group telemetry at 2026-01-01T00:00:00Z')
      .and.to.include('ts add host 10.0.0.7');
  });

  for (const actsFrom of ['anywhere', 'own-host'] as const) {
    it(`fences its server when it comes back as a master, with actsFrom: ${actsFrom}`, () => {
      const lab = removed({ actsFrom }).performed('fence', 7);
      lab.take();
      lab
        .pass(600)
        .see(7, reportOf('master', { isFenced: false }))
        .pass(100);
      expect(lab.wanted('fence').map(({ server }) => server)).to.include(S(7));
    });
  }

  it('does not vote and accepts no request', () => {
    const lab = removed();
    lab.hear(5, { kind: 'voteRequest', epoch: E(9), purpose: 'change', groupState: null });
    expect(lab.sent('vote').at(-1)?.isGranted).to.equal(false);
    expect(lab.ask({ kind: 'failover', acceptLossBytes: 0 }).answer()).to.include({ code: 'E_NOT_MEMBER' });
  });

  it('is ignored by the others, but gets the group state from them', () => {
    const lab = Lab.healthy({ record: recordOf({ groupState: without7() }) }).link(7);
    lab.take();
    lab.hear(7, heartbeatOf({ promised: E(500), leads: E(500) }));
    lab.hearWrite(7, groupStateOf({ epoch: E(2), version: 9 }));
    lab.learn(7, groupStateOf({ version: 2 }));
    expect(lab.state.record.groupState).to.deep.equal(without7());
    expect(lab.sent('groupState')).to.deep.equal([{ kind: 'groupState', groupState: without7() }]);
    expect(lab.sent('written')).to.deep.equal([]);
  });
});

/** Monitor 6 asks for votes while a voter is being added. */
function electing(): Lab {
  const lab = new Lab({ self: 6, record: recordOf({ groupState: joint() }), settings: { quorum: null } });
  const heartbeat = heartbeatOf({ version: { epoch: E(1), version: 2 } });
  for (const n of [5, 7, 8]) lab.link(n).hear(n, heartbeat);
  lab.seeAll();
  for (let waitedMs = 0; waitedMs < 2000 && lab.leadership !== 'campaigning'; waitedMs += 50) {
    lab.pass(50).answerProbes();
    for (const n of [5, 7, 8]) lab.hear(n, heartbeat);
  }
  expect(lab.leadership).to.equal('campaigning');
  return lab;
}

function granted() {
  return voteOf(E(2), { groupState: joint() });
}

function majorities<T>(all: readonly T[]): readonly (readonly T[])[] {
  const subsets = all.reduce<readonly (readonly T[])[]>(
    (known, each) => [...known, ...known.map((set) => [...set, each])],
    [[]],
  );
  return subsets.filter((set) => set.length * 2 > all.length);
}

describe('a change of the members after the lease was shortened', () => {
  it('waits for restarted voters, which are bound by the longer lease on their disks', () => {
    const leaseOf = (lengthMs: number) => ({ lease: { lengthMs, marginMs: 100 } });
    const world = new World({ monitors: 4, servers: 4, settings: leaseOf(5000) });
    world.run(3000);
    for (const n of [5, 6, 7, 8]) world.reconfigure(n, leaseOf(3000));
    for (const n of [6, 7]) world.kill(n);
    for (const n of [6, 7]) world.start(n);
    world.run(300);
    world.request(5, 'r', { kind: 'remove', monitor: M(8), server: S(8) });
    world.runUntil('an answer', () => world.answers.has('r'));
    expect(world.answers.get('r')).to.include({ isDone: true });
  });
});

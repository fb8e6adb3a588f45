import { expect } from 'chai';
import { E, Lab, M, S, heartbeatOf, recordOf, groupStateOf } from '../../kit/worlds/lab.js';
import { inFailover } from '../../kit/worlds/leadership-lab.js';

describe('a monitor whose peers were restored from a backup, copied or misconfigured', () => {
  it('does not adopt the group state of another group, and notifies the operator', () => {
    const lab = Lab.healthy({ self: 6 });
    const [order, voters] = [[101, 102, 103].map(S), [101, 102, 103].map(M)];
    lab.learn(7, groupStateOf({ epoch: E(50), version: 80, master: S(101), order, voters }));
    expect(lab.state.record.groupState?.voters).to.deep.equal([M(5), M(6), M(7)]);
    expect(lab.notes().join()).to.include('have conflicting group states');
  });

  it('notifies the operator that a peer has another master in the same version of the group state', () => {
    const lab = Lab.healthy({ self: 6 }).hear(7, heartbeatOf({ master: S(7) }));
    expect(lab.notes().join()).to.include(`Monitors ${M(6)} and ${M(7)} have conflicting group states`);
  });

  it('accepts a group state that shows its own removal', () => {
    const former = [{ monitor: M(6), server: S(6), atUnixMs: 1 }];
    const groupState = groupStateOf({ epoch: E(2), version: 2, order: [S(5), S(7)], voters: [M(5), M(7)], former });
    const lab = Lab.healthy({ self: 6 }).learn(7, groupState);
    expect(lab.state.record.groupState?.version).to.equal(2);
  });

  it('accepts the withdrawal of its own addition, so that it can be added again', () => {
    const before = { order: [S(5), S(7)], voters: [M(5), M(7)], former: [] };
    const next = { order: [5, 7, 6].map(S), voters: [5, 7, 6].map(M), former: [] };
    const lab = Lab.healthy({ self: 6 });
    lab.learn(5, groupStateOf({ ...before, epoch: E(2), version: 2, next }));
    lab.learn(5, groupStateOf({ ...before, epoch: E(2), version: 3 }));
    expect(lab.state.record.groupState).to.include({ version: 3, next: null });
    expect(lab.notes().join()).not.to.include('conflicting');
  });

  it('keeps its vote when it starts again without persistent state', () => {
    const version = { epoch: E(4), version: 4 };
    const groupState = groupStateOf(version);
    const lab = new Lab({ self: 6, record: recordOf({ promised: E(5), votedFor: M(6), groupState }) });
    const beat = { promised: E(4), durableEpoch: E(4), version };
    lab.link(7);
    lab.hear(7, heartbeatOf({ ...beat, echoes: [{ monitor: M(6), seq: 1, heldMs: 0, durableEpoch: E(9) }] }));
    expect(lab.state.isRecovering).to.equal(true);
    lab.lose(7).pass(1000);
    for (const n of [7, 5]) lab.link(n).hear(n, heartbeatOf(beat));
    lab.pass(2000);
    expect(lab.state.isRecovering).to.equal(false);
    expect(lab.state.record).to.include({ promised: E(5), votedFor: M(6) });
  });

  it('continues leading when a voter refuses its group state because of an impossible epoch', () => {
    const lab = inFailover();
    const { epoch, version } = lab.state.record.groupState ?? groupStateOf();
    lab.hear(5, { kind: 'written', epoch, version, isStored: false, promised: E(6_000_000_000) });
    expect(lab.leadership).to.equal('recording');
  });

  it('ignores a group state of another monitor in the epoch that it leads', () => {
    const lab = inFailover();
    const { groupState } = lab.state.record;
    if (groupState === null) throw new TypeError('there is no group state');
    const { epoch, version } = groupState;
    lab.hear(7, { kind: 'written', epoch, version, isStored: true, promised: epoch });
    expect(lab.leadership).to.equal('promoting');
    lab.learn(7, { ...groupState, version: version + 1, phase: 'stable', target: null });
    expect(lab.state.record.groupState).to.include({ version, phase: 'promoting' });
  });

  it('reports a peer only once, even if each of its requests has another impossible epoch', () => {
    const lab = Lab.healthy({ self: 6 });
    lab.take();
    for (let n = 0; n < 10; n++)
      lab.hear(7, { kind: 'voteRequest', epoch: E(9e14 + n), purpose: 'failover', groupState: null });
    expect(lab.emitted()).to.deep.equal(['epochIgnored']);
  });

  it('reports which peer it ignores because of an impossible epoch', () => {
    const lab = Lab.healthy({ self: 6 });
    for (let n = 0; n < 10; n++) lab.meet({}, { promised: E(9e14) }).pass(500);
    expect(lab.notes().join()).to.include(`${M(7)} is ignored: it reported the implausible epoch 900000000000000`);
  });

  it('asks for no lease when it cannot log in to its server', () => {
    const lockedOut = new Lab({ self: 5 }).meet();
    lockedOut.see(5, { kind: 'faulty', fault: 'wrong-password', detail: 'WRONGPASS' }).pass(2000);
    expect(lockedOut.sent('heartbeat').at(-1)?.lease).to.equal(null);
  });
});

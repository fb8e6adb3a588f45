import { expect } from 'chai';
import { E, Lab, M, S, heartbeatOf, groupStateOf } from '../../../kit/worlds/lab.js';

describe('a monitor without persistent state', () => {
  const noStateBeat = { promised: E(0), version: null, muted: { kind: 'noState' } } as const;

  it('votes again once it has heard from enough monitors and earlier elections have ended, and promises their highest epoch', () => {
    const lab = new Lab({ record: null });
    lab.link(5).hear(5, heartbeatOf({ promised: E(4) }));
    lab.learn(5, groupStateOf());
    expect(lab.state.isRecovering).to.equal(true);
    lab.link(7).hear(7, heartbeatOf({ promised: E(9) }));
    expect(lab.state.isRecovering).to.equal(true);
    lab.pass(lab.state.periods.electionMs);
    lab.hear(5, heartbeatOf({ promised: E(4) })).hear(7, heartbeatOf({ promised: E(9) }));
    expect(lab.state.isRecovering).to.equal(false);
    expect(lab.state.record).to.include({ promised: 9, votedFor: null });
    expect(lab.wanted('persist').at(-1)?.record.promised).to.equal(9);
  });

  it('does not vote again when it has heard only from former voters, which may not know its last vote', () => {
    const lab = new Lab({ record: null, self: 7, settings: { quorum: null } });
    const version = { epoch: E(4), version: 11 };
    for (const n of [5, 6]) lab.link(n);
    lab.pass(lab.state.periods.electionMs + 50);
    for (const n of [5, 6]) lab.hear(n, heartbeatOf({ promised: E(4), version }));
    lab.learn(5, groupStateOf({ ...version, voters: [M(7), M(8), M(9)] }));
    expect(lab.state.isRecovering).to.equal(true);
    for (const n of [8, 9]) lab.link(n).hear(n, heartbeatOf({ promised: E(10), version }));
    expect(lab.state.isRecovering).to.equal(false);
    expect(lab.state.record).to.include({ promised: 10, votedFor: null });
  });

  it('starts a new group when the other monitors have no persistent state either', () => {
    const lab = new Lab({ record: null });
    lab.meet(noStateBeat, noStateBeat);
    expect(lab.state.isRecovering).to.equal(false);
  });

  it('learns the group state, but does not lead and accepts no request', () => {
    const lab = new Lab({ record: null });
    lab.link(5).hear(5, heartbeatOf());
    lab.learn(5, groupStateOf()).seeAll();
    lab.askOrder(6, 5, 7);
    lab.hear(5, { kind: 'request', id: 'x', change: { kind: 'failover', acceptLossBytes: 0 } });
    expect(lab.state.record.groupState).to.deep.equal(groupStateOf());
    expect(lab.sent('voteRequest')).to.have.length(0);
    expect(lab.sent('response')[0]?.outcome).to.include({ kind: 'monitorMuted' });
  });

  it('acknowledges no write', () => {
    const lab = new Lab({ record: null });
    lab.hearWrite(5, groupStateOf());
    expect(lab.sent('written')).to.have.length(0);
  });

  it('votes immediately when it is the only voter', () => {
    const lab = new Lab({ record: null, settings: { voters: [M(6)], quorum: 1 } });
    lab.pass(10);
    expect(lab.state.isRecovering).to.equal(false);
  });
});

describe('a monitor whose disk fails', () => {
  const FULL = { kind: 'diskFailed', reason: 'ENOSPC' };
  const muted = (): Lab => Lab.healthy().failDisk();

  it('reports this once, and notifies the others that it cannot vote', () => {
    const lab = muted().failDisk();
    expect(lab.emitted().filter((name) => name === 'monitorMuted')).to.have.length(1);
    expect(lab.sent('heartbeat').at(-1)).to.deep.include({ promised: 1, muted: FULL });
  });

  it('sends the others the epoch that it has promised, even if that promise is not on its disk', () => {
    const lab = muted().learn(7, groupStateOf({ epoch: E(2), version: 2 }));
    expect(lab.sent('heartbeat').at(-1)).to.deep.include({ promised: 2, durableEpoch: 1, muted: FULL });
  });

  it('tries to write again every second, and votes again when that succeeds', () => {
    const lab = muted();
    lab.take();
    lab.passHealthy(2100);
    expect(lab.wanted('persist')).to.have.length(2);
    lab.feed({ kind: 'persisted', record: lab.state.record });
    expect(lab.emitted()).to.include('monitorUnmuted');
    expect(lab.state.muted).to.equal(null);
  });

  it('still learns which server is the master, and writes that to disk with the next attempt', () => {
    const lab = muted();
    lab.take();
    const groupState = groupStateOf({ epoch: E(2), version: 3, master: S(7) });
    lab.learn(7, groupState);
    expect(lab.wanted('persist')).to.have.length(0);
    expect(lab.hearServing(7).emitted()).to.include('masterChanged');
    lab.passHealthy(1000);
    expect(lab.wanted('persist')[0]?.record.groupState).to.deep.equal(groupState);
  });

  it('stays muted until its newest record is on disk', () => {
    const lab = muted();
    const { record } = lab.state;
    lab.learn(7, groupStateOf({ epoch: E(2), version: 3, master: S(7) }));
    lab.take();
    lab.feed({ kind: 'persisted', record });
    expect(lab.state.muted).to.deep.equal(FULL);
    const [retry] = lab.wanted('persist');
    expect(retry?.record.promised).to.equal(2);
    lab.feed({ kind: 'persisted', record: retry?.record ?? record });
    expect(lab.state.muted).to.equal(null);
    expect(lab.sent('heartbeat').at(-1)).to.include({ promised: 2, muted: null });
  });

  it('stops leading', () => {
    const lab = Lab.healthy({ self: 5 });
    lab.askOrder(6, 5, 7);
    expect(lab.leadership).to.equal('campaigning');
    lab.failDisk('EROFS');
    expect(lab.leadership).to.equal('idle');
  });

  it('forwards requests to a monitor that can vote', () => {
    const lab = Lab.healthy({ self: 5 }).failDisk('EROFS');
    lab.askOrder(6, 5, 7);
    expect(lab.sent('request')).to.have.length(1);
  });
});

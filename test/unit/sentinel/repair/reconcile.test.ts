import { expect } from 'chai';
import { E, Lab, M, S, heartbeatOf, recordOf, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';
import { inSwitchover } from '../../../kit/worlds/leadership-lab.js';

const MISDIRECTED = reportOf('replica', { upstream: { master: S(9), isLinked: true, downMs: 0, isSyncing: false } });

/** Replica 6 follows a non-member. */
function stray(self: number): Lab {
  const lab = Lab.healthy({ self }).see(6, MISDIRECTED);
  lab.take();
  return lab;
}

describe('reconciling servers', () => {
  it('the local monitor makes a replica of a non-member follow the master after a delay, and disconnects its clients', () => {
    const lab = stray(6).passHealthy(490);
    expect(lab.wanted('follow')).to.have.length(0);
    lab.passHealthy(20);
    expect(lab.wanted('follow')).to.deep.equal([{ kind: 'follow', server: S(6), master: S(5), keepsClients: false }]);
    expect(lab.emitted()).to.include('replicaCorrected');
  });

  it('a leader that returns from a partition ignores the heartbeats that were queued in it, however many', () => {
    const lab = inSwitchover('leading');
    const { epoch = E(0), version = 0 } = lab.state.record.groupState ?? {};
    const old = { version: { epoch, version }, promised: epoch, master: S(6) };
    for (const n of [6, 7]) lab.cut(n);
    lab.see(7, MISDIRECTED).take();
    for (let n = 0; n < 40; n++) lab.pass(50).meet(old, old).answerProbes();
    expect(lab.wanted('follow')).to.deep.equal([]);
    lab.meet({ ...old, ...lab.echo() }, old);
    expect(lab.wanted('follow').map(({ server }) => server)).to.include(S(7));
  });

  it('an old master that came back is turned into a replica', () => {
    const lab = Lab.healthy({ self: 6 })
      .performed('fence', 6)
      .see(6, reportOf('master', { isFenced: true }))
      .passHealthy(510);
    expect(lab.wanted('follow')).to.have.length(1);
    expect(lab.emitted()).to.include('serverDemoted');
  });

  it('the other monitors leave this to the server’s local monitor while it is present', () => {
    const lab = stray(5).passHealthy(2000);
    expect(lab.wanted('follow')).to.have.length(0);
  });

  it('the master’s local monitor does it when the server’s local monitor is absent', () => {
    const lab = stray(5);
    lab.lose(6);
    for (let n = 0; n < 20; n++) {
      lab.hear(7, echoing(lab)).see(5, reportOf('master')).see(6, MISDIRECTED).pass(50);
    }
    expect(lab.wanted('follow')).to.have.length(1);
  });

  it('repeats the command after five seconds, not before', () => {
    const lab = stray(6).passHealthy(5400);
    expect(lab.wanted('follow')).to.have.length(1);
    lab.passHealthy(200);
    expect(lab.wanted('follow')).to.have.length(2);
  });

  it('ends when the server is linked to the master', () => {
    const lab = stray(6).passHealthy(600);
    lab.see(6, reportOf('replica'));
    expect(lab.emitted()).to.include('replicaConnected');
    expect(lab.state.corrections.size).to.equal(0);
  });

  it('repoints no more replicas at a time than may sync from the master', () => {
    const lab = Lab.healthy({ self: 5, settings: { parallelSyncs: 1 } });
    lab.lose(6).lose(7);
    peerOf(lab).heardAtMs = lab.now;
    for (let n = 0; n < 30; n++) {
      Object.assign(peerOf(lab), {
        isLinked: true,
        heardAtMs: lab.now,
        heartbeatAtMs: lab.now,
        heartbeat: echoing(lab),
      });
      for (const server of [6, 7]) lab.see(server, MISDIRECTED);
      lab.see(5, reportOf('master')).pass(50);
    }
    const repointed = lab.wanted('follow').map(({ server }) => server);
    expect(new Set(repointed).size).to.equal(1);
  });

  it('waits while a change is in progress, and without a quorum', () => {
    const changing = new Lab({ record: recordOf({ groupState: groupStateOf({ phase: 'promoting', target: S(7) }) }) });
    changing.meet().see(6, MISDIRECTED);
    const alone = stray(6).lose(5).lose(7).pass(3000);
    for (const lab of [changing, alone]) expect(lab.wanted('follow')).to.have.length(0);
  });

  it('continues when the disk of this monitor has failed, but not when it has lost its persistent state', () => {
    const mute = stray(6).failDisk('EIO').passHealthy(900);
    expect(mute.wanted('follow')).to.have.length(1);
    const forgetful = stray(6).lose(5);
    const echoes = [{ monitor: M(6), seq: 0, heldMs: 0, durableEpoch: E(2) }];
    for (let n = 0; n < 20; n++) forgetful.hear(7, heartbeatOf({ echoes })).answerProbes().pass(50);
    expect(forgetful.wanted('follow')).to.have.length(0);
  });

  it('leaves a server alone that does not respond', () => {
    const lab = stray(6).see(6, { kind: 'silent' }).pass(600);
    expect(lab.wanted('follow')).to.have.length(0);
  });
});

/** The heartbeat of a peer that has received all of this monitor's, and sees no server. */
function echoing(lab: Lab) {
  return heartbeatOf({ ...lab.echo(), views: [] });
}

function peerOf(lab: Lab) {
  const peer = lab.state.peers.get(M(7));
  if (peer === undefined) throw new Error('no peer 7');
  return peer;
}

import { expect } from 'chai';
import { hasOneMaster, isHealthy } from '../../../tools/simulator/model/group-health.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { E, Lab, M, S, at, reportOf, voteOf } from '../../kit/worlds/lab.js';
import { startFenced, formedWorld } from '../../kit/worlds/world-steps.js';

const lease = { lengthMs: 500, marginMs: 100 };

describe('a master that lost its lease because of an election that nobody won', () => {
  it('is confirmed by its local monitor, in a higher epoch than the voters have promised', () => {
    const lab = fenced();
    lab.meet({ promised: E(3) }, { promised: E(3) });
    for (let n = 0; n < 4; n++) lab.pass(30).answerProbes();
    expect(lab.sent('voteRequest')[0]).to.include({ epoch: 4, purpose: 'change' });
    for (const n of [6, 7]) lab.hear(n, voteOf(E(4)));
    const [write] = lab.sent('write');
    expect(write?.groupState).to.include({ epoch: 4, version: 2, phase: 'stable', master: S(5), target: null });
  });

  it('is not confirmed while no voter has promised a later epoch', () => {
    const lab = fenced();
    for (let n = 0; n < 8; n++) lab.meet().pass(30).answerProbes();
    expect(lab.sent('voteRequest')).to.deep.equal([]);
  });

  it('is confirmed although voters consider it down, because it has been fenced for a long time', () => {
    const lab = Lab.healthy({ self: 6, settings: { lease, quorum: 1 } }).passHealthy(1600);
    lab.see(5, reportOf('master', { isFenced: true }));
    for (let n = 0; n < 40 && !lab.state.isOdown; n++) lab.pass(50).meet().answerProbes();
    expect(lab.state.isOdown).to.equal(true);
    lab.take();
    lab.hear(5, { kind: 'voteRequest', epoch: E(9), purpose: 'change', groupState: null });
    expect(lab.sent('vote')[0]).to.include({ epoch: 9, refusal: null, isGranted: true });
  });

  it('gets its lease back although half of the voters have promised a later epoch', () => {
    const prepare = (made: World) => startFenced(made, 1000);
    const world = formedWorld({ monitors: 4, servers: 3, settings: { lease, quorum: 2 }, prepare }, 1000);
    for (const n of [6, 7]) {
      const message = { kind: 'voteRequest', epoch: E(3), purpose: 'change', groupState: null } as const;
      world.feed(n, { kind: 'received', from: M(5), message: { kind: 'release', seq: Number.MAX_SAFE_INTEGER } });
      world.feed(n, { kind: 'received', from: M(8), message });
    }
    world.runUntil('the lease is lost', () => !hasOneMaster(world), 3000);
    world.runUntil('the group is healthy again', () => isHealthy(world), 3000);
    expect(world.server(5).isWritable).to.equal(true);
  });
});

describe('a master that was fenced after its local monitor had unfenced it', () => {
  it('is unfenced again', () => {
    const lab = Lab.healthy({ self: 5, settings: { lease } }).passHealthy(300);
    lab.grantLease();
    lab.performed('unfence', 5);
    lab.take();
    for (let n = 0; n < 6; n++) {
      lab.pass(25).see(5, reportOf('master', { isFenced: true }));
      lab.grantLease();
    }
    expect(lab.wanted('unfence').length).to.be.above(0);
  });
});

/** The master's local monitor after its lease has expired. The server is fenced, and everything else is healthy. */
function fenced(): Lab {
  const lab = Lab.healthy({ self: 5, settings: { lease } }).passHealthy(700);
  for (let n = 0; n < 4; n++) lab.pass(30).answerProbes();
  lab.performed('fence', 5);
  const report = reportOf('master', { isFenced: true, position: at(1000) });
  lab.see(5, report);
  lab.take();
  return lab;
}

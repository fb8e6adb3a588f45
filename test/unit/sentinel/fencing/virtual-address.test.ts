import { expect } from 'chai';
import { inspect } from '../../../../sentinel/core.js';
import { E, Lab, M, S, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';
import { stored, vote } from '../../../kit/worlds/leadership-lab.js';

const settings = { hasVirtualAddress: true };
type AddressAction = 'claimVirtualAddress' | 'releaseVirtualAddress';

/** The master's local monitor, whose server is about to be unfenced. */
function localMonitor(): Lab {
  return Lab.healthy({ self: 5, settings }).passHealthy(300).grantLease();
}

/** The same local monitor with an unfenced server and the addresses on its host. */
function holder(): Lab {
  const lab = localMonitor().performed('unfence', 5);
  addressed(lab, 'claimVirtualAddress');
  lab.take();
  return lab;
}

function addressed(lab: Lab, action: AddressAction, isDone = true): void {
  lab.feed({ kind: 'virtualAddressMoved', action, result: isDone ? { isDone } : { isDone, reason: 'no permission' } });
}

describe('the virtual addresses of a group', () => {
  it('are claimed when the server of the local monitor is unfenced, and not before', () => {
    const lab = localMonitor();
    expect(lab.wanted('claimVirtualAddress')).to.deep.equal([]);
    lab.performed('unfence', 5);
    const [claim, ...more] = lab.wanted('claimVirtualAddress');
    expect(more).to.deep.equal([]);
    expect(claim?.untilMs).to.equal(lab.state.lease.heldUntilMs - 200);
  });

  it('are prepared once on the host of the next master, and on no other host', () => {
    const groupState = groupStateOf({ epoch: E(2), version: 2, phase: 'promoting', target: S(6) });
    const target = Lab.healthy({ self: 6, settings }).learn(7, groupState).passHealthy(100);
    expect(target.wanted('prepareVirtualAddress')).to.have.length(1);
    const other = Lab.healthy({ self: 7, settings }).learn(6, groupState).passHealthy(100);
    expect(other.wanted('prepareVirtualAddress')).to.deep.equal([]);
  });

  it('are prepared again when a fenced server is unfenced', () => {
    expect(localMonitor().wanted('prepareVirtualAddress')).to.have.length(1);
    const lab = holder();
    lab.passWithoutVoters(800);
    addressed(lab, 'releaseVirtualAddress');
    lab.performed('fence', 5);
    lab.take();
    lab.grantLease();
    expect(lab.wanted('prepareVirtualAddress')).to.have.length(1);
  });

  it('are reported when they are on the host', () => {
    const lab = localMonitor().performed('unfence', 5);
    expect(inspect(lab.state).virtualAddress).to.equal('claiming');
    addressed(lab, 'claimVirtualAddress');
    expect(inspect(lab.state).virtualAddress).to.equal('held');
    expect(lab.emitted()).to.include('addressAcquired');
  });

  it('are extended whenever the lease is renewed', () => {
    const lab = holder();
    const before = lab.state.virtualAddress.untilMs;
    lab.passWithoutVoters(250);
    expect(lab.wanted('claimVirtualAddress')).to.deep.equal([]);
    lab.grantLease();
    expect(lab.wanted('claimVirtualAddress').at(-1)?.untilMs).to.be.greaterThan(before + 100);
    expect(lab.wanted('claimVirtualAddress').at(-1)?.untilMs).to.equal(lab.state.lease.heldUntilMs - 200);
  });

  it('are released together with the fence, before the lease expires', () => {
    const lab = holder();
    lab.passWithoutVoters(500);
    expect(lab.wanted('releaseVirtualAddress')).to.deep.equal([]);
    lab.passWithoutVoters(300);
    expect(lab.wanted('releaseVirtualAddress')).to.deep.equal([{ kind: 'releaseVirtualAddress', timeoutMs: 200 }]);
    expect(lab.now).to.be.below(lab.state.lease.heldUntilMs);
    addressed(lab, 'releaseVirtualAddress');
    expect(lab.emitted()).to.include('addressReleased');
    expect(inspect(lab.state).virtualAddress).to.equal('free');
  });

  it('are released immediately after a suspension', () => {
    const lab = holder().feed({ kind: 'linked', peer: M(6) }, 5000);
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
  });

  it('are released immediately when another server is master', () => {
    const lab = holder().learn(6, groupStateOf({ epoch: E(2), version: 2, master: S(6) }));
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
  });

  it('are removed before the local monitor releases its lease', () => {
    const lab = holder();
    lab.see(5, { kind: 'refused' }).pass(10).see(5, { kind: 'refused' });
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
    expect(lab.sent('release')).to.deep.equal([]);
    addressed(lab, 'releaseVirtualAddress');
    expect(lab.sent('release').length).to.be.greaterThan(0);
  });

  it('that cannot be removed delay the release of the lease, and the removal is repeated', () => {
    const lab = holder();
    lab.see(5, { kind: 'refused' });
    addressed(lab, 'releaseVirtualAddress', false);
    expect(lab.emitted()).to.include('addressError');
    expect(lab.notes().join()).to.include('no permission');
    lab.take();
    lab.pass(100);
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
    expect(lab.sent('release')).to.deep.equal([]);
  });

  it('that could not be claimed are claimed again with the next lease, and the master stays unfenced', () => {
    const lab = localMonitor().performed('unfence', 5);
    addressed(lab, 'claimVirtualAddress', false);
    expect(lab.notes().join()).to.include('no permission');
    expect(lab.wanted('fence')).to.deep.equal([]);
    lab.take();
    lab.passWithoutVoters(250);
    lab.grantLease();
    expect(lab.wanted('claimVirtualAddress')).to.have.length(1);
    addressed(lab, 'claimVirtualAddress');
    expect(virtualAddressNotes(lab)).to.deep.equal([]);
  });

  it('stay while a restarted local monitor asks for its lease, and are released if it gets none', () => {
    const lab = Lab.healthy({ self: 5, settings });
    lab.passWithoutVoters(900);
    expect(lab.wanted('releaseVirtualAddress')).to.deep.equal([]);
    lab.passWithoutVoters(200);
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
  });

  it('stay while a restarted local monitor that has its lease unfences the server', () => {
    const lab = Lab.healthy({ self: 5, settings });
    lab.passWithoutVoters(900);
    lab.grantLease();
    lab.passWithoutVoters(200);
    expect(lab.state.fence.state).to.equal('unfencing');
    expect(lab.wanted('releaseVirtualAddress')).to.deep.equal([]);
  });

  it('are released at startup by every monitor other than the master’s local monitor', () => {
    const lab = new Lab({ self: 6, settings }).meet().seeAll();
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
    addressed(lab, 'releaseVirtualAddress');
    lab.take();
    expect(lab.passHealthy(600).wanted('releaseVirtualAddress')).to.deep.equal([]);
    expect(lab.emitted()).not.to.include('addressReleased');
  });

  it('are neither claimed nor released in a group that has none', () => {
    const lab = Lab.healthy({ self: 5 }).passHealthy(300);
    lab.grantLease();
    lab.performed('unfence', 5);
    lab.passWithoutVoters(800);
    expect([...lab.wanted('claimVirtualAddress'), ...lab.wanted('releaseVirtualAddress')]).to.deep.equal([]);
    expect(inspect(lab.state).virtualAddress).to.equal(null);
  });

  it('cause a note for a minute when another machine uses one of them', () => {
    const lab = holder().feed({ kind: 'addressConflict', text: 'it is claimed by 02:00:00:00:00:09' });
    expect(lab.emitted()).to.include('addressConflict');
    expect(lab.notes().join()).to.include('02:00:00:00:00:09');
    lab.passHealthy(61_000);
    expect(lab.notes().join()).not.to.include('02:00:00:00:00:09');
  });

  it('cause a note while something is wrong with them on this host, and one event', () => {
    const text = 'k.conf is not the file that was made';
    const lab = holder().feed({ kind: 'virtualAddressWarning', text }).feed({ kind: 'virtualAddressWarning', text });
    expect(lab.emitted().filter((name) => name === 'addressWarning')).to.have.length(1);
    lab.passHealthy(61_000);
    expect(virtualAddressNotes(lab)).to.deep.equal(['On 10.0.0.5 k.conf is not the file that was made.']);
    lab.feed({ kind: 'virtualAddressWarning', text: null });
    expect(lab.emitted()).to.include('addressWarningCleared');
    expect(virtualAddressNotes(lab)).to.deep.equal([]);
  });

  it('cause no warning on a host without a server', () => {
    const lab = new Lab({ self: 7, record: null, settings: { servers: [S(5), S(6)], hasVirtualAddress: true } });
    lab.feed({ kind: 'virtualAddressWarning', text: 'there is no interface eth0' });
    expect(lab.emitted()).to.not.include('addressWarning');
    expect(lab.notes().join()).to.not.include('eth0');
  });

  it('cause the same note on every monitor, whichever host has the problem', () => {
    const lab = holder().feed({ kind: 'virtualAddressWarning', text: 'eth0 is down' });
    const [sent] = lab.sent('heartbeat').slice(-1);
    expect(sent?.virtualAddressNotes).to.deep.equal([
      { kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'eth0 is down' },
    ]);
    const other = Lab.healthy({ self: 6, settings: { hasVirtualAddress: true } });
    other.meet({ virtualAddressNotes: sent?.virtualAddressNotes ?? [] }, {});
    expect(virtualAddressNotes(other)).to.deep.equal(['On 10.0.0.5 eth0 is down.']);
    other.meet({}, {});
    expect(virtualAddressNotes(other)).to.deep.equal([]);
  });

  it('cause a note for a minute after they were repaired', () => {
    const lab = holder().feed({ kind: 'addressRepaired', text: 'somebody took it away, it is back' });
    expect(lab.emitted()).to.include('addressRepaired');
    expect(virtualAddressNotes(lab)).to.deep.equal(['On 10.0.0.5: somebody took it away, it is back.']);
    lab.passHealthy(61_000);
    expect(virtualAddressNotes(lab)).to.deep.equal([]);
  });

  it('are released in a switchover when the old master is demoted, before the group state names the successor', () => {
    const lab = holder();
    demoting(lab);
    expect(lab.leadership).to.equal('demoting');
    expect(lab.wanted('releaseVirtualAddress')).to.deep.equal([]);
    lab.performed('follow', 5);
    expect(lab.leadership).to.equal('promoting');
    expect(lab.wanted('releaseVirtualAddress')).to.have.length(1);
    lab.performed('promote', 6);
    expect(lab.leadership).to.equal('promoting');
    addressed(lab, 'releaseVirtualAddress', false);
    lab.pass(60);
    expect(lab.leadership).to.equal('promoting');
    addressed(lab, 'releaseVirtualAddress');
    expect(lab.leadership).to.equal('committing');
    expect(lab.state.record.groupState?.master).to.equal(S(6));
  });

  it('cause a switchover to roll back when they cannot be removed', () => {
    const lab = holder();
    demoting(lab);
    lab.performed('follow', 5);
    lab.performed('promote', 6);
    lab.take();
    addressed(lab, 'releaseVirtualAddress', false);
    for (let n = 0; n < 20; n++) lab.pass(lab.state.config.switchoverTimeoutMs / 20).meet({}, {});
    expect(lab.leadership).to.equal('reverting');
    expect(lab.wanted('promote')).to.deep.include({ kind: 'promote', server: S(5), isReturn: true });
    lab.performed('promote', 5);
    stored(lab);
    lab.see(5, reportOf('master', { isFenced: false })).pass(1100);
    expect(lab.state.record.groupState).to.include({ phase: 'stable', master: S(5) });
    expect(lab.answer()).to.include({ isDone: false, code: 'E_ROLLED_BACK' });
  });
});

/** Runs a switchover to server 6 until the old master is told to follow. */
function demoting(lab: Lab): void {
  lab.askOrder(6, 5, 7);
  vote(lab, true);
  stored(lab);
  lab.pass(5).see(5, reportOf('master')).see(6, reportOf('replica')).pass(5);
  lab.performed('hold', 5);
  lab.see(6, reportOf('replica'));
}

/** All notes except the one about the lease, which is not renewed in these tests. */
function virtualAddressNotes(lab: Lab): readonly string[] {
  return lab.notes().filter((note) => !note.includes('refuses writes'));
}

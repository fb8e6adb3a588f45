import { expect } from 'chai';
import { healthOf } from '../../../../sentinel/state/state.js';
import { tick } from '../../../../sentinel/core.js';
import { watchdogCommand } from '../../../../sentinel/fencing/guard.js';
import { holdsLease } from '../../../../sentinel/lease/lease.js';
import { minReplicas } from '../../../../sentinel/members/members.js';
import { E, Lab, M, S, at, recordOf, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';

/** What all fences of these tests have in common. */
const FENCE = { kind: 'fence', lastResort: 'suspend' } as const;
const FAILED = { isDone: false, reason: 'no' } as const;

const unfencedMaster = (): Lab => Lab.serving({ settings: { minHealthyReplicas: null } });

/** The master's local monitor after its lease has run out, and it has fenced its server. */
function fencedMaster(): Lab {
  const lab = unfencedMaster().passWithoutVoters(800).performed('fence', 5);
  lab.take();
  return lab;
}

describe('the guard of the local server', () => {
  it('unfences the master under a lease, and not before', () => {
    const lab = Lab.healthy({ self: 5 });
    expect(lab.wanted('unfence')).to.have.length(0);
    lab.grantLease();
    expect(lab.wanted('unfence')).to.deep.equal([{ kind: 'unfence', server: S(5) }]);
  });

  it('fences a master whose watchdogs have all been broken for some time', () => {
    const fencesWith = (watchdog: 'failing' | 'lost') =>
      unfencedMaster().pass(10).see(5, reportOf('master', { watchdog })).wanted('fence');
    expect(fencesWith('failing')).to.have.length(0);
    expect(fencesWith('lost')).to.have.length(1);
  });

  it('fences before the lease expires, and unfences again once the lease is regained', () => {
    const lab = unfencedMaster();
    lab.passWithoutVoters(500);
    expect(lab.wanted('fence')).to.have.length(0);
    lab.passWithoutVoters(300);
    const [fence] = lab.wanted('fence');
    expect(fence).to.deep.equal({ ...FENCE, server: S(5), askMs: 90, timeoutMs: 200, keepsClients: false });
    expect(lab.now).to.be.below(lab.state.lease.heldUntilMs);
    lab.performed('fence', 5);
    lab.take();
    lab.grantLease();
    expect(lab.wanted('unfence')).to.have.length(1);
  });

  for (const [title, isAnswered, waitMs] of [
    ['fences a silent master only when it knows what the process does, even after a stall', true, 0],
    ['fences a silent master although the host does not tell what the process does', false, 300],
  ] as const) {
    it(title, () => {
      const lab = unfencedMaster();
      healthOf(lab.state, S(5)).unansweredSinceMs = lab.now - 2 * lab.state.config.downAfterMs;
      lab.pass(1);
      expect([lab.wanted('inspect').length, lab.wanted('fence').length]).to.deep.equal([1, 0]);
      if (isAnswered) lab.feed({ kind: 'inspected', server: S(5), process: null });
      lab.pass(waitMs);
      expect(lab.wanted('fence')).to.have.length(1);
    });
  }

  it('goes on naming a slow command when one inspection finds no work', () => {
    const lab = unfencedMaster();
    healthOf(lab.state, S(5)).unansweredSinceMs = lab.now - lab.state.config.downAfterMs;
    lab.pass(1);
    for (const activity of ['slow-command', 'unknown'] as const)
      lab.feed({ kind: 'inspected', server: S(5), process: { activity, isBlockable: true, isDurable: false } });
    expect(healthOf(lab.state, S(5)).process?.activity).to.equal('slow-command');
  });

  it('unfences a crashed master only after it has reported the data that it has loaded', () => {
    const lab = unfencedMaster();
    const { report } = healthOf(lab.state, S(5));
    lab.see(5, { kind: 'refused' }).see(5, { kind: 'loading' }).pass(50);
    lab.grantLease();
    expect([holdsLease(lab.state), lab.wanted('unfence')]).to.deep.equal([true, []]);
    lab.see(5, reportOf('master', { instance: 'next', isFenced: true, position: report?.position ?? null }));
    expect(lab.wanted('unfence')).to.have.length(1);
  });

  it('gives a master that started fenced the usual time to respond, but not one that it has unfenced', () => {
    const lab = unfencedMaster();
    lab.passWithoutVoters(800);
    expect(lab.wanted('fence')[0]?.askMs).to.equal(90);
    lab.performed('fence', 5);
    lab.take();
    const restarted = reportOf('master', { instance: 'next', isFenced: true });
    lab.see(5, restarted).pass(60).see(5, restarted);
    expect(lab.wanted('fence').map(({ askMs }) => askMs)).to.deep.equal([lab.state.config.downAfterMs]);
  });

  it('hurries the first fence only for the recorded master, on which a lease may depend', () => {
    const askMsOf = (self: number, role: 'master' | 'replica') => {
      const lab = new Lab({ self, record: { ...recordOf(), groupState: groupStateOf({ version: 2 }) } });
      return lab.meet().see(self, reportOf(role)).pass(1010).wanted('fence')[0]?.askMs;
    };
    expect([askMsOf(6, 'master'), askMsOf(6, 'replica'), askMsOf(5, 'master')]).to.deep.equal([1000, 1000, 90]);
  });

  it('doubles the timeout for each further attempt to stop a hung server', () => {
    const lab = unfencedMaster().see(5, { kind: 'silent' }).pass(1100);
    for (let n = 0; n < 6; n++) {
      lab.performed('fence', 5, FAILED);
      lab.pass(60);
    }
    const timeoutsMs = lab.wanted('fence').map(({ timeoutMs }) => timeoutMs);
    expect(timeoutsMs).to.deep.equal([200, 600, 1200, 2400, 4800, 4800, 4800]);
  });

  it('fences the server of a host that is added again, although an earlier fence was still in progress', () => {
    const former = [{ monitor: M(7), server: S(7), atUnixMs: 1 }];
    const without = { order: [S(5), S(6)], voters: [M(5), M(6)], former };
    const next = { order: [S(5), S(6), S(7)], voters: [M(5), M(6), M(7)], former: [] };
    const lab = Lab.healthy({ self: 7 }).passHealthy(300);
    lab.learn(5, groupStateOf({ version: 8, ...without }));
    lab.see(7, reportOf('master', { isFenced: false })).pass(100);
    expect(lab.state.fence.state).to.equal('fencing');
    lab.learn(5, groupStateOf({ version: 9, ...without, next }));
    lab.performed('fence', 7);
    lab.learn(5, groupStateOf({ version: 10, ...next })).take();
    lab.see(7, reportOf('master', { isFenced: false })).pass(100);
    expect(lab.wanted('fence')).to.have.length(1);
  });

  it('keeps the lease of a server that is down until a command to unfence it has failed', () => {
    for (const isUnfenced of [false, true]) {
      const lab = Lab.healthy({ self: 5 });
      lab.grantLease();
      lab.see(5, { kind: 'refused' });
      expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(true);
      expect(lab.sent('release')).to.deep.equal([]);
      lab.performed('unfence', 5, isUnfenced ? undefined : FAILED);
      expect(lab.state.fence.state).to.equal(isUnfenced ? 'unfenced' : 'fenced');
      expect(lab.sent('release').length > 0).to.equal(!isUnfenced);
    }
  });

  it('does not unfence a server that reports itself as a replica', () => {
    const lab = Lab.healthy({ self: 5 }).see(5, reportOf('replica'));
    lab.grantLease();
    expect(lab.wanted('unfence')).to.have.length(0);
    lab.see(5, reportOf('master', { isFenced: true }));
    expect(lab.wanted('unfence')).to.have.length(1);
  });

  it('does not fence a server after a suspension that was shorter than the lease', () => {
    const lab = unfencedMaster();
    lab.grantLease();
    tick(lab.state, lab.now + 600);
    expect(lab.emitted()).to.include('monitorPaused');
    expect(lab.wanted('fence')).to.have.length(0);
  });

  it('unfences the master after a suspension only when it has responded, because it may have restarted', () => {
    const lab = fencedMaster();
    tick(lab.state, lab.now + 3000);
    lab.meet().pass(50).grantLease();
    expect([holdsLease(lab.state), lab.wanted('unfence')]).to.deep.equal([true, []]);
    expect(lab.see(5, reportOf('master', { isFenced: true })).wanted('unfence')).to.have.length(1);
  });

  it('assumes that a restarted server accepts writes, and fences it', () => {
    const lab = fencedMaster();
    lab.pass(10).see(5, reportOf('master', { instance: 'another process', isFenced: false }));
    expect(lab.state.fence.state).to.equal('unknown');
    lab.passWithoutVoters(150);
    expect(lab.wanted('fence')).to.have.length(1);
  });

  it('repeats a fence that has failed', () => {
    const lab = unfencedMaster();
    lab.passWithoutVoters(800);
    lab.performed('fence', 5, FAILED);
    lab.take();
    lab.passWithoutVoters(100);
    expect(lab.wanted('fence').length).to.be.greaterThan(0);
  });

  it('keeps a replica fenced, and leaves its readers connected', () => {
    const lab = new Lab({ self: 6 }).meet().seeAll();
    const fence = lab.wanted('fence').at(-1);
    expect(fence).to.deep.equal({ ...FENCE, server: S(6), askMs: 1000, timeoutMs: 2000, keepsClients: true });
  });

  it('fences immediately when another server is master', () => {
    const lab = unfencedMaster().learn(6, groupStateOf({ epoch: E(2), version: 2, master: S(6) }));
    expect(lab.wanted('fence')).to.have.length(1);
  });

  it('fences immediately after a suspension', () => {
    const lab = unfencedMaster();
    lab.feed({ kind: 'linked', peer: M(6) }, 5000);
    expect(lab.wanted('fence')).to.have.length(1);
  });

  for (const lengthMs of [1000, 15_000]) {
    it(`leaves the master alone for one lease of ${lengthMs} ms after a restart of its local monitor`, () => {
      const lab = Lab.healthy({ self: 5, settings: { lease: { lengthMs, marginMs: 100 } } });
      expect(lab.passWithoutVoters(lengthMs - 50).wanted('fence')).to.have.length(0);
      expect(lab.passWithoutVoters(100).wanted('fence')).to.have.length(1);
    });
  }

  it('gives a fence that has waited behind others as long as it has waited', () => {
    const lab = unfencedMaster();
    lab.passWithoutVoters(500);
    lab.state.liveness.load = { lateMs: 0, backlogMs: 150, postponedMs: 0 };
    tick(lab.state, lab.state.lease.heldUntilMs - 50);
    expect(lab.wanted('fence')[0]).to.include({ timeoutMs: 150 });
  });

  it('does not stop a server that responds, although it came back without its data', () => {
    const lab = unfencedMaster();
    for (let n = 0; n < 10; n++)
      lab.pass(20).see(5, reportOf('master', { instance: 'new', position: at(1000, 'new') }));
    expect(lab.state.serverHealth.get(S(5))?.isDown).to.equal(true);
    expect(lab.wanted('fence')[0]).to.include({ askMs: 90, timeoutMs: 200 });
  });

  it('leaves the only master unfenced until there is a first group state, however long the other monitors take', () => {
    const lab = new Lab({ self: 5, record: null });
    for (let n = 0; n < 100; n++) lab.pass(50).seeAll();
    expect(lab.wanted('fence')).to.deep.equal([]);
    lab.see(6, reportOf('master')).pass(50);
    expect(lab.wanted('fence')[0]).to.include({ askMs: 1000, timeoutMs: 2000 });
  });

  it('leaves a master unfenced and its watchdog armed without a group state, even if no other server responds', () => {
    const lab = new Lab({ self: 5, record: null });
    for (let n = 0; n < 100; n++) lab.pass(50).see(5, reportOf('master'));
    expect([lab.wanted('fence'), watchdogCommand(lab.state)?.kind]).to.deep.equal([[], 'expire']);
  });

  it('leaves the only master unfenced after the first group state while its local monitor asks for the first lease', () => {
    const lab = new Lab({ self: 5, record: null });
    for (let n = 0; n < 100; n++) lab.pass(50).seeAll();
    lab.learn(6, groupStateOf());
    lab.passWithoutVoters(900);
    expect(lab.wanted('fence')).to.deep.equal([]);
    lab.passWithoutVoters(200);
    expect(lab.wanted('fence').length).to.be.greaterThan(0);
  });

  describe('when the members change', () => {
    const copying = { upstream: { master: S(5), isLinked: false, downMs: 0, isSyncing: true } };
    /** Time passes under a lease, and the server stays unfenced. */
    const serve = (lab: Lab): void => {
      for (let n = 0; n < 30; n++) lab.pass(50).answerProbes().grantLease();
      expect(lab.state.fence.state).to.equal('unfenced');
    };
    const change = (lab: Lab, version: number, ...servers: number[]): void =>
      void lab.learn(6, groupStateOf({ version, order: servers.map(S) }));

    it('sets the number of replicas that an unfenced master requires, once per change', () => {
      const lab = unfencedMaster();
      serve(lab);
      expect(lab.wanted('unfence')).to.deep.equal([]);
      for (const [version, servers] of [
        [5, 6, 7, 8, 9],
        [5, 6, 7, 8],
        [5, 6, 7],
        [5, 6],
      ].entries()) {
        lab.take();
        const before = minReplicas(lab.state);
        change(lab, version + 2, ...servers);
        serve(lab);
        const isOther = minReplicas(lab.state) !== before;
        expect(lab.wanted('unfence'), servers.join()).to.deep.equal(isOther ? [{ kind: 'unfence', server: S(5) }] : []);
        if (isOther) lab.performed('unfence', 5);
      }
      expect(lab.wanted('fence')).to.deep.equal([]);
    });

    it('does not require more replicas than are linked, and raises the number as they link', () => {
      const lab = unfencedMaster().see(7, reportOf('replica', copying));
      change(lab, 2, 5, 6, 7, 8);
      serve(lab);
      expect(lab.wanted('unfence')).to.deep.equal([]);
      lab.see(7, reportOf('replica'));
      serve(lab);
      expect(lab.wanted('unfence')).to.have.length(1);
    });

    it('tries again when the server did not accept the number', () => {
      const lab = unfencedMaster();
      change(lab, 2, 5, 6, 7, 8);
      serve(lab);
      lab.performed('unfence', 5, FAILED);
      lab.take();
      serve(lab);
      expect(lab.wanted('unfence')).to.have.length(1);
    });
  });

  it('ignores the result of an attempt to unfence another server', () => {
    const lab = Lab.healthy({ self: 5 });
    lab.grantLease();
    expect(lab.state.fence.state).to.equal('unfencing');
    lab.performed('unfence', 6, FAILED);
    expect(lab.state.fence.state).to.equal('unfencing');
    lab.performed('unfence', 5);
    expect(lab.state.fence.state).to.equal('unfenced');
  });

  it('fences its server again when another program has unfenced it', () => {
    const lab = fencedMaster();
    for (let n = 0; n < 8; n++) lab.pass(50).see(5, reportOf('master', { isFenced: false }));
    expect(lab.wanted('fence').length).to.be.greaterThan(0);
  });
});

describe('the watchdog of the local server', () => {
  const server = S(5);

  it('is armed in the step that unfences the server, and expires before the promises of the voters', () => {
    const lab = Lab.healthy({ self: 5 });
    lab.grantLease();
    expect(lab.wanted('unfence')).to.have.length(1);
    const order = watchdogCommand(lab.state);
    expect(order).to.deep.include({ kind: 'renew', server });
    expect(order?.kind === 'renew' && order.untilMs).to.be.within(lab.now + 500, lab.now + 900);
  });

  it('is left to expire without a lease, until the fence is proven', () => {
    const lab = unfencedMaster();
    lab.passWithoutVoters(800);
    expect(watchdogCommand(lab.state)).to.deep.equal({ kind: 'expire', server });
    lab.performed('fence', 5, FAILED);
    expect(watchdogCommand(lab.state)).to.deep.equal({ kind: 'expire', server });
    lab.passWithoutVoters(100);
    lab.performed('fence', 5);
    expect(watchdogCommand(lab.state)).to.deep.equal({ kind: 'disarm', server });
  });

  it('is left to expire until the server is fenced, whatever role the server reports', () => {
    const replica = Lab.healthy({ self: 6 });
    expect(watchdogCommand(replica.state)).to.deep.equal({ kind: 'expire', server: S(6) });
    expect(watchdogCommand(replica.performed('fence', 6).state)).to.deep.equal({ kind: 'disarm', server: S(6) });
    expect(watchdogCommand(Lab.healthy({ self: 5 }).state)).to.deep.equal({ kind: 'expire', server });
  });
});

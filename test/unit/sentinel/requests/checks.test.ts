import { expect } from 'chai';
import type { Change } from '../../../../sentinel/model/request.js';
import { E, Lab, M, S, heartbeatOf, reportOf, groupStateOf, voteOf } from '../../../kit/worlds/lab.js';
import { ended, stored } from '../../../kit/worlds/leadership-lab.js';

const order = (...list: readonly number[]): Change => ({ kind: 'order', order: list.map(S) });
const failover: Change = { kind: 'failover', acceptLossBytes: 0 };
const REFUSED = { kind: 'refused' } as const;
const CANNOT_SAVE = reportOf('replica', { refusal: 'cannot-save' });
const PRIORITY_0 = reportOf('replica', { priority: 0 });

const healthy = (): Lab => Lab.healthy({ self: 5 });
const masterDown = (): Lab => healthy().see(5, REFUSED);
const noReplica = (): Lab => healthy().see(6, PRIORITY_0).see(7, PRIORITY_0);

describe('an operator’s request', () => {
  const rows: readonly [string, () => Lab, Change, string, string][] = [
    ['a duplicate server', healthy, order(6, 6, 7), 'E_DUPLICATE_SERVER', '10.0.0.6:6379 is listed twice'],
    [
      'a server outside the group',
      healthy,
      order(6, 5, 9),
      'E_UNKNOWN_SERVER',
      '10.0.0.9:6379 is not a server of this group',
    ],
    ['an omitted server', healthy, order(6, 5), 'E_MISSING_SERVER', 'missing: 10.0.0.7:6379'],
    ['an empty order', healthy, order(), 'E_MISSING_SERVER', 'missing: 10.0.0.5:6379, 10.0.0.6:6379'],
    [
      'no quorum',
      () => new Lab({ self: 5 }).seeAll(),
      order(6, 5, 7),
      'E_NO_QUORUM',
      '1 of 3 monitors are reachable, 2 are needed',
    ],
    [
      'a successor that does not respond',
      () => healthy().see(6, REFUSED),
      order(6, 5, 7),
      'E_NOT_ELIGIBLE',
      'cannot be master: it is unreachable',
    ],
    [
      'a successor that may not be master',
      () => healthy().see(6, PRIORITY_0),
      order(6, 5, 7),
      'E_NOT_ELIGIBLE',
      'its priority is 0',
    ],
    [
      'a successor that would refuse writes that the master accepts',
      () => healthy().see(6, CANNOT_SAVE),
      order(6, 5, 7),
      'E_NOT_ELIGIBLE',
      '10.0.0.6:6379 (cannot save) would refuse writes as master: free disk space, or check the server log. Nothing was',
    ],
    [
      'a failover while no replica can save',
      () => healthy().see(6, CANNOT_SAVE).see(7, CANNOT_SAVE),
      failover,
      'E_NOT_ELIGIBLE',
      '10.0.0.6:6379 (cannot save) and 10.0.0.7:6379 (cannot save) would refuse writes as master: free disk space',
    ],
    [
      'a new order while the master does not respond',
      () => healthy().see(5, { kind: 'silent' }),
      order(5, 7, 6),
      'E_NOT_ELIGIBLE',
      'is unreachable',
    ],
    ['another master while the master is down', masterDown, order(6, 5, 7), 'E_BUSY', 'try again after the failover'],
    ['a failover before the quorum agreed', masterDown, failover, 'E_BUSY', 'no quorum has declared it down yet'],
    ['a failover without a replica', noReplica, failover, 'E_NO_REPLICA', '10.0.0.6:6379 (its priority is 0)'],
    ['an unfinished change of another monitor', resuming, order(7, 5, 6), 'E_BUSY', 'another change is finishing'],
  ];
  for (const [what, build, change, code, text] of rows) {
    it(`${what}: ${code}`, () => {
      const lab = build();
      lab.ask(change);
      const outcome = lab.answer();
      expect(outcome).to.include({ isDone: false, code });
      expect(outcome?.text).to.contain(text);
    });
  }

  it('succeeds immediately when nothing has to change', () => {
    const lab = healthy().askOrder(5, 6, 7);
    expect(lab.answer()).to.deep.include({ isDone: true });
    expect(lab.leadership).to.equal('idle');
  });

  for (const [change, refusal] of [
    [order(6, 5, 7), 'E_NOT_ELIGIBLE'],
    [failover, 'E_NO_REPLICA'],
  ] as const) {
    it(`for a switchover waits for a replica that responds late, until its probe fails: ${change.kind}`, () => {
      const waiting = (): Lab => {
        const lab = healthy().feed({ kind: 'requested', id: 'r', change }, 10);
        for (let ms = 0; ms < 300; ms += 10) lab.see(5, reportOf('master')).see(7, PRIORITY_0).meet().pass(10);
        return lab;
      };
      expect([waiting().answer(), waiting().leadership]).to.deep.equal([undefined, 'idle']);
      expect(waiting().see(6, reportOf('replica')).leadership).to.equal('campaigning');
      expect(waiting().see(6, { kind: 'silent' }).answer()).to.include({ code: refusal });
    });
  }

  it('for a failover chooses a replica that can save', () => {
    expect(healthy().see(6, CANNOT_SAVE).ask(failover).leadership).to.equal('campaigning');
  });

  it('for a successor that refuses writes is executed if the master refuses them, too', () => {
    const lab = healthy().seeAll({ refusal: 'memory-full' }).askOrder(6, 5, 7);
    expect(lab.leadership).to.equal('campaigning');
  });

  it('is forwarded to the master’s local monitor, and the response is relayed back', () => {
    const lab = Lab.healthy({ self: 6 }).askOrder(6, 5, 7);
    expect(lab.sent('request')).to.deep.equal([{ kind: 'request', id: 'r', change: order(6, 5, 7) }]);
    lab.hear(5, { kind: 'response', id: 'r', outcome: { kind: 'onlyServer', server: S(5) } });
    expect(lab.answer()).to.include({ code: 'E_NO_REPLICA', text: '10.0.0.5:6379 is the only server of the group' });
  });

  it('that was forwarded to the master’s local monitor is answered when that monitor is lost', () => {
    const lab = Lab.healthy({ self: 6 }).askOrder(6, 5, 7).lose(5);
    expect(lab.answer()).to.include({ code: 'E_TIMEOUT' });
  });

  it('is answered after ten seconds at the latest', () => {
    const lab = Lab.healthy({ self: 6 }).askOrder(6, 5, 7).passHealthy(9900);
    expect(lab.answer()).to.equal(undefined);
    lab.passHealthy(200);
    expect(lab.answer()).to.include({ code: 'E_TIMEOUT' });
  });

  it('that fails because the master’s local monitor is silent gets a response that names it and says what to do', () => {
    const lab = Lab.healthy({ self: 6 }).cut(5);
    lab.ask(failover);
    for (let passedMs = 0; passedMs < 10_100; passedMs += 50) {
      lab.pass(50).hear(7, heartbeatOf()).answerProbes();
      if (lab.leadership === 'campaigning') lab.hear(7, { ...refusalOf(lab), freeInMs: 500 });
    }
    expect(lab.answer()).to.include({ code: 'E_TIMEOUT' });
    expect(lab.answer()?.text).to.include(
      '10.0.0.5:26379, the local monitor of the master, is not responding to 10.0.0.6:',
    );
    expect(lab.answer()?.text).to.include('repair the network between the two, or use another monitor');
  });

  it('that is still pending is refused as soon as the master has changed', () => {
    const lab = Lab.healthy({ self: 5 });
    lab
      .passHealthy(1200)
      .ask({ kind: 'add', monitor: M(8), server: S(8), before: null })
      .passHealthy(100);
    expect(lab.answer()).to.equal(undefined);
    lab.learn(6, groupStateOf({ epoch: E(2), version: 3, master: S(6) }));
    expect(lab.answer()).to.include({ code: 'E_BUSY' });
  });

  it('a response to an unknown request is ignored', () => {
    const lab = healthy().hear(6, { kind: 'response', id: 'x', outcome: { kind: 'late' } });
    expect(lab.wanted('answer')).to.have.length(0);
  });

  it('the same request twice is executed once, and answered twice', () => {
    const lab = healthy()
      .ask(order(6, 5, 7), 'a')
      .ask(order(6, 5, 7), 'b');
    expect(lab.sent('voteRequest')).to.have.length(2);
    for (const n of [6, 7]) lab.hear(n, refusalOf(lab));
    for (const id of ['a', 'b']) expect(lab.answer(id)).to.include({ code: 'E_NO_QUORUM' });
  });

  it('is refused when its leader had to finish another change instead', () => {
    const lab = healthy().askOrder(6, 5, 7);
    const groupState = groupStateOf({ version: 2, phase: 'promoting', target: S(7) });
    lab.hear(7, voteOf(lab.state.record.promised, { groupState }));
    stored(lab);
    ended(lab, 'promote', 7);
    stored(lab);
    expect(lab.hearServing(7).state.record.groupState).to.include({ phase: 'stable', master: S(7) });
    expect(lab.answer()).to.include({ isDone: false, code: 'E_BUSY' });
  });

  it('is executed in the epoch of a leader with a lease, unless a monitor has promised a later epoch', () => {
    for (const [promised, hasLease, kind, epoch] of [
      [2, true, 'write', 2],
      [2, false, 'voteRequest', 3],
      [4, true, 'voteRequest', 5],
    ] as const) {
      const lab = healthy().ask(order(5, 7, 6), 'first');
      for (const n of [6, 7]) lab.hear(n, { ...refusalOf(lab), isGranted: true });
      stored(lab);
      lab.pass(10);
      expect(lab.leadership).to.equal('leading');
      if (hasLease) lab.grantLease();
      lab.meet({ promised: E(promised) }, { promised: E(2) }).take();
      lab.askOrder(6, 5, 7);
      expect(lab.sent(kind)[0]).to.nested.include({ [kind === 'write' ? 'groupState.epoch' : 'epoch']: epoch });
    }
  });
});

/** Another monitor was working on a change a moment ago. */
function resuming(): Lab {
  const lab = healthy();
  return lab.learn(6, groupStateOf({ version: 2, phase: 'switchover', target: S(6) }));
}

function refusalOf(lab: Lab) {
  return voteOf(lab.state.record.promised, { isGranted: false, refusal: { kind: 'busy' } });
}

import { expect } from 'chai';
import type { ActionResult, DelegatedAction } from '../../../../sentinel/model/action.js';
import type { ActionRequest, Heartbeat } from '../../../../sentinel/model/message.js';
import { actionRefusalText } from '../../../../src/texts/refusals.js';
import { E, Lab, M, S, at, heartbeatOf, recordOf, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';
import { inSwitchover, vote } from '../../../kit/worlds/leadership-lab.js';

const OWN_HOST = { actsFrom: 'own-host' } as const;
const PROMOTE: DelegatedAction = { kind: 'promote', server: S(6), isReturn: false };
/** Server 6 is to replace server 5, and the leader of that switchover is lost. */
const SWITCHOVER = groupStateOf({ phase: 'switchover', target: S(6) });
const DONE: ActionResult = { isDone: true, position: at(1000) };

describe('a leader of a group whose servers can be controlled from anywhere', () => {
  it('still leaves the promotion to the local monitor', () => {
    const lab = inSwitchover('promoting');
    expect(lab.wanted('promote')).to.deep.equal([]);
    expect(lab.sent('actionRequest').map(({ action }) => action)).to.deep.equal([PROMOTE]);
  });
});

describe('a leader of a group whose servers can be controlled only locally', () => {
  it('acts on its local server, and delegates to the local monitor of any other', () => {
    expect(inSwitchover('holding', OWN_HOST).wanted('hold')).to.have.length(1);
    const lab = inSwitchover('promoting', OWN_HOST);
    expect(lab.wanted('promote')).to.deep.equal([]);
    expect(lab.sent('actionRequest').map(({ action }) => action)).to.deep.equal([PROMOTE]);
  });

  it('continues when the local monitor has succeeded', () => {
    const lab = inSwitchover('promoting', OWN_HOST);
    expect(answer(lab, DONE).leadership).to.equal('committing');
  });

  it('rolls back the switchover when the local monitor has failed', () => {
    const lab = inSwitchover('promoting', OWN_HOST);
    expect(answer(lab, { isDone: false, reason: 'no' }).leadership).to.equal('reverting');
  });

  it('ignores results from other monitors, from an earlier epoch, and for other requests', () => {
    const lab = inSwitchover('promoting', OWN_HOST);
    const { epoch, seq } = question(lab);
    lab.hear(7, { kind: 'actionResult', epoch, seq, result: DONE });
    lab.hear(6, { kind: 'actionResult', epoch: E(1), seq, result: DONE });
    lab.hear(6, { kind: 'actionResult', epoch, seq: seq + 1, result: DONE });
    expect(lab.leadership).to.equal('promoting');
  });

  it('gives up after twice the time in which the local monitor may start', () => {
    const lab = inSwitchover('promoting', OWN_HOST);
    const { withinMs } = question(lab);
    lab.passHealthy(2 * withinMs - 10);
    expect(lab.leadership).to.equal('promoting');
    expect(lab.passHealthy(20).leadership).to.not.equal('promoting');
  });

  it('retransmits its request, with the remaining time, while the local monitor may still start', () => {
    const lab = inSwitchover('promoting', { ...OWN_HOST, actionTimeoutMs: 5000 });
    const { seq, withinMs } = question(lab);
    lab.take();
    const repeated = lab.passHealthy(withinMs).sent('actionRequest');
    expect(repeated.length).to.be.above(1);
    for (const each of repeated) expect([each.seq, each.action]).to.deep.equal([seq, PROMOTE]);
    expect(repeated.at(-1)?.withinMs).to.be.within(1, withinMs / 2);
    lab.take();
    expect(lab.passHealthy(withinMs - 10).sent('actionRequest')).to.deep.equal([]);
  });

  it('gives up immediately when the local monitor has exited', () => {
    const lab = inSwitchover('promoting', OWN_HOST).lose(6);
    expect(lab.leadership).to.not.equal('promoting');
  });

  it('asks the local monitor of a replica that follows a non-member to point it at the master', () => {
    const lab = inSwitchover('leading', OWN_HOST);
    lab.take();
    const upstream = { master: S(9), isLinked: true, downMs: 0, isSyncing: false };
    lab.hear(6, sameAs(lab)).hear(7, sameAs(lab)).see(7, reportOf('replica', { upstream }));
    lab.hear(6, { ...sameAs(lab), ...lab.echo() });
    expect(lab.sent('actionRequest').map(({ action }) => action)).to.deep.equal([
      { kind: 'follow', server: S(7), master: S(6), keepsClients: false },
    ]);
  });

  it('leaves a master without a watchdog in its role when it never lost that role and its local monitor is gone', () => {
    const groupState = { ...SWITCHOVER, isDisarmed: true } as const;
    const lab = new Lab({ self: 7, record: recordOf({ groupState }), settings: OWN_HOST });
    lab.meet(sameAs(lab), sameAs(lab)).lose(5);
    for (let n = 0; n < 60 && lab.leadership !== 'campaigning'; n++) lab.hear(6, sameAs(lab)).seeAll().pass(20);
    vote(lab, true);
    expect(lab.leadership).to.equal('reverting');
    expect(lab.seeAll().pass(5).seeAll().leadership).to.equal('committing');
    expect(lab.state.record.groupState).to.deep.include({ phase: 'stable', master: S(5) });
  });

  it('chooses no server whose monitor is gone', () => {
    const lab = Lab.healthy({ self: 5, settings: OWN_HOST }).lose(6);
    lab.askOrder(6, 5, 7);
    expect(lab.answer()).to.deep.include({ isDone: false, code: 'E_NOT_ELIGIBLE' });
    expect(lab.answer()?.text).to.include('its local monitor is down or unable to promote it');
  });

  it('adds no server without a monitor on its host', () => {
    const lab = Lab.healthy({ self: 5, settings: OWN_HOST });
    lab.ask({ kind: 'add', monitor: null, server: S(8), before: null });
    lab.see(8, reportOf('replica'));
    expect(lab.passHealthy(100).answer()?.text).to.include('10.0.0.8:6379 would have no local monitor');
  });
});

describe('a local monitor that a leader asks for an action', () => {
  it('performs it, and reports the result', () => {
    const lab = localMonitor();
    const requester = { monitor: M(5), epoch: E(1), seq: 3 };
    expect(ask(lab).wanted('performFor')).to.deep.equal([{ kind: 'performFor', requester, action: PROMOTE }]);
    lab.feed({ kind: 'performedFor', requester, server: S(6), result: DONE });
    expect(lab.sent('actionResult')).to.deep.equal([{ kind: 'actionResult', epoch: E(1), seq: 3, result: DONE }]);
  });

  it('performs a repeated request once, and repeats its reply', () => {
    const lab = ask(ask(localMonitor()));
    lab.feed({ kind: 'performedFor', requester: { monitor: M(5), epoch: E(1), seq: 3 }, server: S(6), result: DONE });
    lab.take();
    expect(ask(lab).wanted('performFor')).to.deep.equal([]);
    expect(lab.sent('actionResult')).to.deep.equal([{ kind: 'actionResult', epoch: E(1), seq: 3, result: DONE }]);
  });

  it('keeps refusing even if a retransmission arrives in time, since the leader may have moved on', () => {
    const lab = localMonitor();
    expect(refusal(ask(lab, tooLate(lab)))).to.include('arrived too late');
    const inTime = { withinMs: 60_000 };
    expect(ask(lab.passHealthy(100), inTime).wanted('performFor')).to.deep.equal([]);
    expect(ask(lab, { ...inTime, seq: 4 }).wanted('performFor')).to.have.length(1);
  });

  it("promises that leader's epoch", () => {
    const lab = ask(localMonitor(), { epoch: E(4) });
    expect(lab.state.record.promised).to.equal(4);
    expect(refusal(ask(lab, { epoch: E(3) }))).to.equal('promised epoch 4');
  });

  const refused: readonly (readonly [string, (lab: Lab) => Partial<ActionRequest>, string])[] = [
    ['server on another host', () => ({ action: { ...PROMOTE, server: S(7) } }), 'is not its local monitor'],
    ['leader of an impossible epoch', () => ({ epoch: E(900_000_000) }), 'is implausible'],
    [
      'leader that last heard from it before its restart',
      () => ({ heard: { seq: 4711, agoMs: 0 } }),
      'arrived too late',
    ],
    ['leader that has given up', tooLate, 'arrived too late'],
  ];
  for (const [what, change, reason] of refused) {
    it(`does nothing for a ${what}`, () => {
      const lab = localMonitor();
      expect(refusal(ask(lab, change(lab)))).to.include(reason);
      expect(lab.wanted('performFor')).to.deep.equal([]);
    });
  }

  it('allows for the time between its heartbeat and the request of the leader', () => {
    const lab = localMonitor();
    const { heard } = tooLate(lab);
    expect(ask(lab, { heard: { ...heard, agoMs: 100 } }).wanted('performFor')).to.have.length(1);
  });

  it('performs no action that was requested before its process was suspended', () => {
    const lab = localMonitor();
    const heard = latest(lab);
    lab.feed({ kind: 'connectionLost', server: S(7) }, 5000);
    expect(refusal(ask(lab, { heard, withinMs: 60_000 }))).to.include('arrived too late');
  });
});

/** The heartbeat of a monitor that has the same group state. */
function sameAs({ state: { record } }: Lab): Heartbeat {
  const { groupState, promised } = record;
  return heartbeatOf({ version: groupState, master: groupState?.master ?? null, promised });
}

/** The leader's only request. */
function question(lab: Lab): ActionRequest {
  const [act] = lab.sent('actionRequest');
  if (act === undefined) throw new Error('nobody was asked');
  return act;
}

function answer(lab: Lab, result: ActionResult): Lab {
  const { epoch, seq } = question(lab);
  return lab.hear(6, { kind: 'actionResult', epoch, seq, result });
}

function localMonitor(): Lab {
  const lab = new Lab({ self: 6, record: recordOf({ groupState: groupStateOf() }), settings: OWN_HOST });
  return lab.meet(heartbeatOf(), heartbeatOf()).seeAll();
}

function latest(lab: Lab): ActionRequest['heard'] {
  return { seq: lab.state.liveness.seq, agoMs: 0 };
}

/** The local monitor's last heartbeat is older than the leader allows. */
function tooLate(lab: Lab): Pick<ActionRequest, 'heard'> {
  const heard = latest(lab);
  lab.pass(110);
  return { heard };
}

function ask(lab: Lab, change: Partial<ActionRequest> = {}): Lab {
  const plain = { epoch: E(1), seq: 3, heard: latest(lab), withinMs: 100, action: PROMOTE };
  return lab.hear(5, { kind: 'actionRequest', ...plain, ...change });
}

function refusal(lab: Lab): string {
  const refused = lab.sent('actionRefused').at(-1);
  return refused === undefined ? '' : actionRefusalText(refused.refusal);
}

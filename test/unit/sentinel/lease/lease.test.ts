import { expect } from 'chai';
import type { GroupState } from '../../../../sentinel/model/group-state.js';
import { watchdogCommand } from '../../../../sentinel/index.js';
import { E, Lab, M, S, heartbeatOf, recordOf, reportOf, groupStateOf } from '../../../kit/worlds/lab.js';

const asks = (change = {}) => heartbeatOf({ lease: { lengthMs: 1000 }, ...change });
const FENCED = reportOf('master', { isFenced: true });
const candidacy = { kind: 'voteRequest', epoch: E(2), purpose: 'failover', groupState: null } as const;

/** A voter that is not the local monitor, long after its start. */
const voter = (): Lab => Lab.healthy({ self: 6 }).passHealthy(1100);
/** A voter that promised a lease 100 ms ago, and has found the master down since. */
const boundVoter = (): Lab => voter().hear(5, asks()).see(5, { kind: 'refused' }).pass(100).see(5, { kind: 'refused' });
/** The master's local monitor, long after its start. */
const localMonitor = (): Lab => Lab.healthy({ self: 5 }).passHealthy(1100);

describe('a voter and the lease', () => {
  it('promises a lease to the master’s local monitor if both have the same group state', () => {
    const lab = voter().hear(5, asks());
    expect(lab.sent('leased').at(-1)).to.deep.equal({ kind: 'leased', seq: 7 });
    expect(lab.state.promises.given).to.include({ localMonitor: M(5), untilMs: lab.now + 1000 });
  });

  const refusals: readonly [string, (lab: Lab) => Lab][] = [
    ['a monitor that is not the local monitor of the master', (lab) => lab.hear(7, asks())],
    ['a local monitor with an older group state', (lab) => lab.hear(5, asks({ version: { epoch: E(1), version: 0 } }))],
    ['a local monitor when a higher epoch was promised', (lab) => elect(lab).hear(5, asks())],
  ];
  for (const [what, act] of refusals) {
    it(`promises no lease to ${what}`, () => {
      expect(act(voter()).sent('leased')).to.deep.equal([]);
    });
  }

  it('votes for no other monitor until the promise has expired, and sends the candidate the remaining time', () => {
    const lab = boundVoter();
    lab.hear(7, candidacy);
    const refused = lab.sent('vote').at(-1);
    expect(refused).to.include({ isGranted: false, freeInMs: 900 });
    expect(refused?.refusal).to.deep.equal({ kind: 'leasePromised', localMonitor: M(5), leftMs: 900 });
    lab.pass(901).hear(7, candidacy);
    expect(lab.sent('vote').at(-1)?.isGranted).to.equal(true);
  });

  it('defers its response to a candidate when the promise is about to expire', () => {
    const lab = boundVoter().pass(850);
    lab.hear(7, candidacy);
    expect(lab.sent('vote')).to.deep.equal([]);
    lab.meet().pass(51);
    expect(lab.sent('vote').map(({ isGranted }) => isGranted)).to.deep.equal([true]);
  });

  it('does not vote for a candidate that was lost while it waited', () => {
    const lab = boundVoter().pass(850);
    lab.hear(7, candidacy).lose(7).pass(100);
    expect(lab.state.record.votedFor).to.not.equal(M(7));
  });

  it('votes immediately when the local monitor has released its lease', () => {
    const lab = boundVoter();
    lab.hear(5, { kind: 'release', seq: 7 }).hear(7, candidacy);
    expect(lab.sent('vote').at(-1)?.isGranted).to.equal(true);
  });

  it('waits after a restart until the longest lease that it may have promised has ended', () => {
    const lab = Lab.healthy({ self: 6, record: recordOf({ longestLeaseMs: 700 }) });
    lab.see(5, { kind: 'refused' }).pass(100).see(5, { kind: 'refused' }).hear(7, candidacy);
    expect(lab.sent('vote').at(-1)).to.include({ isGranted: false, freeInMs: 600 });
    lab.pass(601).hear(7, candidacy);
    expect(lab.sent('vote').at(-1)?.isGranted).to.equal(true);
  });

  it('keeps its promise when a release arrives after a later request', () => {
    const lab = voter()
      .hear(5, asks({ seq: 8 }))
      .hear(5, { kind: 'release', seq: 7 });
    expect(lab.state.promises.given?.localMonitor).to.equal(M(5));
  });

  it('is asked for none under a switchover that an earlier run has planned, and may have completed', () => {
    const requests = (groupState: GroupState) =>
      Lab.healthy({ self: 5, record: recordOf({ groupState }) })
        .pass(300)
        .sent('heartbeat')
        .filter(({ lease }) => lease !== null);
    expect(requests(groupStateOf())).not.to.be.empty;
    expect(requests(groupStateOf({ phase: 'switchover', target: S(7) }))).to.be.empty;
  });

  it('promises a longer lease than ever before only when that length is on its disk', () => {
    const lab = voter().hear(5, asks({ lease: { lengthMs: 1500 } }));
    expect(lab.sent('leased')).to.have.length(0);
    expect(lab.wanted('persist').at(-1)?.record.longestLeaseMs).to.equal(1500);
    lab.hear(5, asks({ lease: { lengthMs: 1500 } }));
    expect(lab.sent('leased')).to.have.length(1);
  });

  it('keeps a longer promise when it is asked for a shorter one', () => {
    const lab = voter();
    for (let times = 0; times < 2; times++) lab.hear(5, asks({ lease: { lengthMs: 1500 } }));
    const untilMs = lab.now + 1500;
    lab.pass(10).hear(5, asks({ lease: { lengthMs: 500 } }));
    expect(lab.sent('leased')).to.have.length(2);
    expect(lab.state.promises.given?.untilMs).to.equal(untilMs);
  });

  it('keeps a longer promise even if the group state has since changed, provided that the master has not', () => {
    const lab = voter();
    for (let times = 0; times < 2; times++) lab.hear(5, asks({ lease: { lengthMs: 1500 } }));
    const untilMs = lab.now + 1500;
    const groupState = groupStateOf({ version: 2 });
    lab.pass(10).learn(5, groupState);
    lab.hear(5, asks({ version: groupState, lease: { lengthMs: 500 } }));
    expect(lab.sent('leased')).to.have.length(2);
    expect(lab.state.promises.given?.untilMs).to.equal(untilMs);
  });

  it('promises a lease even if its disk fails, because it then cannot vote for another monitor', () => {
    const lab = voter().failDisk().hear(5, asks());
    expect(lab.sent('leased')).to.have.length(1);
  });
});

describe('a local monitor and the lease', () => {
  it('does not count a response to a request from before its restart', () => {
    const [former = localMonitor(), present = localMonitor()] = [0, 60_000].map((unixOffsetMs) =>
      Lab.healthy({ self: 5, settings: { unixOffsetMs } }),
    );
    const { seq } = former.state.pace;
    present.pass(500).hear(6, { kind: 'leased', seq });
    expect(former.state.lease.asked.has(seq)).to.equal(true);
    expect(present.state.lease.asked.size).to.be.above(0);
    expect(present.state.lease.promisedUntilMs.size).to.equal(0);
  });

  it('counts its lease from when it sent the request, and subtracts the margin', () => {
    const lab = localMonitor();
    lab.meet();
    const { seq } = lab.state.pace;
    const at = lab.state.lease.asked.get(seq)?.atMs ?? Number.NaN;
    lab.pass(50).hear(6, { kind: 'leased', seq });
    expect(lab.state.lease.heldUntilMs).to.equal(at + 900);
  });

  it('asks the voters to promise for longer than it counts, by the time that the watchdog needs to stop the server', () => {
    const lab = Lab.healthy({ self: 5, settings: { lease: { lengthMs: 1000, marginMs: 100, stopMs: 4000 } } });
    lab.pass(250).hear(6, { kind: 'leased', seq: lab.state.pace.seq });
    expect(lab.sent('heartbeat').at(-1)?.lease?.lengthMs).to.equal(5000);
    expect(watchdogCommand(lab.state)).to.include({ kind: 'renew', untilMs: 250 + 900 });
  });

  it('votes for another monitor only when its own server is fenced, even if its lease ended long ago', () => {
    const lab = localMonitor();
    lab.pass(50).hear(6, { kind: 'leased', seq: lab.state.pace.seq });
    lab.see(5, reportOf('master')).pass(3000);
    expect(lab.state.fence.state).to.equal('fencing');
    lab.take();
    lab.hear(7, candidacy);
    expect(lab.sent('vote').at(-1)?.refusal).to.deep.equal({ kind: 'masterUnfenced', master: S(5) });
    expect(lab.state.leadership.state).to.equal('idle');
    lab.performed('fence', 5);
    lab.hear(7, { ...candidacy, epoch: E(3) });
    expect(lab.sent('vote').at(-1)).to.include({ isGranted: true });
  });

  it('ignores acknowledgements from a non-voter, and for a request that it did not send', () => {
    const lab = localMonitor();
    lab.hear(9, { kind: 'leased', seq: lab.state.pace.seq }).hear(6, { kind: 'leased', seq: 9999 });
    expect(lab.state.lease.heldUntilMs).to.be.below(lab.now);
  });

  it('still asks for a lease when the master only refuses writes', () => {
    const lab = localMonitor();
    for (let n = 0; n < 40; n++) lab.pass(50).see(5, FENCED).meet();
    expect(lab.state.serverHealth.get(S(5))?.evidence).to.not.equal('silent');
    lab.take();
    lab.pass(300);
    expect(lab.sent('heartbeat').at(-1)?.lease).to.not.equal(null);
  });

  it('releases its lease when its server is down, and does not request another', () => {
    const lab = localMonitor().see(5, { kind: 'refused' });
    expect(lab.sent('release').length).to.be.greaterThan(0);
    lab.take();
    lab.pass(300);
    expect(lab.sent('heartbeat').at(-1)?.lease).to.equal(null);
  });

  it('drops its lease when another server is master', () => {
    const lab = localMonitor();
    lab.hear(6, { kind: 'leased', seq: lab.state.pace.seq });
    lab.learn(6, groupStateOf({ epoch: E(2), version: 2, master: S(6) }));
    expect(lab.state.lease.heldUntilMs).to.equal(Number.NEGATIVE_INFINITY);
  });
});

/** Votes for server 7's local monitor in epoch 2. */
function elect(lab: Lab): Lab {
  lab.see(5, { kind: 'refused' }).pass(100).see(5, { kind: 'refused' });
  return lab.hear(7, candidacy);
}

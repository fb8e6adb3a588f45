import { expect } from 'chai';
import { watchdogCommand } from '../../../../sentinel/fencing/guard.js';
import type { Heartbeat } from '../../../../sentinel/model/message.js';
import type { ServerReport } from '../../../../sentinel/model/report.js';
import { E, Lab, M, S, heartbeatOf, recordOf, reportOf } from '../../../kit/worlds/lab.js';
import { vote } from '../../../kit/worlds/leadership-lab.js';

const settings = { downAfterMs: 1000, lease: { lengthMs: 1000, marginMs: 100, unfenceableMs: 3000 } };
const record = recordOf({ promised: E(0), votedFor: null, groupState: null });
const unformed = { promised: E(0), durableEpoch: E(0), version: null, master: null } as const;

/** A monitor of a new group whose master is server 5. */
function starting(self: number, master: Partial<ServerReport> = { isFenced: false }): Lab {
  return new Lab({ self, record, settings }).meet(unformed, unformed).see(5, reportOf('master', master)).seeReplicas();
}

/** Whether monitor 6 asks for votes within `ms`. Null: monitor 5 is silent. */
function campaigns(lab: Lab, ms: number, ofMaster: Partial<Heartbeat> | null): boolean {
  for (let leftMs = ms; leftMs > 0; leftMs -= 50) {
    lab.pass(50).hearLink(7).hear(7, heartbeatOf(unformed)).answerProbes();
    if (ofMaster !== null) lab.hearLink(5).hear(5, heartbeatOf({ ...unformed, ...ofMaster }));
  }
  return lab.sent('voteRequest').length > 0;
}

describe('the first group state', () => {
  it('is left to the local monitor of a writable master, even while that has not heard enough voters', () => {
    expect(campaigns(starting(6), 2000, {})).to.equal(false);
    const lab = new Lab({ self: 6, record, settings }).meet({ ...unformed, muted: { kind: 'noState' } }, unformed);
    expect(campaigns(lab.seeAll({ isFenced: false }), 2000, { muted: { kind: 'noState' } })).to.equal(false);
  });

  it('is written by any monitor if the master is fenced, or its local monitor cannot write', () => {
    expect(campaigns(starting(6, { isFenced: true }), 2000, {})).to.equal(true);
    expect(campaigns(starting(6), 2000, { muted: { kind: 'diskFailed', reason: 'full' } })).to.equal(true);
  });

  it('is written without a silent local monitor only if its server still responds', () => {
    expect(campaigns(starting(6), 3000, null)).to.equal(true);
    const lab = starting(6);
    for (let leftMs = 3000; leftMs > 0; leftMs -= 50)
      lab.pass(50).hearLink(7).hear(7, heartbeatOf(unformed)).seeReplicas();
    expect(lab.sent('voteRequest')).to.deep.equal([]);
  });

  it('arms the watchdog in the step that sends it, for less than down_after', () => {
    const lab = starting(5).pass(50).answerProbes();
    expect([lab.leadership, watchdogCommand(lab.state)?.kind]).to.deep.equal(['campaigning', 'disarm']);
    vote(lab, true);
    expect(lab.state.record.groupState?.master).to.equal(S(5));
    const command = { kind: 'renew', server: S(5), untilMs: lab.now + 800, isProvisional: true };
    expect(watchdogCommand(lab.state)).to.deep.equal(command);
    expect(watchdogCommand(lab.pass(600).state)?.kind).to.equal('expire');
  });

  it('does not extend the watchdog again after a restart', () => {
    const lab = Lab.healthy({ self: 5, settings, record: recordOf({ votedFor: M(5) }) });
    expect(watchdogCommand(lab.state)?.kind).to.equal('expire');
  });
});

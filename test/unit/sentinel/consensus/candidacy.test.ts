import { expect } from 'chai';
import { isCampaignDue } from '../../../../sentinel/consensus/candidacy.js';
import { writableServers } from '../../../../tools/simulator/model/group-health.js';
import { startClients } from '../../../../tools/simulator/world/clients.js';
import { World } from '../../../../tools/simulator/world/world.js';
import type { Heartbeat } from '../../../../sentinel/model/message.js';
import { Lab, S, at, heartbeatOf, viewOf, MASTER_DOWN } from '../../../kit/worlds/lab.js';

const lease = { lengthMs: 5000, marginMs: 500 };

describe('the candidates for a failover', () => {
  for (const [delayMs, onsetMs] of [
    [200, 0],
    [1000, 1200],
  ] as const) {
    it(`do not compete if messages started to take ${delayMs} ms only ${onsetMs} ms before the master died`, () => {
      const settings = { quorum: null, downAfterMs: 5000, maxLagBytes: 1_000_000, lease };
      const world = new World({ monitors: 5, seed: 1, settings });
      startClients(world, 40);
      world.run(10_000);
      world.network.delayMs = delayMs;
      world.run(onsetMs);
      world.killServer(5);
      world.run(10 * delayMs);
      expect(writableServers(world)).to.have.lengthOf(1);
    });
  }
});

describe("a candidate's turn", () => {
  it('does not come while only its own side reaches the best server, until the others have had time to probe it', () => {
    const views = [6, 7].map((n) => viewOf(S(n), { isDown: true, evidence: 'silent' }));
    const lab = Lab.healthy({ self: 6 }).passHealthy(1100).cut(5);
    const { state } = lab.hear(7, heartbeatOf({ views }));
    const looking = { state: 'looking', cause: 'failover', campaignAtMs: null, hasReportedNoSuccessor: false } as const;
    const isTurnAfter = (ms: number): boolean => isCampaignDue(state, { ...looking, sinceMs: state.now - ms });
    expect([isTurnAfter(500), isTurnAfter(1000)]).to.deep.equal([false, true]);
  });
});

describe('an election that cannot succeed', () => {
  /** Monitor 6 and one other voter remain after the loss of host 5. */
  const withVoter = (lab: Lab, said: Partial<Heartbeat>): Lab => {
    for (let n = 0; n < 20; n++) {
      lab.hear(7, heartbeatOf({ views: MASTER_DOWN, ...said }));
      lab.see(5, { kind: 'refused' }).seeReplicas().pass(50);
    }
    return lab;
  };
  const alone = (): Lab => Lab.healthy({ self: 6 }).lose(5);

  for (const [why, said] of [
    ['abstains after a restart', { abstainsMs: 5000 }],
    ['knows that every replica lacks too many writes', { highWaterMark: at(9000) }],
  ] as const) {
    it(`is not started while a required voter ${why}`, () => {
      const lab = withVoter(alone(), said);
      expect(lab.sent('voteRequest')).to.have.length(0);
      expect(withVoter(lab, {}).sent('voteRequest')).not.to.have.length(0);
    });
  }

  it('is not started against the monitor of a suspended master that knows that every replica lacks too many writes', () => {
    const campaigns = (highWaterMark: Heartbeat['highWaterMark']): boolean => {
      const lab = Lab.healthy({ self: 6 });
      const views = [viewOf(S(5), { isDown: true, evidence: 'silent', activity: 'suspended' })];
      for (let n = 0; n < 80; n++) {
        lab.meet({ views, highWaterMark, heldMs: null }, { views: MASTER_DOWN });
        lab.see(5, { kind: 'silent' }).seeReplicas().pass(50);
      }
      return lab.sent('voteRequest').length > 0;
    };
    expect([campaigns(null), campaigns(at(9000))]).to.deep.equal([true, false]);
  });

  it('is not expected of a voter whose high-water mark is from a lineage that the group has left', () => {
    expect(withVoter(alone(), { highWaterMark: at(9000, 'old') }).sent('voteRequest')).not.to.have.length(0);
  });

  it('is not started for an operator either: the request waits for the voters', () => {
    const lab = Lab.healthy({ self: 5 }).meet({ abstainsMs: 5000 }, { abstainsMs: 5000 });
    lab.askOrder(5, 7, 6);
    expect(lab.sent('voteRequest')).to.have.length(0);
    expect(lab.meet().sent('voteRequest')).not.to.have.length(0);
  });
});

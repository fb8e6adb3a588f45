import { expect } from 'chai';
import type { VoteRequest } from '../../../../sentinel/model/message.js';
import type { ProbeResult } from '../../../../sentinel/model/report.js';
import { E, Lab, M, S, heartbeatOf, recordOf, groupStateOf, voteOf, MASTER_DOWN } from '../../../kit/worlds/lab.js';
import { voteRefusalText } from '../../../../src/texts/voting-text.js';

const REFUSED: ProbeResult = { kind: 'refused' };
const BUSY = { isGranted: false, refusal: { kind: 'busy' } } as const;

/** A voter that considers the master down. */
function withMasterDown(): Lab {
  const lab = Lab.healthy().see(5, REFUSED).pass(100).see(5, REFUSED).pass(10);
  lab.take();
  return lab;
}

function request(change: Partial<VoteRequest> = {}): VoteRequest {
  return { kind: 'voteRequest', epoch: E(2), purpose: 'failover', groupState: groupStateOf(), ...change };
}

/** The master's local monitor is gone, so this one campaigns for a request. */
function busy(): Lab {
  const lab = Lab.healthy().lose(5);
  lab.askOrder(6, 5, 7);
  lab.take();
  return lab;
}

describe('a request of an operator', () => {
  it('starts no election until the candidate that has the vote of this monitor has had time to win', () => {
    const lab = Lab.healthy()
      .lose(5)
      .hear(7, request({ purpose: 'change' }));
    lab.askOrder(6, 5, 7);
    expect(lab.sent('voteRequest')).to.deep.equal([]);
    for (let n = 0; n < 10; n++) lab.pass(50).hear(7, heartbeatOf()).answerProbes();
    expect(lab.sent('voteRequest')[0]).to.include({ epoch: 3 });
  });
});

describe('a candidate', () => {
  it('stops asking for votes once another monitor has written a group state in its epoch', () => {
    const lab = busy().learn(7, groupStateOf({ epoch: E(2) }));
    expect(lab.state.leadership).not.to.include({ epoch: 2 });
  });
});

describe('a vote', () => {
  const healthy = () => Lab.healthy();
  const votedFor7 = () => withMasterDown().hear(7, request());
  const stateless = () => new Lab({ record: null });
  const change = request({ purpose: 'change' });
  const rows: readonly [string, () => Lab, number, VoteRequest, string | null][] = [
    ['a higher epoch, and the master is down', withMasterDown, 7, request(), null],
    ['a much higher epoch, after a long absence', withMasterDown, 7, request({ epoch: E(100_000) }), null],
    ['a lower epoch', withMasterDown, 7, request({ epoch: E(0) }), 'promised epoch 1 to 10.0.0.5:26379'],
    ['the same epoch, the same candidate again', votedFor7, 7, request(), null],
    ['the same epoch, another candidate', votedFor7, 5, request(), 'promised epoch 2 to 10.0.0.7:26379'],
    [
      'an epoch whose leader has already written a group state',
      withMasterDown,
      7,
      request({ epoch: E(1) }),
      'promised epoch 1 to 10.0.0.5:26379',
    ],
    ['the master is not down', healthy, 7, request(), 'does not consider 10.0.0.5:6379 down'],
    ['a change while the master is not down', healthy, 7, change, null],
    ['a change while only this monitor considers the master down', withMasterDown, 7, change, null],
    ["the voter's disk is failing", () => withMasterDown().failDisk(), 7, request(), 'cannot vote: ENOSPC'],
    ['the voter has no persistent state', stateless, 7, change, 'cannot vote: it has no state for this group yet'],
    [
      'a change while the voter is working on another one',
      busy,
      7,
      { ...change, epoch: E(5) },
      'is busy with another change',
    ],
    [
      'an unfinished failover, which any monitor may finish',
      unfinished,
      7,
      request({ epoch: E(9), groupState: null }),
      null,
    ],
  ];
  for (const [what, build, from, asked, refusal] of rows) {
    it(`${what}: ${refusal === null ? 'granted' : 'refused'}`, () => {
      const lab = build();
      lab.take();
      lab.hear(from, asked);
      const [vote] = lab.sent('vote');
      expect(vote?.isGranted).to.equal(refusal === null);
      expect(vote?.refusal ? voteRefusalText(vote.refusal) : null).to.equal(refusal);
      if (refusal === null) expect(lab.state.record.votedFor).to.equal(M(from));
    });
  }

  it('is neither granted nor refused when the candidate is not a member, and its epoch is ignored', () => {
    const lab = withMasterDown();
    lab.take();
    lab.hear(9, request({ epoch: E(7) }));
    expect(lab.sent('vote')).to.deep.equal([]);
    expect(lab.state.record.promised).to.equal(E(1));
  });

  it('is on disk before it is sent', () => {
    const lab = withMasterDown();
    lab.take();
    lab.hear(7, request());
    const kinds = lab.take().map((effect) => (effect.kind === 'send' ? effect.message.kind : effect.kind));
    expect(kinds.indexOf('persist')).to.be.within(0, kinds.indexOf('vote') - 1);
  });

  it('is neither granted nor refused in an impossible epoch, and this is reported', () => {
    const lab = withMasterDown();
    lab.hear(7, request({ epoch: E(1_000_002) }));
    expect(lab.sent('vote')).to.have.length(0);
    expect(lab.emitted()).to.include('epochIgnored');
    lab.hear(7, request({ epoch: E(1_000_001) }));
    expect(lab.sent('vote')[0]?.isGranted).to.equal(true);
  });

  it('contains the newer group state that the voter has learned from the candidate', () => {
    const lab = Lab.healthy();
    const newer = groupStateOf({ epoch: E(3), version: 7, master: S(6) });
    lab.hear(7, request({ epoch: E(4), purpose: 'change', groupState: newer }));
    expect(lab.state.record.groupState).to.deep.equal(newer);
    expect(lab.sent('vote')[0]?.groupState).to.deep.equal(newer);
  });
});

describe('an election', () => {
  it('is won with the votes of a majority, and the leader continues from the newest group state in the votes', () => {
    const lab = campaigning();
    const epoch = lab.state.record.promised;
    lab.hear(7, voteOf(epoch, { groupState: groupStateOf({ version: 4, order: [S(7), S(6), S(5)] }) }));
    expect(lab.emitted()).to.include('leaderElected');
    expect(lab.state.record.groupState?.version).to.equal(5);
    expect(lab.leadership).to.equal('recording');
  });

  it('counts no vote from another epoch or from a non-member', () => {
    const lab = campaigning();
    const epoch = lab.state.record.promised;
    lab.hear(7, voteOf(epoch, { epoch: E(epoch - 1) }));
    for (const nonMember of [8, 9, 10, 11]) lab.hear(nonMember, voteOf(epoch));
    expect(lab.leadership).to.equal('campaigning');
  });

  it('is lost when a majority refuses, and is not repeated immediately', () => {
    const lab = campaigning();
    const epoch = lab.state.record.promised;
    for (const n of [5, 7]) lab.hear(n, voteOf(epoch, BUSY));
    expect(lab.emitted()).to.include('electionLost');
    expect(lab.state.record.promised).to.equal(epoch);
    expect(lab.state.pace.backoffUntilMs - lab.now).to.be.within(400, 550);
  });

  it('is not repeated while votes for another candidate are still being written to slow disks', () => {
    const lab = campaigning();
    const { promised } = lab.state.record;
    for (const n of [5, 7]) lab.hear(n, voteOf(promised, BUSY));
    const wait = (durableEpoch: number): void => {
      const beat = { promised, durableEpoch: E(durableEpoch), views: MASTER_DOWN };
      for (let n = 0; n < 60; n++) lab.meet(beat, beat).see(5, REFUSED).seeReplicas().pass(50);
    };
    wait(promised - 1);
    expect(lab.state.record.promised).to.equal(promised);
    wait(promised);
    expect(lab.state.record.promised).to.be.greaterThan(promised);
  });

  it('is lost when the votes do not come in time', () => {
    const lab = campaigning();
    lab.pass(400);
    expect(lab.emitted()).to.include('electionLost');
  });

  it('is repeated in a higher epoch than the refusals name', () => {
    const lab = campaigning();
    for (const n of [5, 7]) lab.hear(n, voteOf(lab.state.record.promised, { ...BUSY, promised: E(40) }));
    const beat = { promised: E(40), durableEpoch: E(40), views: MASTER_DOWN };
    for (let n = 0; n < 12; n++) lab.meet(beat, beat).see(5, REFUSED).seeReplicas().pass(50);
    expect(lab.state.record.promised).to.equal(41);
  });

  it('does not start when too few monitors consider the master down to win it', () => {
    const lab = Lab.healthy({ settings: { quorum: 1 } });
    for (let n = 0; n < 40; n++) lab.meet().see(5, REFUSED).seeReplicas().pass(50);
    expect(lab.state.isOdown).to.equal(true);
    expect(lab.state.record.promised).to.equal(1);
  });
});

describe('epochs far above all known ones', () => {
  it('are accepted when all other monitors report them', () => {
    const lab = Lab.healthy();
    lab.hear(5, heartbeatOf({ promised: E(5_000_000) }));
    expect(lab.emitted()).to.deep.equal(['epochIgnored']);
    lab.hear(7, heartbeatOf({ promised: E(5_000_003) }));
    lab.take();
    lab.hear(5, heartbeatOf({ promised: E(5_000_004) }));
    expect(lab.emitted()).to.deep.equal([]);
    expect(lab.state.peers.get(M(5))?.heartbeat?.promised).to.equal(5_000_004);
  });

  it('are reported once while they are rejected', () => {
    const lab = Lab.healthy();
    for (let n = 0; n < 5; n++) lab.hear(5, heartbeatOf({ promised: E(5_000_000) }));
    expect(lab.emitted()).to.deep.equal(['epochIgnored']);
  });
});

function unfinished(): Lab {
  return Lab.healthy({ record: recordOf({ groupState: groupStateOf({ phase: 'promoting', target: S(6) }) }) });
}

/** A monitor that has just asked for votes, because the quorum considers the master down. */
function campaigning(): Lab {
  const lab = withMasterDown();
  lab.meet({ views: MASTER_DOWN }, { views: MASTER_DOWN }).seeReplicas().pass(10);
  for (let n = 0; n < 20 && lab.leadership !== 'campaigning'; n++) lab.seeReplicas().pass(10);
  expect(lab.leadership).to.equal('campaigning');
  return lab;
}

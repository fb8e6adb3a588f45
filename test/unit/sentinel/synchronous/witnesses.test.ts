import { expect } from 'chai';
import { hasFreshReport } from '../../../../sentinel/detection/verdict.js';
import { sourceFor, successors, whyUnfit } from '../../../../sentinel/successor/successor.js';
import { detachmentHere, isFenceConfirmed, neededWitnesses } from '../../../../sentinel/synchronous/witnesses.js';
import type { ProbeResult, ServerReport } from '../../../../sentinel/model/report.js';
import { E, Lab, S, at, heartbeatOf, recordOf, reportOf, groupStateOf, viewOf } from '../../../kit/worlds/lab.js';
import { failed, inSwitchover, vote, stored } from '../../../kit/worlds/leadership-lab.js';

const settings = { acknowledgements: 1 };
const REFUSED = { kind: 'refused' } as const;

/** Monitor 6 after master 5 has failed. It has started an election if there is a successor. */
function withoutMaster(seventh: ProbeResult, acknowledgements = 1): Lab {
  const lab = Lab.healthy({ self: 6, settings: { acknowledgements } });
  const down = { isDown: true, evidence: 'refused' } as const;
  const views = [viewOf(S(5), down), viewOf(S(6)), viewOf(S(7), seventh.kind === 'refused' ? down : {})];
  for (let n = 0; n < 30 && lab.leadership !== 'campaigning'; n++) {
    lab.see(5, REFUSED).see(7, seventh).see(6, reportOf('replica'));
    lab.hear(5, heartbeatOf({ views })).hear(7, heartbeatOf({ views })).pass(50);
  }
  return lab;
}

/** Lets the monitor win its election and store its plan. @returns its `promote` effects */
function promotions(lab: Lab) {
  vote(lab, true);
  stored(lab);
  return lab.promotions();
}

function expectNoWitness(promotion: unknown): void {
  expect(promotion).to.include({ server: S(6) });
  expect(promotion).not.to.have.property('witnesses');
}

describe('the number of witnesses', () => {
  it('is the minimum that intersects every set of replicas that may have acknowledged a write', () => {
    for (const count of [2, 3, 4, 5]) {
      const servers = Array.from({ length: count }, (_, place) => S(5 + place));
      for (let acknowledgements = 1; acknowledgements < count; acknowledgements += 1) {
        const { state } = new Lab({ record: null, settings: { servers, acknowledgements } });
        const [holders, asked] = [1 + acknowledgements, 1 + neededWitnesses(state)];
        expect(holders + asked, `${acknowledgements} of ${count}`).to.equal(count + 1);
      }
    }
  });

  it('is 0 if replication is asynchronous', () => {
    expect(neededWitnesses(new Lab().state)).to.equal(0);
  });
});

describe('a failover with acknowledgements: 1', () => {
  it('instructs the successor to fetch the writes of one witness', () => {
    expect(promotions(withoutMaster(reportOf('replica')))[0]).to.include({ server: S(6), witnesses: 1 });
  });

  for (const [what, seventh] of [
    ['is down', REFUSED],
    ['has no data', reportOf('replica', { position: null, hasData: false })],
  ] as const) {
    it(`promotes no server while the other replica ${what}, and explains what the operator can do`, () => {
      const lab = withoutMaster(seventh);
      expect([whyUnfit(lab.state, S(6)), successors(lab.state)]).to.deep.equal(['unconfirmed', []]);
      expect(lab.sent('voteRequest')).to.deep.equal([]);
      expect(lab.notes().join()).to.include('--accept-loss');
    });
  }

  it('needs no witness after --accept-loss', () => {
    const lab = withoutMaster(REFUSED).lose(5);
    lab.ask({ kind: 'failover', acceptLossBytes: 1 });
    expectNoWitness(promotions(lab)[0]);
  });

  it('does not consider a successor promoted if it claims to be master but failed to fetch the writes', () => {
    const lab = withoutMaster(reportOf('replica'));
    promotions(lab);
    lab.see(6, reportOf('master', { isFenced: true })).take();
    failed(lab, 'promote', 6);
    expect(lab.state.record.groupState).to.include({ phase: 'promoting', master: S(5) });
    expect(lab.promotions()[0]).to.include({ witnesses: 1 });
  });
});

describe('the detachment of witnesses', () => {
  const groupState = groupStateOf({ epoch: E(2), version: 2, phase: 'promoting', target: S(6) });
  const during = (self: number, acknowledgements = 1) =>
    new Lab({ self, record: recordOf({ promised: E(2), groupState }), settings: { acknowledgements } });

  it('applies to servers that are neither master nor successor, and only if witnesses are needed', () => {
    const labs = [during(5), during(6), during(7), during(7, 0), Lab.healthy({ self: 7, settings })];
    const expected = [null, null, { master: S(5), epoch: 2 }, null, null];
    expect(labs.map(({ state }) => detachmentHere(state))).to.deep.equal(expected);
  });

  it('starts only when the plan is on the disk of the local monitor', () => {
    const { state } = Lab.healthy({ self: 7, settings }).failDisk().learn(6, groupState);
    expect(state.record.groupState).to.deep.equal(groupState);
    expect(detachmentHere(state)).to.equal(null);
  });

  it('is not needed when the master’s local monitor has confirmed its fence under the same plan', () => {
    const lab = during(6).meet();
    const isConfirmed = (epoch: number, more: object) =>
      isFenceConfirmed(lab.hear(5, heartbeatOf({ version: { epoch: E(epoch), version: 2 }, ...more })).state, E(2));
    const fenced = { masterFence: 'own' };
    expect([isConfirmed(2, {}), isConfirmed(1, fenced), isConfirmed(2, fenced)]).to.deep.equal([false, false, true]);
  });

  it('is not needed either when a third monitor has heard that confirmation, which is relayed no further', () => {
    const version = { epoch: E(2), version: 2 };
    const notified = during(7).meet({ version, masterFence: 'own' }).pass(1000);
    expect(notified.sent('heartbeat').at(-1)).to.include({ masterFence: 'heard' });
    const lab = during(6).meet({}, { version, masterFence: 'heard' }).pass(1000);
    expect(isFenceConfirmed(lab.state, E(2))).to.equal(true);
    expect(lab.sent('heartbeat').at(-1)).to.include({ masterFence: undefined });
  });

  it('ends when the failover is abandoned: the replica is told to follow the same master again', () => {
    const upstream = { master: S(5), isLinked: false, downMs: 0, isSyncing: false, isDetached: true } as const;
    const lab = Lab.healthy({ self: 7, settings }).see(7, reportOf('replica', { upstream })).passHealthy(600);
    expect(lab.wanted('follow')[0]).to.include({ server: S(7), master: S(5) });
  });
});

describe('replicas that are more than max_lag behind a failed master', () => {
  function whyNot(last: Partial<ServerReport>) {
    const lab = Lab.healthy({ self: 6, settings });
    const position = lab.state.record.highWaterMark ?? expect.fail('there is no high-water mark');
    const ahead = reportOf('master', { position: { ...position, offset: position.offset + 1e9 }, ...last });
    for (let n = 0; n < 3; n++) lab.see(5, ahead);
    for (let n = 0; n < 5; n++) lab.see(5, REFUSED).see(6, reportOf('replica')).see(7, reportOf('replica')).pass(50);
    return whyUnfit(lab.state, S(6));
  }

  it('can replace it if its commits waited for them', () => {
    expect(whyNot({ isSyncAssured: true })).to.equal(null);
  });

  it('cannot replace it if it may have committed without them', () => {
    expect(whyNot({})).to.equal('too-far-behind');
  });
});

describe('an asynchronous failover beside a replica of priority 0 that is ahead', () => {
  function lossesAfterPromotionAt(offset: number) {
    const lab = withoutMaster(reportOf('replica', { priority: 0, position: at(1200) }), 0);
    expect(promotions(lab)[0]).to.include({ server: S(6), source: S(7) });
    const result = { isDone: true, position: at(offset, 'h1', { lineage: 'h0', forkOffset: offset }) } as const;
    lab.performed('promote', 6, result);
    return lab.wanted('event').flatMap(({ event }) => (event.kind === 'writesLost' ? event.bytes : []));
  }

  it('fetches its writes although its answer to a probe is late', () => {
    const lab = withoutMaster(reportOf('replica', { priority: 0, position: at(1200) }), 0);
    for (let n = 0; n < 30 && hasFreshReport(lab.state, S(7)); n++) lab.see(6, reportOf('replica')).pass(10);
    expect([hasFreshReport(lab.state, S(7)), lab.leadership]).to.deep.equal([false, 'campaigning']);
    expect(promotions(lab)[0]).to.include({ server: S(6), source: S(7) });
  });

  it('fetches from a replica that answers, although a late one is further ahead', () => {
    const groupState = groupStateOf({ order: [5, 6, 7, 8].map(S) });
    const lab = Lab.healthy({ record: recordOf({ groupState }) }).see(8, reportOf('replica', { position: at(1300) }));
    const answering = reportOf('replica', { position: at(1200) });
    expect(sourceFor(lab.see(7, answering).state, S(6))).to.equal(S(8));
    for (let n = 0; n < 300 && hasFreshReport(lab.state, S(8)); n++)
      lab.pass(10).see(6, reportOf('replica')).see(7, answering);
    expect([lab.state.serverHealth.get(S(8))?.isDown, sourceFor(lab.state, S(6))]).to.deep.equal([false, S(7)]);
  });

  it('reports no loss if the successor has fetched its writes', () => {
    expect(lossesAfterPromotionAt(1200)).to.deep.equal([]);
  });

  it('reports the writes that the successor could not fetch, although they are beyond the high-water mark', () => {
    expect(lossesAfterPromotionAt(1000)).to.deep.equal([200]);
  });
});

describe('no witness is needed', () => {
  for (const acknowledgements of [0, 2]) {
    it(`with acknowledgements: ${acknowledgements} and two replicas`, () => {
      expectNoWitness(promotions(withoutMaster(REFUSED, acknowledgements))[0]);
    });
  }

  it('in a switchover', () => {
    expectNoWitness(inSwitchover('promoting', settings).promotions()[0]);
  });
});

describe('a master that is missing synchronous replicas', () => {
  const shortage = { linked: 0, needed: 1, isSync: true } as const;

  it('has the status and the note "sync lost" while it accepts writes', () => {
    const lab = Lab.healthy({ settings }).see(5, reportOf('master', { shortage }));
    expect(lab.status(5)).to.include('sync lost');
    expect(lab.notes().join()).to.include('A failover could lose these writes');
    expect(lab.see(5, reportOf('master')).notes()).to.deep.equal([]);
  });

  it('has neither while its commits wait', () => {
    const lab = Lab.healthy({ settings }).see(5, reportOf('master', { shortage, refusal: 'few-replicas' }));
    expect(`${lab.status(5)} ${lab.notes().join()}`).to.not.match(/sync lost|could lose/);
  });
});

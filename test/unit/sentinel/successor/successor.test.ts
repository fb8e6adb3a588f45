import { expect } from 'chai';
import { isSeenSince } from '../../../../sentinel/detection/verdict.js';
import { healthierSuccessor, successors } from '../../../../sentinel/successor/successor.js';
import { E, Lab, M, S, at, groupStateOf, heartbeatOf, recordOf, reportOf, viewOf } from '../../../kit/worlds/lab.js';

/** Monitor 6 when host 5 is lost and monitor 7 does not reach server 6, which has more data than server 7. */
const withoutMaster = (): Lab =>
  Lab.healthy({ self: 6 })
    .passHealthy(1100)
    .cut(5)
    .see(6, reportOf('replica', { position: at(1100) }));
const views = [viewOf(S(6), { evidence: 'silent', isDown: true }), viewOf(S(7))];

describe('the successor of a failed master', () => {
  it('is a server that a majority reaches, although another one has more data', () => {
    const lab = withoutMaster().hear(7, heartbeatOf({ views }));
    expect(successors(lab.state)).to.deep.equal([S(7), S(6)]);
  });

  it('is the server with more data while a voter that was partitioned has not probed the servers again', () => {
    const lab = withoutMaster().cut(7);
    lab.link(7).hear(7, heartbeatOf({ views }));
    expect(successors(lab.state)).to.deep.equal([S(6), S(7)]);
  });

  it('is not a server that only its local monitor knows to be unpromotable', () => {
    const lab = withoutMaster().hear(7, heartbeatOf({ views: [viewOf(S(6)), viewOf(S(7))] }));
    expect(successors(lab.state)).to.deep.equal([S(6), S(7)]);
    lab.hear(7, heartbeatOf({ views: [viewOf(S(6)), viewOf(S(7), { isUnpromotable: true })] }));
    expect(successors(lab.state)).to.deep.equal([S(6)]);
  });

  it('is near the position at which that master was promoted, if this monitor has never seen it', () => {
    const record = recordOf({ groupState: groupStateOf({ firstPosition: at(5000) }), highWaterMark: null });
    const lab = new Lab({ record }).meet();
    lab.see(6, reportOf('replica', { position: at(1000) })).see(7, reportOf('replica', { position: at(4500) }));
    expect(successors(lab.state)).to.deep.equal([S(7)]);
  });

  describe('with a server that has only just joined', () => {
    const hosts = [5, 6, 7, 8];
    const echoes = [6, 7].map((n) => ({ monitor: M(n), seq: 1, heldMs: 0, durableEpoch: E(1) }));
    const joined = (): Lab =>
      withoutMaster()
        .learn(7, groupStateOf({ version: 2, order: hosts.map(S), voters: hosts.map(M) }))
        .link(8)
        .hear(8, heartbeatOf({ echoes }));

    it('is chosen only after that server has reported, however long the master has been lost', () => {
      const lab = joined();
      expect(isSeenSince(lab.state, lab.now - 1000)).to.equal(false);
      expect(isSeenSince(lab.see(8, reportOf('replica')).state, lab.now - 1000)).to.equal(true);
    });

    it('is that server if it has more data, although no other voter has probed it yet', () => {
      const lab = joined().see(8, reportOf('replica', { position: at(1200) }));
      expect(successors(lab.state)[0]).to.equal(S(8));
    });
  });
});

describe('the successor in an automatic switchover', () => {
  it('is not a server whose local monitor is overloaded', () => {
    const { state } = Lab.healthy({ self: 5 });
    expect(healthierSuccessor(state)).to.equal(S(6));
    expect(healthierSuccessor(Lab.healthy({ self: 5 }).hearLink(6, { lateMs: 100 }).state)).to.equal(S(7));
  });
});

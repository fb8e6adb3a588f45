import { expect } from 'chai';
import { isAbandoned, soleObserver } from '../../../../sentinel/master/abandonment.js';
import { Lab, M, S, heartbeatOf, reportOf, viewOf } from '../../../kit/worlds/lab.js';

const UNREACHABLE = { isDown: true, evidence: 'silent' } as const;
const master = viewOf(S(5), { role: 'master', follows: null, ...UNREACHABLE });

/** The local monitor of a master that only the local monitor reaches. The other monitors reach both replicas. */
function isolatedMaster(): Lab {
  const views = [master, viewOf(S(6)), viewOf(S(7))];
  return Lab.healthy({ self: 5 }).passHealthy(1100).meet({ views }, { views });
}

describe('a master that a majority cannot reach', () => {
  it('is abandoned, and only its local monitor still considers it healthy', () => {
    const { state } = isolatedMaster();
    expect([isAbandoned(state, S(5)), soleObserver(state)]).to.deep.equal([true, M(5)]);
  });

  it('is no longer granted a lease, although its local monitor requests one', () => {
    const lab = Lab.healthy({}).passHealthy(1100);
    const request = heartbeatOf({ lease: { lengthMs: 1000 } });
    lab.see(5, { kind: 'refused' }).pass(100).see(5, { kind: 'refused' }).seeReplicas().hear(5, request);
    expect(lab.sent('leased')).to.have.length(1);
    lab.hear(7, heartbeatOf({ views: [master, viewOf(S(6)), viewOf(S(7))] })).hear(5, request);
    expect(lab.sent('leased')).to.have.length(1);
  });

  it('stays the master if each monitor reaches only its local server, since another master would be no better', () => {
    const only = (n: number) => [master, ...[6, 7].map((each) => viewOf(S(each), each === n ? {} : UNREACHABLE))];
    const lab = isolatedMaster().see(6, { kind: 'refused' }).see(7, { kind: 'refused' });
    expect(isAbandoned(lab.meet({ views: only(6) }, { views: only(7) }).state, S(5))).to.equal(false);
  });

  it('stays the master if no replica could be promoted: its local monitor may have blocked it, and must unfence it again', () => {
    const lab = isolatedMaster();
    for (const n of [6, 7]) lab.see(n, reportOf('replica', { isUnpromotable: true }));
    expect(isAbandoned(lab.state, S(5))).to.equal(false);
  });

  it('may be reachable again for a monitor whose link has just recovered', () => {
    const lab = isolatedMaster().cut(7);
    const views = [master, viewOf(S(6)), viewOf(S(7))];
    const { state } = lab.meet({ views }, { views });
    expect([isAbandoned(state, S(5)), soleObserver(state)]).to.deep.equal([true, null]);
  });

  it('is kept for a moment by a monitor that has only just rejoined a majority', () => {
    const views = [master, viewOf(S(6)), viewOf(S(7))];
    expect(isAbandoned(isolatedMaster().cut(6).cut(7).meet({ views }, { views }).state, S(5))).to.equal(false);
  });
});

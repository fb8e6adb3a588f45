import { expect } from 'chai';
import { isEnough, localMonitorOf, serversOf, votersOf } from '../../../../sentinel/kernel/index.js';
import { canLead, hasQuorum, minReplicas, mutedReason, usableVoters } from '../../../../sentinel/members/members.js';
import { monitorId, serverId } from '../../../../sentinel/model/ids.js';
import { Lab, M, S, recordOf, groupStateOf } from '../../../kit/worlds/lab.js';

describe('members', () => {
  it('a server’s local monitor is the voter on its host', () => {
    const lab = new Lab();
    expect(localMonitorOf(lab.state, S(5))).to.equal(M(5));
    expect(localMonitorOf(lab.state, S(8))).to.equal(null);
  });

  it('while the voters change, a majority of the new ones is not enough without one of the old ones', () => {
    const next = { voters: [5, 6, 7].map(M), order: [5, 6, 7].map(S), former: [] };
    const { state } = new Lab({
      record: recordOf({ groupState: groupStateOf({ voters: [5, 6, 7, 8].map(M), next }) }),
    });
    const areEnough = (...hosts: number[]): boolean => isEnough(state, (voter) => hosts.map(M).includes(voter));
    expect([areEnough(5, 6), areEnough(5, 6, 8)]).to.deep.equal([false, true]);
  });

  it('the master requires half of the servers as healthy replicas, unless configured otherwise', () => {
    const minimum = (count: number, minHealthyReplicas: number | null): number => {
      const order = Array.from({ length: count }, (_, place) => S(5 + place));
      const record = recordOf({ groupState: groupStateOf({ order }) });
      return minReplicas(new Lab({ record, settings: { minHealthyReplicas } }).state);
    };
    expect([1, 2, 3, 4, 5, 7].map((count) => minimum(count, null))).to.deep.equal([0, 0, 1, 2, 2, 3]);
    expect([2, 3, 5].map((count) => minimum(count, 1))).to.deep.equal([1, 1, 1]);
  });

  it('a host with two servers or two monitors has no local monitor', () => {
    const servers = [serverId('127.0.0.1:6379'), serverId('127.0.0.1:6380'), S(7)];
    const twoServers = new Lab({ record: null, settings: { servers, voters: [monitorId('127.0.0.1:26379'), M(7)] } });
    expect(localMonitorOf(twoServers.state, serverId('127.0.0.1:6379'))).to.equal(null);
    expect(localMonitorOf(twoServers.state, S(7))).to.equal(M(7));
    const voters = [monitorId('127.0.0.1:26379'), monitorId('127.0.0.1:26380')];
    const twoMonitors = new Lab({ record: null, settings: { servers: [serverId('127.0.0.1:6379')], voters } });
    expect(localMonitorOf(twoMonitors.state, serverId('127.0.0.1:6379'))).to.equal(null);
  });

  it('the local monitor is also found when the addresses are IPv6 addresses in brackets', () => {
    const settings = { servers: [serverId('[fd00::5]:6379')], voters: [monitorId('[fd00::5]:26379')] };
    const lab = new Lab({ record: null, settings });
    expect(localMonitorOf(lab.state, serverId('[fd00::5]:6379'))).to.equal(monitorId('[fd00::5]:26379'));
  });

  it('the members are those in the group state', () => {
    const record = recordOf({ groupState: groupStateOf({ order: [S(7), S(6)] }) });
    const configured = new Lab({ record });
    expect([serversOf(configured.state), votersOf(configured.state)]).to.deep.equal([
      [S(7), S(6)],
      [M(5), M(6), M(7)],
    ]);
  });

  it('a voter that has missed three heartbeats is not present', () => {
    const lab = Lab.healthy();
    lab.pass(749);
    expect(usableVoters(lab.state)).to.deep.equal([M(5), M(6), M(7)]);
    lab.pass(1);
    expect(usableVoters(lab.state)).to.deep.equal([M(6)]);
    expect(hasQuorum(lab.state)).to.equal(false);
  });

  it('a voter that cannot write to its disk, or has no persistent state, is not usable', () => {
    const lab = Lab.healthy();
    lab.meet({ muted: { kind: 'diskFailed', reason: 'ENOSPC' } }, {});
    expect(usableVoters(lab.state)).to.deep.equal([M(6), M(7)]);
    expect(mutedReason(lab.state, M(5))).to.deep.equal({ kind: 'diskFailed', reason: 'ENOSPC' });
    const blank = new Lab({ record: null });
    expect(mutedReason(blank.state, M(6))).to.deep.equal({ kind: 'noState' });
  });

  it('a monitor that cannot write to its disk cannot lead, even if the group has a quorum', () => {
    const lab = Lab.healthy().failDisk();
    expect(hasQuorum(lab.state)).to.equal(true);
    expect(canLead(lab.state)).to.equal(false);
    lab.feed({ kind: 'persisted', record: lab.state.record });
    expect(canLead(lab.state)).to.equal(true);
  });
});

import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { mongodbDefaults } from '../../../src/engines/mongodb/keys.js';
import { MongoMember, type ReplicaSet } from '../../../src/engines/mongodb/member.js';
import { steerMongodb } from '../../../src/engines/mongodb/steering.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { startStandIn } from '../../kit/fleet/mongo-set.js';
import { waitFor } from '../../kit/wait-for.js';
import { GROUP, describeReplicaSet } from './mongodb-replica-set.js';

// A real replica set cannot be brought into the states of these tests.
describeReplicaSet('stand-in', startStandIn, (state) => {
  it('does not count a member as working during its initial sync', async () => {
    const { fleet, set, secondary } = state();
    const { states } = set;
    states[secondary - 1] = 'STARTUP2';
    await fleet.shows(1, GROUP, /^degraded[^]*replica \S+ - startup2[^]*working: 2\/3[^]*a restart would discard/);
    states[secondary - 1] = 'SECONDARY';
  });

  it('takes neither a failed query nor a missing privilege for a member that can be spared', async () => {
    const { fleet, set, primary, secondary } = state();
    const drain = async (n: number) => (await fleet.ts(1, 'drain', fleet.address(n), '--dry-run')).said;
    set.rejections.set(secondary, { command: 'currentOp', codeName: 'InternalError' });
    await fleet.shows(primary, GROUP, /^degraded[^]*unchecked[^]*accepts writes: currentOp has failed/);
    await waitFor('a refusal', async () => (await drain(primary)).includes('1 voting members with data would be left'));
    set.rejections.set(secondary, { command: 'replSetGetStatus', codeName: 'Unauthorized' });
    await waitFor('a refusal', async () => (await drain(secondary)).includes('cannot be queried'));
    set.rejections.clear();
  });

  it('reports heartbeats that fail between two members', async () => {
    const { fleet, set, secondary } = state();
    set.cut = [secondary, (secondary % 3) + 1];
    await fleet.shows(1, GROUP, /^degraded[^]*The heartbeats from \S+ to \S+ fail/);
    set.cut = null;
  });

  it("counts a member that has left or returned at once, although the primary's report is recent", async () => {
    const { fleet, set, primary, secondary } = state();
    const servers = fleet.addresses.map((address) => serverId(`${address}:27017`));
    const access = {
      auth: null,
      tls: null,
      settings: mongodbDefaults(),
      clientName: 'test',
      address: fleet.address(1),
    };
    const probed: ReplicaSet = { ...access, timers: createManualTimers(), servers, members: new Map() };
    for (const server of servers) probed.members.set(server, new MongoMember(server, probed));
    const members = [...probed.members.values()];
    const blockerIf = async (stateOfSecondary: string) => {
      set.states[secondary - 1] = stateOfSecondary;
      for (const n of [secondary, (secondary % 3) + 1, primary]) await members[n - 1]?.probe(10_000);
      return steerMongodb(probed).whyNeeded(serverId(`${fleet.address(primary)}:27017`));
    };
    const blockers = [await blockerIf('SECONDARY'), await blockerIf('RECOVERING'), await blockerIf('SECONDARY')];
    await Promise.all(members.map((member) => member.close()));
    expect(blockers).to.deep.equal([null, '1 voting members with data would be left, and 2 are needed', null]);
  });

  it('refuses changes with two primaries, or without a successor that has caught up', async () => {
    const { fleet, set, primary, secondary } = state();
    const { states, lagSeconds } = set;
    states[secondary - 1] = 'PRIMARY';
    await fleet.shows(1, GROUP, /claims master[^]*claim to be master/);
    expect((await fleet.ts(1, 'switchover')).said).to.include('two members claim to be primary');
    states[secondary - 1] = 'SECONDARY';
    lagSeconds.fill(40)[primary - 1] = 0;
    await fleet.shows(1, GROUP, /lags[^]*behind the primary/);
    expect((await fleet.ts(1, 'switchover')).said).to.include('no electable secondary has caught up');
    lagSeconds.fill(0);
  });
});

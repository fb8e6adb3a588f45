import { expect } from 'chai';
import { startStandIn } from '../../kit/fleet/mongo-set.js';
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

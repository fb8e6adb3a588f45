import { expect } from 'chai';
import { watchCommits } from '../../../../tools/simulator/checkers/acknowledged-writes.js';
import { agreedMaster } from '../../../../tools/simulator/model/group-health.js';
import type { BreakableRule } from '../../../../tools/simulator/model/rules.js';
import { startAgents } from '../../../../tools/simulator/world/synchronous-replication.js';
import { startClients } from '../../../../tools/simulator/world/clients.js';
import type { World } from '../../../../tools/simulator/world/world.js';
import { formedWorld } from '../../../kit/worlds/world-steps.js';

const FAR_BEHIND = 1_000_000;

describe('the removal of a host from a synchronous group', () => {
  it('is refused before anything changes while the other replica is behind, and succeeds once it has caught up', () => {
    const world = syncWorld();
    const { groupState } = world.state(5).record;
    world.server(6).lagBytes = FAR_BEHIND;
    world.run(200);
    expect(remove(world, 7)).to.include('10.0.0.7:6379 was not removed').and.to.include('unreachable: 10.0.0.6:6379;');
    expect(world.state(5).record.groupState).to.equal(groupState);
    world.scheduler.later(500, () => void (world.server(6).lagBytes = 0));
    expect(remove(world, 7)).to.include('2 servers');
    loseMaster(world);
  });

  it('is rolled back if the other replica falls behind while the departing one still acknowledges', () => {
    const world = syncWorld();
    const answer = remove(world, 7, () => {
      if (world.state(5).record.groupState?.next === null) return;
      world.server(6).lagBytes = FAR_BEHIND;
      world.write(world.server(5), 10);
    });
    expect(answer).to.include('was not removed');
    world.run(100);
    expect(world.server(5).acknowledgers).to.include(world.server(7).id);
    loseMaster(world);
  });

  it('is rolled back if the master keeps counting the departing replica', () => {
    const world = syncWorld();
    const { acknowledgers } = world.server(5);
    Object.defineProperty(world.server(5), 'acknowledgers', { get: () => acknowledgers, set: () => {} });
    expect(remove(world, 7)).to.include('still counts it as a synchronous replica');
    expect(world.state(5).record.groupState).to.include({ next: null });
  });

  it('succeeds if that host is dead, and is refused if too few replicas would remain', () => {
    const world = syncWorld();
    world.kill(7);
    world.killServer(7);
    expect(remove(world, 7)).to.include('2 servers');
    expect(remove(world, 6)).to.include('acknowledgements is 1, and 0 replicas would be left');
  });

  it('would lose acknowledged commits if it did not wait', () => {
    const world = syncWorld(['data-quorum']);
    world.server(6).lagBytes = FAR_BEHIND;
    world.run(200);
    remove(world, 7);
    expect(() => loseMaster(world)).to.throw('is missing acknowledged commits');
  });
});

/** Three servers and an arbiter; one replica acknowledges each commit. */
function syncWorld(without: readonly BreakableRule[] = []): World {
  const settings = { quorum: null, acknowledgements: 1, actsFrom: 'own-host' } as const;
  const world = formedWorld({ monitors: 4, settings, sabotage: new Set(without), watch: [watchCommits] });
  startAgents(world, 1);
  startClients(world, 30);
  world.run(1200);
  return world;
}

/** The response to the request. */
function remove(world: World, n: number, meanwhile = (): void => undefined): string {
  const id = `request ${world.answers.size}`;
  world.request(5, id, { kind: 'remove', monitor: world.monitor(n), server: world.server(n).id });
  world.runUntil('it is answered', () => {
    meanwhile();
    return world.answers.has(id);
  });
  return world.answers.get(id)?.text ?? '';
}

/** The checker throws when the new master accepts a write while it is missing a commit. */
function loseMaster(world: World): void {
  world.killServer(5);
  world.runUntil('there is a new master', () => ![null, world.server(5).id].includes(agreedMaster(world)));
  world.run(500);
}

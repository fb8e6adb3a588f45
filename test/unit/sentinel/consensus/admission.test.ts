import { expect } from 'chai';
import { agreedMaster, isHealthy } from '../../../../src/simulator/model/group-health.js';
import { World } from '../../../../src/simulator/world/world.js';
import { S } from '../../../kit/worlds/lab.js';

const settings = { lease: { lengthMs: 1000, marginMs: 100, unfenceableMs: 3000 } };
const HOSTS = [5, 6, 7];

/** That many other groups begin a change on all monitors, and never finish it. */
function crowd(world: World, others: number): World {
  for (const { liveness, now } of HOSTS.map((n) => world.state(n)))
    for (let n = 0; n < others; n++) liveness.changes.set(`other ${n}`, now);
  return world;
}

function healthy(): World {
  const world = new World({ settings });
  world.runUntil('a healthy group', () => isHealthy(world));
  world.run(3000);
  return world;
}

describe('a group beside others that are changing', () => {
  it('fails over at once while there is room, and then makes room again', () => {
    const world = crowd(healthy(), 63);
    const counts = (): readonly number[] => HOSTS.map((n) => world.state(n).liveness.changes.size);
    world.killServer(5);
    expect(world.runUntil('its election', () => counts().every((count) => count === 64))).to.be.below(50);
    world.run(500);
    expect([agreedMaster(world), counts()]).to.deep.equal([S(6), [63, 63, 63]]);
  });

  it('waits for room, and is then led by its first candidate', () => {
    const world = crowd(healthy(), 64);
    world.killServer(5);
    world.run(2000);
    expect(HOSTS.map((n) => world.state(n).record.promised)).to.deep.equal([1, 1, 1]);
    for (const n of HOSTS) world.state(n).liveness.changes.delete('other 0');
    world.run(1000);
    expect([agreedMaster(world), world.state(6).leadership.state]).to.deep.equal([S(6), 'leading']);
  });

  it('does not wait for changes that are stuck', () => {
    const world = crowd(healthy(), 1000);
    world.killServer(5);
    expect(world.runUntil('a new master', () => agreedMaster(world) === S(6))).to.be.within(5000, 5500);
  });

  it('leaves its master unfenced while it waits to form', () => {
    const world = crowd(new World({ settings }), 24);
    world.run(4500);
    expect([world.state(5).record.promised, world.state(5).guard.state]).to.deep.equal([0, 'unknown']);
    world.runUntil('a healthy group', () => isHealthy(world));
  });
});

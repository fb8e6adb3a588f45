import { expect } from 'chai';
import { watchVirtualAddress } from '../../../../../tools/simulator/checkers/virtual-address.js';
import { World } from '../../../../../tools/simulator/world/world.js';

const settings = { hasVirtualAddress: true, lease: { lengthMs: 1000, marginMs: 100 } };

function worldWith(): World {
  const world = new World({ settings, watch: [watchVirtualAddress] });
  // Until then, a monitor may be bound by promises from before it started.
  world.run(2000);
  expect(holders(world)).to.equal('5');
  return world;
}

function holders(world: World): string {
  return [5, 6, 7].filter((n) => world.host(n).addressUntilMs > world.now).join();
}

describe('virtual addresses in a simulated world', () => {
  it('follow the master promptly when its process exits', () => {
    const world = worldWith();
    world.killServer(5);
    expect(world.runUntil('another holder', () => !['5', ''].includes(holders(world)))).to.be.below(100);
  });

  it('are removed from a host that is cut off before another host has them', () => {
    const world = worldWith();
    world.network.cut(5);
    world.runUntil('nobody to have them', () => holders(world) === '');
    world.runUntil('another holder', () => holders(world) !== '');
    expect(holders(world)).not.to.equal('5');
  });

  it('expire with the lease when the monitor is killed or paused, and come back with the monitor', () => {
    for (const end of ['kill', 'pause'] as const) {
      const world = worldWith();
      world[end](5);
      expect(world.runUntil('nobody to have them', () => holders(world) === '')).to.be.below(1000);
      if (end === 'kill') world.start(5);
      else world.wake(5);
      world.runUntil('the addresses at host 5', () => holders(world) === '5');
    }
  });

  it('stay while the monitor is restarted at once', () => {
    const world = worldWith();
    world.kill(5);
    world.start(5);
    for (let n = 0; n < 300; n++) {
      world.run(10);
      expect(holders(world)).to.equal('5');
    }
  });

  it('are a violation when two hosts have them at the same time', () => {
    const world = worldWith();
    world.host(6).addressUntilMs = world.now + 100;
    expect(() => world.run(10)).to.throw(
      '10.0.0.5:26379 and 10.0.0.6:26379 hold the virtual addresses at the same time',
    );
  });

  it('move with a switchover', () => {
    const world = worldWith();
    const order = [6, 5, 7].map((n) => world.server(n).id);
    world.request(5, 'r', { kind: 'order', order });
    const tookMs = world.runUntil('the addresses at host 6', () => holders(world) === '6');
    expect(tookMs).to.be.below(200);
  });

  it('stay when a failover is requested from a leader that cannot reach the lease holder', () => {
    const world = withRemoteLeader();
    world.network.breakLink(5, 6);
    world.run(700);
    world.request(5, 'away', { kind: 'failover', acceptLossBytes: 0 });
    world.run(11_000);
    expect(holders(world)).to.equal('6');
    expect(world.answers.get('away')?.isDone).to.equal(false);
    world.heal();
    world.run(3000);
    expect(holders(world)).to.equal('6');
  });

  it('move when a failover is requested from a remote leader and their holder is dead', () => {
    const world = withRemoteLeader();
    world.kill(6);
    world.run(100);
    world.request(5, 'away', { kind: 'failover', acceptLossBytes: 0 });
    expect(world.runUntil('another holder', () => !['6', ''].includes(holders(world)))).to.be.below(2500);
    expect(world.answers.get('away')?.isDone).to.equal(true);
  });
});

/** Server 6 is the master. Monitor 5 led the switchover to it, and still leads. */
function withRemoteLeader(): World {
  const world = worldWith();
  world.request(5, 'there', { kind: 'order', order: [6, 5, 7].map((n) => world.server(n).id) });
  world.run(3000);
  expect(holders(world)).to.equal('6');
  expect(world.host(5).state?.leadership.state).to.equal('leading');
  return world;
}

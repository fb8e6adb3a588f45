import { expect } from 'chai';
import { inspect, leaseInUse, type CoreConfig, type Effect } from '../../../sentinel/index.js';
import { watchLeases } from '../../../tools/simulator/checkers/leases.js';
import { isHealthy } from '../../../tools/simulator/model/group-health.js';
import { World } from '../../../tools/simulator/world/world.js';

describe('new settings in a healthy group', () => {
  for (const [fromMs, toMs, diskMs] of [
    [500, 90_000, 1],
    [500, 10_000, 1500],
    // The current lease alone outlasts half of the new one.
    [1000, 1500, 1500],
    [90_000, 500, 1],
    [10_000, 500, 1500],
  ] as const) {
    for (const order of [
      [5, 6, 7],
      [6, 5, 7],
      [7, 6, 5],
    ]) {
      it(`interrupt nothing: from ${fromMs} to ${toMs} ms, on hosts ${order.join(', ')}, ${diskMs} ms per disk write`, () => {
        const { world, effects } = undisturbed(fromMs);
        const { groupState } = world.state(5).record;
        for (const host of world.hosts.values()) host.diskMs = diskMs;
        for (const n of order) {
          world.reconfigure(n, timesOf(toMs));
          world.run(2500);
        }
        world.run(2000);
        expect(leaseInUse(world.state(5)).lengthMs).to.equal(toMs);
        expect(effects).not.to.include('releaseVirtualAddress').and.not.to.include('fence');
        expect(world.state(5).record.groupState).to.deep.equal(groupState);
      });
    }
  }

  it('keep the shorter lease in use until the voters grant the longer one', () => {
    const { world } = undisturbed(500);
    world.reconfigure(5, timesOf(90_000));
    world.run(3000);
    expect(leaseInUse(world.state(5)).lengthMs).to.equal(500);
    world.reconfigure(7, timesOf(90_000));
    world.run(500);
    expect(leaseInUse(world.state(5)).lengthMs).to.equal(90_000);
  });

  it('claim new virtual addresses at once, and none if there are none', () => {
    const { world, effects } = undisturbed(10_000);
    const change = (hasVirtualAddress: boolean): readonly (string | null)[] => {
      effects.length = 0;
      const config = { ...world.state(5).config, hasVirtualAddress };
      world.feed(5, { kind: 'reconfigured', config, hasNewAddresses: true });
      const atOnce = effects.filter((kind) => kind.endsWith('VirtualAddress'));
      world.run(100);
      return [...atOnce, inspect(world.state(5)).virtualAddress];
    };
    expect(change(true)).to.deep.equal(['claimVirtualAddress', 'held']);
    expect(change(false)).to.deep.equal([null]);
    expect(change(true)).to.deep.equal(['claimVirtualAddress', 'held']);
  });
});

function timesOf(lengthMs: number): Partial<CoreConfig> {
  return { downAfterMs: lengthMs, lease: { lengthMs, marginMs: Math.max(100, lengthMs / 10) } };
}

/** A group that throws as soon as its master refuses writes or is without its addresses, and that master's effects. */
function undisturbed(lengthMs: number): { world: World; effects: Effect['kind'][] } {
  const effects: Effect['kind'][] = [];
  let isWatched = false;
  const world: World = new World({
    settings: { ...timesOf(lengthMs), hasVirtualAddress: true },
    watch: [watchLeases],
    onEffect: (monitor, { kind }) => {
      if (isWatched && monitor === world.monitor(5)) effects.push(kind);
      return true;
    },
    afterEvent: () => {
      if (!isWatched || (world.server(5).isWritable && world.host(5).addressUntilMs > world.now)) return;
      expect.fail(`the master does not serve at ${world.now} ms\n${world.log.slice(-20).join('\n')}`);
    },
  });
  world.runUntil('a healthy group', () => isHealthy(world) && world.host(5).addressUntilMs > world.now);
  world.run(1000);
  isWatched = true;
  return { world, effects };
}

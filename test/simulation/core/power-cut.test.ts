import { expect } from 'chai';
import type { Effect } from '../../../sentinel/model/effect.js';
import { World } from '../../../tools/simulator/world/world.js';
import { bySuite } from '../../kit/sweeps.js';
import { switchOverTo6 } from '../../kit/worlds/world-steps.js';

const lease = { lengthMs: 2000, marginMs: 200 };
/** Timeout from the return of the power until clients can write, virtual ms. */
const BOUND_MS = 10_000;

describe('a site-wide power failure in the middle of a change', () => {
  for (const [what, begin] of [
    ['failover', (world: World) => world.killServer(5)],
    ['switchover', (world: World) => switchOverTo6(world)],
  ] as const) {
    it(`ends with a master again, although no server knows its lineage: ${what}`, () => {
      let step = 0;
      while (returnsAfter(step, begin)) step += bySuite({ short: 11, long: 1 });
      expect(step, 'effects of the whole change').to.be.greaterThan(3);
    });
  }
});

/**
 * Cuts the power before effect `step` of the change, and restores it. Returns false when the change has fewer effects.
 */
function returnsAfter(step: number, begin: (world: World) => void): boolean {
  let [isArmed, count, isDark] = [false, 0, false];
  const world: World = new World({
    settings: { lease },
    prepare: (made) => {
      for (const server of made.servers.values()) Object.assign(server, { startsFenced: true, reportsAncestor: false });
    },
    onEffect: (_monitor, effect) => {
      if (isArmed && isStep(effect) && count++ === step) isDark = true;
      return !isDark;
    },
  });
  const isServed = (): boolean => [...world.servers.values()].some(({ isWritable }) => isWritable);
  world.run(4000);
  for (const server of world.servers.values()) if (server.isWritable) world.write(server, 5000);
  world.run(1000);
  isArmed = true;
  begin(world);
  for (let ms = 0; ms < 3000 && !isDark; ms += 1) world.run(1);
  if (!isDark) return false;
  for (const server of world.servers.values()) if (server.isUp) world.killServer(server.n);
  for (const { n } of world.hosts.values()) world.kill(n);
  world.run(3000);
  [isArmed, isDark] = [false, false];
  for (const server of world.servers.values()) server.restart('before');
  for (const { n } of world.hosts.values()) world.start(n);
  world.runUntil(`a master after a power cut before effect ${step}`, isServed, BOUND_MS);
  return true;
}

/** Whether other monitors or servers can notice the effect. */
function isStep(effect: Effect): boolean {
  return effect.kind !== 'probe' && !(effect.kind === 'send' && effect.message.kind === 'heartbeat');
}

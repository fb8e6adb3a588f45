import { expect } from 'chai';
import { hasOneMaster } from '../../../tools/simulator/model/group-health.js';
import type { World, WorldOptions } from '../../../tools/simulator/world/world.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { Lab, S } from '../../kit/worlds/lab.js';
import { formedWorld, restartMonitors } from '../../kit/worlds/world-steps.js';

/** `down_after` is the same. */
const LEASE_MS = 5000;
/** A lease, with the time that a restarted voter waits, or a probe takes to notice the silence. */
const FAILOVER_MS = 1.4 * LEASE_MS;

const FAULTS: readonly (readonly [string, (world: World) => void])[] = [
  ['exits', (world) => world.kill(5)],
  ['hangs', (world) => world.pause(5)],
  ['exits, and its host is cut off', (world) => (world.kill(5), world.network.cut(5))],
  [
    'hangs, and its host is cut off later',
    (world) => (world.pause(5), world.scheduler.later(2100, () => world.network.cut(5))),
  ],
  ['exits, and the voters restart', (world) => (world.kill(5), world.network.cut(5), restartMonitors(world, 6, 7))],
  [
    'restarts without its state behind a partition',
    (world) => {
      world.processes.loseDisk(world.host(5));
      world.network.cut(5);
      world.start(5);
      world.server(5).slowMs = 1000;
    },
  ],
  [
    'is cut off, and its links time out before down_after',
    (world) => {
      world.network.cut(5);
      for (const n of [6, 7])
        world.scheduler.later(2500, () => world.processes.unlink(world.host(n), world.host(5), false));
    },
  ],
];

for (const watchdog of ['filter', 'guard'] as const) {
  describe(`a master under the watchdog "${watchdog}"`, () => {
    for (const [what, fault] of FAULTS) {
      it(`stops, and is replaced after about one lease, if its local monitor ${what}`, () => {
        // Heartbeats and probes have their own phases.
        for (const offsetMs of [0, 300, 600, 900]) {
          const world = healthyWorld({ watchdog });
          world.run(offsetMs);
          fault(world);
          world.runUntil(`a new master (${offsetMs} ms)`, () => world.server(6).isWritable, FAILOVER_MS);
          world.run(2000);
        }
      });
    }

    it('stops although it is partitioned together with a replica', () => {
      const world = healthyWorld({ watchdog, monitors: 5, servers: 5 });
      world.kill(5);
      world.network.partition([5, 6]);
      world.runUntil('a new master', () => [7, 8, 9].some((n) => world.server(n).isWritable), FAILOVER_MS);
      world.run(5000);
    });
  });
}

describe('a master whose local monitor is dead', () => {
  it('is suspended by its restarted local monitor when it hangs, and cannot wake up as a second master', () => {
    const world = healthyWorld();
    world.kill(5);
    world.server(5).isHung = true;
    world.run(100);
    world.start(5);
    world.runUntil('a new master', () => hasOneMaster(world), 3 * LEASE_MS);
    world.run(3000);
    // That monitor does not know which writes the server holds.
    expect(world.server(5)).to.include({ isUp: true, isSuspended: true });
  });
});

describe('a successor whose local monitor is dead', () => {
  it('is promoted only when that monitor is back', () => {
    const world = healthyWorld();
    world.server(7).priority = 0;
    world.kill(6);
    world.run(LEASE_MS);
    world.killServer(5);
    world.run(2 * LEASE_MS);
    expect(world.server(6).role).to.equal('replica');
    world.start(6);
    world.runUntil('the successor takes writes', () => world.server(6).isWritable, FAILOVER_MS);
  });

  it('refuses writes when it is promoted late, after another server', () => {
    const onEffect: WorldOptions['onEffect'] = (_, effect) => {
      if (effect.kind !== 'promote' || effect.server !== S(6)) return true;
      world.server(6).isHung = true;
      world.scheduler.later(5, () => {
        world.kill(6);
        world.network.cut(6);
      });
      return true;
    };
    const world = healthyWorld({ onEffect, settings: { minHealthyReplicas: 0 } });
    world.server(6).priority = 1;
    world.killServer(5);
    const other = world.server(7);
    world.runUntil('another successor', () => other.role === 'master' && !other.isFenced, 10_000);
    world.server(6).wake();
    const { role, isFenced } = world.server(6);
    expect({ role, isFenced }).to.deep.equal({ role: 'master', isFenced: true });
    world.heal();
    world.runUntil('it follows', () => world.server(6).master === other.id, 1000);
  });
});

describe('a request that was accepted before the disk failed', () => {
  it('is refused, and the monitor asks for no votes', () => {
    const lab = Lab.healthy({ self: 5 });
    lab.feed({ kind: 'requested', id: 'r', change: { kind: 'order', order: [S(6), S(5), S(7)] } }, 5);
    lab.failDisk().answerProbes();
    expect(lab.answer()).to.include({ isDone: false, code: 'E_NO_QUORUM' });
    expect(lab.sent('voteRequest')).to.deep.equal([]);
  });
});

/** The world throws as soon as two servers accept writes, or one does without a lease. */
function healthyWorld(options: WorldOptions = {}): World {
  const settings = { lease: { lengthMs: LEASE_MS, marginMs: 500 }, downAfterMs: LEASE_MS, minHealthyReplicas: null };
  return formedWorld({ settings, watch: LEASE_CHECKERS, ...options }, 2 * LEASE_MS);
}

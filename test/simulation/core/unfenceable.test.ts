import { expect } from 'chai';
import { isPresent, minReplicas } from '../../../sentinel/members/members.js';
import { watchWriters } from '../../../tools/simulator/checkers/one-writer.js';
import { hasOneMaster } from '../../../tools/simulator/model/group-health.js';
import type { World, WorldOptions } from '../../../tools/simulator/world/world.js';
import { CORE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { Lab, S } from '../../kit/worlds/lab.js';
import { startFenced, formedWorld, restartMonitors } from '../../kit/worlds/world-steps.js';

/** A master without replicas stops accepting writes after this time. `UNFENCEABLE_MS` is a little longer. */
const REPLICA_TIMEOUT_MS = 1000;
const UNFENCEABLE_MS = 1500;
const lease = { lengthMs: 500, marginMs: 100, unfenceableMs: UNFENCEABLE_MS };
const long = { lengthMs: 5000, marginMs: 500, unfenceableMs: 12_000 };

/** After this time the other monitors know for certain that a local monitor is dead. */
const KNOWN_MS = 3000;

describe('a master whose local monitor is dead', () => {
  it('is replaced only after its own limit has stopped its writes', () => {
    const world = healthyWorld();
    world.kill(5);
    world.run(KNOWN_MS);
    world.network.cut(5);
    const tookMs = world.runUntil('a new master', () => world.server(6).role === 'master', 5000);
    expect(tookMs).to.be.at.least(UNFENCEABLE_MS);
  });

  it('is replaced no earlier by voters that were restarted and have never heard from its local monitor', () => {
    const world = healthyWorld();
    world.kill(5);
    world.run(KNOWN_MS);
    world.network.cut(5);
    restartMonitors(world, 6, 7);
    const tookMs = world.runUntil('a new master', () => world.server(6).role === 'master', 8000);
    expect(tookMs).to.be.at.least(UNFENCEABLE_MS);
  });

  it('is replaced no earlier when its local monitor restarts without persistent state and is partitioned', () => {
    const world = healthyWorld();
    world.processes.loseDisk(world.host(5));
    world.network.cut(5);
    world.start(5);
    world.server(5).slowMs = 1000;
    const tookMs = world.runUntil('a new master', () => world.server(6).role === 'master', 5000);
    expect(tookMs).to.be.at.least(UNFENCEABLE_MS);
    world.run(2000);
  });

  it('stops accepting writes by itself, even when it is partitioned together with a replica', () => {
    const world = healthyWorld(() => true, 5);
    const replicaRule = { minReplicas: minReplicas(world.state(5)), withinMs: REPLICA_TIMEOUT_MS };
    for (const server of world.servers.values()) server.replicaRule = replicaRule;
    world.kill(5);
    world.run(KNOWN_MS);
    world.network.partition([5, 6]);
    world.runUntil('a new master', () => [7, 8, 9].some((n) => world.server(n).isWritable), 8000);
    expect(world.server(5).isWritable).to.equal(false);
    world.run(5000);
  });

  it('is suspended by its restarted local monitor when it hangs, and cannot wake up as a second master', () => {
    const world = healthyWorld();
    world.kill(5);
    world.server(5).isHung = true;
    world.run(100);
    world.start(5);
    world.runUntil('a new master', () => hasOneMaster(world), 8000);
    world.run(3000);
    // That monitor does not know which writes the server holds.
    expect(world.server(5)).to.include({ isUp: true, isSuspended: true });
  });
});

describe('a master whose local monitor hangs', () => {
  /** Heartbeats and probes have their own phases. */
  for (const offsetMs of [0, 300, 600, 900, 1200]) {
    const hungWorld = (hasWatchdog: boolean): World => {
      const world = formedWorld({ hasWatchdog, settings: { lease: long, downAfterMs: 5000 } }, 20_000 + offsetMs);
      world.pause(5);
      world.runUntil('the monitor is missed', () => !isPresent(world.state(6), world.monitor(5)));
      return world;
    };
    const failoverMs = (world: World) => world.runUntil('a new master', () => world.server(6).role === 'master');

    it(`stops by itself before it is replaced, if it is partitioned before the lease expires (${offsetMs} ms)`, () => {
      const world = hungWorld(false);
      world.run(100);
      world.network.cut(5);
      expect(failoverMs(world)).to.be.at.least(long.unfenceableMs);
    });

    it(`stops by itself before it is replaced, since the watchdog spares Unix sockets (${offsetMs} ms)`, () => {
      expect(failoverMs(hungWorld(true))).to.be.at.least(long.unfenceableMs);
    });
  }
});

describe("a master whose local monitor's links time out before down_after", () => {
  /** From the partition to the promotion. */
  function failoverMs({ cutAtMs, timeoutAtMs }: { cutAtMs: number; timeoutAtMs: number }): number {
    const world = formedWorld({ settings: { lease: long, downAfterMs: 5000 } }, 20_000);
    if (cutAtMs > 0) world.pause(5);
    world.scheduler.later(cutAtMs, () => world.network.cut(5));
    for (const n of [6, 7])
      world.scheduler.later(timeoutAtMs, () => world.processes.unlink(world.host(n), world.host(5), false));
    return world.runUntil('a new master', () => world.server(6).role === 'master', 30_000) - cutAtMs;
  }

  it('is replaced after down_after if it fell silent with that monitor', () => {
    expect(failoverMs({ cutAtMs: 0, timeoutAtMs: 2500 })).to.be.below(7000);
  });

  it('is unfenceable if it responds after the timeout', () => {
    expect(failoverMs({ cutAtMs: 2100, timeoutAtMs: 2000 })).to.be.at.least(long.unfenceableMs);
  });

  it('stays unfenceable if it responded after that monitor was missed', () => {
    expect(failoverMs({ cutAtMs: 4000, timeoutAtMs: 6000 })).to.be.at.least(long.unfenceableMs);
  });
});

describe('a successor whose local monitor is dead', () => {
  it('is promoted fenced, and unfenced by the leader when a majority has the new group state on disk', () => {
    const unfenced: string[] = [];
    const world = healthyWorld((_, effect) => {
      if (effect.kind === 'promote') unfenced.push(`promote, unfences: ${effect.unfences}`);
      if (effect.kind === 'unfence' && effect.server === S(6)) {
        const holders = [5, 7].filter((n) => world.host(n).disk?.groupState?.master === S(6));
        unfenced.push(`unfence, known to ${holders.length}`);
      }
      return true;
    });
    world.server(7).priority = 0;
    world.kill(6);
    world.run(KNOWN_MS);
    world.killServer(5);
    world.runUntil('the successor takes writes', () => world.server(6).isWritable, 2000);
    expect(unfenced).to.deep.equal(['promote, unfences: false', 'unfence, known to 2']);
    world.runUntil('a leader at rest', () => world.log.some((line) => line.includes('failover-ended')), 100);
  });

  it('refuses writes when it is promoted late, after another server', () => {
    const world = healthyWorld((_, effect) => {
      if (effect.kind !== 'promote' || effect.server !== S(6)) return true;
      world.server(6).isHung = true;
      world.scheduler.later(5, () => {
        world.kill(6);
        world.network.cut(6);
      });
      return true;
    });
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

/** A healthy group. The world throws as soon as two servers accept writes. */
function healthyWorld(onEffect: NonNullable<WorldOptions['onEffect']> = () => true, hosts = 3): World {
  const settings = { lease, downAfterMs: 500, minHealthyReplicas: null };
  const watch = [...CORE_CHECKERS, watchWriters];
  const prepare = (world: World) => startFenced(world, REPLICA_TIMEOUT_MS);
  return formedWorld({ monitors: hosts, servers: hosts, onEffect, settings, watch, prepare }, 1000);
}

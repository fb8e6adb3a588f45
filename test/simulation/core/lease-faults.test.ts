import { expect } from 'chai';
import * as fc from 'fast-check';
import { watchLeases } from '../../../tools/simulator/checkers/leases.js';
import { watchWriters } from '../../../tools/simulator/checkers/one-writer.js';
import { CORE_CHECKERS, plans, runPlan, runs } from '../../kit/worlds/random-faults.js';
import { World } from '../../../tools/simulator/world/world.js';
import { keepBusy } from '../../../tools/simulator/model/host.js';
import {
  hasOneMaster,
  isHealthy,
  snapshotsOf,
  summaryOf,
  writableServers,
} from '../../../tools/simulator/model/group-health.js';

/** Timeout from the end of all faults until the group is healthy, or notes say what is wrong, virtual ms. */
const BOUND_MS = 8000;

/** A master without replicas stops accepting writes after this time. `unfenceableMs` is a little longer. */
const REPLICA_TIMEOUT_MS = 1000;
const lease = { lengthMs: 1000, marginMs: 100, unfenceableMs: REPLICA_TIMEOUT_MS + 500 };

describe('under random faults, with leases', () => {
  it('three monitors never let two servers accept writes, and end with one master', () => {
    fc.assert(
      fc.property(plans(3, 14), (leadership) => expectRecovery(runPlan(leadership, options()))),
      runs(1),
    );
  });

  it('five monitors never let two servers accept writes, and end with one master', () => {
    const property = fc.property(plans(5, 14), (leadership) =>
      expectRecovery(runPlan(leadership, { ...options(), monitors: 5, servers: 5 })),
    );
    fc.assert(property, runs(1 / 3));
  });
});

describe('a local monitor that gets CPU time only at intervals', () => {
  it('fences a slow server before the promises expire, although its own steps seem to be in time', () => {
    const clockOf = (n: number) => ({ rate: n === 5 ? 0.95 : 1.05, offsetMs: 0 });
    const world = new World({ settings: { lease }, watch: [watchLeases], clockOf });
    world.run(3000);
    keepBusy(world.host(5), 120, world.now);
    world.run(2000);
    expect(world.server(5).isWritable).to.equal(true);
    world.server(5).slowMs = 1000;
    world.network.cut(5);
    world.run(2000);
    expect(world.server(5).isWritable).to.equal(false);
  });
});

describe('with a quorum of all three monitors, a master that is cut off from one of them', () => {
  function cutOff(seed: number): World {
    const world = new World({ seed, settings: { lease, quorum: 3 }, watch: options().watch });
    world.run(3000);
    world.network.cut(5, [6]);
    world.write(world.server(5), 1000);
    return world;
  }

  it('is replaced by the server that both reach', () => {
    const world = cutOff(1);
    world.run(BOUND_MS);
    expect(writableServers(world)).to.deep.equal([world.server(7).id]);
  });

  it('is not replaced by the server on the other side, which lacks its writes and gets no lease either', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const world = cutOff(seed);
      world.killServer(7);
      world.run(1000 + 730 * seed);
      world.heal();
      world.run(3000);
      expect(writableServers(world), `seed ${seed}`).to.deep.equal([world.server(5).id]);
    }
  });
});

function options() {
  return {
    settings: { lease },
    watch: [...CORE_CHECKERS, watchWriters, watchLeases],
    prepare: (world: World) => {
      for (const server of world.servers.values())
        Object.assign(server, { startsFenced: true, replicaRule: { minReplicas: 1, withinMs: REPLICA_TIMEOUT_MS } });
    },
  };
}

function expectRecovery(world: World): void {
  const isExplained = (): boolean => snapshotsOf(world).every(({ notes }) => notes.length > 0);
  for (let passedMs = 0; passedMs < BOUND_MS && !isHealthy(world); passedMs += 50) {
    // A server that was stopped, because it could not be fenced in time, is started again, as systemd does.
    for (const server of world.servers.values()) if (!server.isUp) server.restart();
    world.run(50);
  }
  if (!isHealthy(world) && isExplained()) return;
  const text = `${world.log.slice(-80).join('\n')}\n${summaryOf(world)}`;
  expect(hasOneMaster(world) && isHealthy(world), text).to.equal(true);
}

// Worlds whose servers hold much data in memory, as Redis does: they save, load and block for long, restart from old
// snapshots, and ask for full syncs by themselves.

import { SeededRandom } from '../model/seeded-random.js';
import { serversOf, stabilize, type GroupSize, type PlannedFault } from './random-faults.js';
import type { BaseScenario } from './variants.js';

/** A separate random sequence, so that these draws do not affect the rest of the scenario. */
const SALT = 15_485_863;

/** Bounds the cost of the worlds that have the default timeouts. */
const MAX_WAIT_MS = 10_000;

/** `longMs` outlasts the `rebootAfterMs` of most worlds. */
interface Stage {
  readonly random: SeededRandom;
  readonly master: number;
  readonly replicas: readonly number[];
  readonly longMs: number;
}

/** Adds one chain of faults, which hits a healthy group before all others. */
export function withLargeData<T extends BaseScenario>(scenario: T): T {
  const { seed, monitors, servers, settings, faults } = scenario;
  const { lease, downAfterMs = 1000, rebootAfterMs = 0 } = settings;
  if (lease === undefined || servers < 2) return scenario;
  const size: GroupSize = { monitors, servers, lengthMs: lease.lengthMs, downAfterMs };
  const random = new SeededRandom(seed + SALT);
  const [master = 5, ...replicas] = serversOf(size);
  const stage = { random, master, replicas, longMs: Math.min(rebootAfterMs, MAX_WAIT_MS) + random.between(1000, 3000) };
  const chain = random.pick([restartAll, crashWhileReplicasSave, returnAhead, blockMaster])(stage, size);
  return {
    ...scenario,
    settings: { ...settings, resyncsByItself: true },
    faults: [...stabilize(size, 3000), ...chain, ...stabilize(size, 3000), ...faults],
  };
}

/** A package upgrade restarts all servers at once. */
function restartAll({ random, master, replicas, longMs }: Stage): readonly PlannedFault[] {
  const restart = (n: number): PlannedFault => ({
    fault: { kind: 'restartSlowly', n, saveMs: random.roll(longMs), loadMs: random.roll(2000) },
    thenMs: random.roll(50),
  });
  return [...[master, ...replicas].map(restart), wait(longMs + 2500)];
}

/** The master is back from an old snapshot long before its replicas are back with everything. */
function crashWhileReplicasSave({ random, master, replicas, longMs }: Stage): readonly PlannedFault[] {
  const restart = (n: number): PlannedFault => {
    const saveMs = random.roll(longMs);
    return { fault: { kind: 'restartSlowly', n, saveMs, loadMs: longMs - saveMs }, thenMs: 0 };
  };
  const crash = { kind: 'restartStale', n: master, bytes: random.between(200, 3000), loadMs: 0 } as const;
  return [...replicas.map(restart), { fault: crash, thenMs: longMs + 500 }];
}

/** The most advanced replica misses a failover, and returns when its former master has the role again. */
function returnAhead({ random, master, replicas }: Stage, size: GroupSize): readonly PlannedFault[] {
  const [ahead = master, ...behind] = random.shuffle(replicas);
  return [
    ...behind.map((n): PlannedFault => ({ fault: { kind: 'lag', n, bytes: 400 }, thenMs: 0 })),
    wait(1500),
    { fault: { kind: 'hangServer', n: ahead }, thenMs: 0 },
    { fault: { kind: 'restartStale', n: master, bytes: 1000, loadMs: 0 }, thenMs: 2 * size.downAfterMs + 2000 },
    ...behind.map((n): PlannedFault => ({ fault: { kind: 'lag', n, bytes: 0 }, thenMs: 0 })),
    wait(2000),
    { fault: { kind: 'order', n: master, order: [master, ...behind, ahead] }, thenMs: 2000 },
  ];
}

/** A slow command. */
function blockMaster({ master, longMs }: Stage): readonly PlannedFault[] {
  return [{ fault: { kind: 'hangServer', n: master }, thenMs: longMs }];
}

function wait(thenMs: number): PlannedFault {
  return { fault: { kind: 'write', bytes: 1 }, thenMs };
}

import { expect } from 'chai';
import * as fc from 'fast-check';
import { watchLeases } from '../../../tools/simulator/checkers/leases.js';
import { watchWriters } from '../../../tools/simulator/checkers/one-writer.js';
import type { Fault } from '../../../tools/simulator/scenario/faults.js';
import {
  agreedMaster,
  hasNoChangeUnderway,
  isHealthy,
  snapshotsOf,
  summaryOf,
} from '../../../tools/simulator/model/group-health.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { CORE_CHECKERS, plans, runPlan, runs, type FaultPlan } from '../../kit/worlds/random-faults.js';

/** Timeout from the end of all faults until the group is healthy, or notes say what is wrong, virtual ms. */
const BOUND_MS = 8000;

const HOSTS = 5;
const REPLICA_TIMEOUT_MS = 1000;
const lease = { lengthMs: 1000, marginMs: 100, unfenceableMs: REPLICA_TIMEOUT_MS + 500 };

describe('under random faults, while the members change', () => {
  it('two servers never accept writes at the same time, and the group ends with one master', () => {
    fc.assert(
      fc.property(changing(), (leadership) => expectRecovery(runPlan(leadership, options()))),
      runs(1),
    );
  });

  it('without leases the monitors agree in the end, although a removed server may still accept writes', () => {
    const property = fc.property(changing(), (leadership) =>
      expectRecovery(
        runPlan(leadership, { monitors: HOSTS, servers: HOSTS, members: 3, settings: { quorum: null } }),
        agrees,
      ),
    );
    fc.assert(property, runs(1 / 2));
  });
});

/** Random faults, and between them requests to add and to remove hosts. */
function changing(): fc.Arbitrary<FaultPlan> {
  const host = fc.integer({ min: 5, max: 4 + HOSTS });
  const request: fc.Arbitrary<Fault> = fc.record({ kind: fc.constantFrom('add', 'remove'), n: host, m: host });
  const event = fc.record({ fault: request, thenMs: fc.integer({ min: 1, max: 2500 }) });
  return fc
    .record({ leadership: plans(HOSTS, 10), requests: fc.array(event, { minLength: 1, maxLength: 8 }) })
    .map(({ leadership, requests }) => ({ seed: leadership.seed, events: interleave(requests, leadership.events) }));
}

function interleave<T>(a: readonly T[], b: readonly T[]): readonly T[] {
  const longest = Math.max(a.length, b.length);
  const pairs = Array.from({ length: longest }, (_, place) => [a[place], b[place]]);
  return pairs.flat().filter((each) => each !== undefined);
}

function options() {
  return {
    monitors: HOSTS,
    servers: HOSTS,
    members: 3,
    // The same limit as on the servers. A master with fewer replicas refuses writes, so such a removal is refused.
    settings: { lease, quorum: null, minHealthyReplicas: 1 },
    watch: [...CORE_CHECKERS, watchWriters, watchLeases],
    prepare: (world: World) => {
      for (const server of world.servers.values())
        Object.assign(server, { startsFenced: true, replicaRule: { minReplicas: 1, withinMs: REPLICA_TIMEOUT_MS } });
    },
  };
}

/** The members show one stable group state, and find nothing wrong. */
function agrees(world: World): boolean {
  const isFine = snapshotsOf(world).every(({ servers }) => servers.every(({ status }) => status.kind === 'ok'));
  return agreedMaster(world) !== null && hasNoChangeUnderway(world) && isFine;
}

function expectRecovery(world: World, isFine: (world: World) => boolean = isHealthy): void {
  const isExplained = (): boolean => snapshotsOf(world).every(({ notes }) => notes.length > 0);
  for (let passedMs = 0; passedMs < BOUND_MS && !isFine(world); passedMs += 50) world.run(50);
  if (!isFine(world) && isExplained()) return;
  const text = `${world.log.slice(-80).join('\n')}\n${summaryOf(world)}`;
  expect(isFine(world), text).to.equal(true);
}

import { createSeededRandom } from '../model/seeded-random.js';
import type { SeededRandom } from '../model/seeded-random.js';
import { anyServer, calm, serversOf } from './fault-mix.js';
import type { GroupSize, PlannedFault } from './fault-mix.js';

/** Gives these decisions random numbers of their own, so that everything else of a seed stays the same. */
const LAST_SEED = 104_729;

/** Some worlds end with a chain of faults that needs a healthy group, and that chance alone hardly ever makes. */
export function drawLastFaults(seed: number, size: GroupSize): readonly PlannedFault[] {
  const random = createSeededRandom(seed + LAST_SEED);
  if (size.servers > 1 && random.chance(100)) return moveWhileUnheard(random, size);
  if (random.chance(100)) return forgetWhileCut(random, size);
  if (random.chance(300)) return forsakeMaster(random, size);
  return random.chance(200) ? random.pick([cutUnguarded, reorderAfterSlowLinks])(random, size) : [];
}

/**
 * Two monitors cannot reach each other, but reach all others. One of them leads, the other is the keeper of the master,
 * and the leader must move the master. No single fault causes that.
 */
function moveWhileUnheard(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const [n = 5, m = 5, ...rest] = random.shuffle(serversOf(size));
  return [
    ...calm(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order: [n, m, ...rest] }, thenMs: 1000 },
    { fault: { kind: 'order', n, order: [m, n, ...rest] }, thenMs: 1000 },
    { fault: { kind: 'cutLink', n, m }, thenMs: random.roll(2 * size.lengthMs) },
    { fault: { kind: 'failover', n }, thenMs: random.roll(2000) },
  ];
}

/** A monitor loses its state file and restarts while its host is cut off, or while only its links are. */
function forgetWhileCut(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const n = anyServer(random, size);
  const { downAfterMs, lengthMs } = size;
  return [
    ...calm(size, downAfterMs + lengthMs + 1000),
    { fault: { kind: random.chance(700) ? 'cut' : 'closeMonitorPort', n }, thenMs: random.roll(lengthMs / 2) },
    { fault: { kind: 'loseDisk', n }, thenMs: random.roll(100) },
    { fault: { kind: 'startMonitor', n }, thenMs: 2 * (downAfterMs + lengthMs) },
  ];
}

/** The master's host is cut off, and all other monitors forget at once that they promised it a lease. */
function forsakeMaster(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  return [
    ...calm(size, random.between(1000, 3000)),
    { fault: { kind: 'forsakeMaster' }, thenMs: 2 * (size.downAfterMs + size.lengthMs) },
  ];
}

/** The keeper of the master ends. When the others know that, its host is cut off. */
function cutUnguarded(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const order = random.shuffle(serversOf(size));
  const [n = 5] = order;
  return [
    ...calm(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    { fault: { kind: 'killMonitor', n }, thenMs: size.lengthMs + 2000 },
    { fault: { kind: 'cut', n }, thenMs: size.downAfterMs + 1000 },
  ];
}

/** Slow links make the lease long. While it becomes short again, the table changes and the master stays. */
function reorderAfterSlowLinks(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const [n = 5, ...replicas] = random.shuffle(serversOf(size));
  const slow = { delayMs: random.pick([100, 200]), jitterMs: 0, lossPerMille: 0, doublePerMille: 0 };
  return [
    ...calm(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order: [n, ...replicas] }, thenMs: 500 },
    { fault: { kind: 'network', ...slow }, thenMs: 3000 },
    { fault: { kind: 'heal' }, thenMs: random.roll(size.lengthMs) },
    { fault: { kind: 'order', n, order: [n, ...replicas.toReversed()] }, thenMs: random.roll(size.lengthMs / 2) },
    { fault: { kind: 'cut', n }, thenMs: 2 * size.lengthMs },
  ];
}

import type { CoreConfig } from '../../../sentinel/index.js';
import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import { calm, type GroupSize, type PlannedFault } from './fault-mix.js';
import type { Fault } from './faults.js';

/** Gives these decisions random numbers of their own. */
const OLD_STATE_DICE = 49_979_687;

/**
 * How long it takes to put a file back, in leases. By then every lease that the monitor promised has ended, also a
 * longer lease of a host with its own settings.
 */
const RESTORE_LEASES = 3;

/**
 * In some worlds the state file of a monitor is replaced by an old copy, which was made before the other faults. This
 * monitor has forgotten votes and group states. The monitors that remember them run all the time, and it can reach them.
 */
export function withOldState({ seed, monitors, servers, settings, faults }: Drawn): readonly PlannedFault[] {
  const random = createSeededRandom(seed + OLD_STATE_DICE);
  const { downAfterMs = 1000, lease } = settings;
  // Without leases nobody waits after a restart: a monitor may act before it hears that its file is old.
  if (servers < 2 || lease === null || !random.chance(100)) return faults;
  const size = { monitors, servers, downAfterMs, lengthMs: lease?.lengthMs ?? 1000 };
  const n = 5 + random.roll(monitors);
  return [{ fault: { kind: 'backUpDisk', n }, thenMs: 0 }, ...faults, ...returnWithOldState(random, size, n)];
}

/** The part of a scenario that these faults depend on. */
interface Drawn extends Pick<GroupSize, 'monitors' | 'servers'> {
  readonly seed: number;
  readonly settings: Partial<CoreConfig>;
  readonly faults: readonly PlannedFault[];
}

/**
 * A minority misses the latest changes. Together with the monitor that has forgotten them it is a majority, which could
 * decide differently. More faults begin while all of them return.
 */
function returnWithOldState(random: SeededRandom, size: GroupSize, n: number): readonly PlannedFault[] {
  const { monitors, servers, downAfterMs, lengthMs } = size;
  const changeMs = downAfterMs + lengthMs + 1000;
  const first = random.roll(monitors);
  const others = Array.from({ length: monitors }, (_, place) => 5 + ((first + place) % monitors)).filter(
    (m) => m !== n,
  );
  const side = others.slice(0, Math.floor((monitors - 1) / 2));
  const asked = others.at(-1) ?? n;
  return [
    ...calm(size, changeMs),
    { fault: { kind: 'part', side }, thenMs: random.roll(changeMs) },
    { fault: { kind: 'failover', n: asked }, thenMs: random.roll(2 * changeMs) },
    { fault: { kind: 'restoreDisk', n }, thenMs: RESTORE_LEASES * lengthMs + random.roll(1000) },
    ...random
      .shuffle<Fault>([
        { kind: 'heal' },
        { kind: 'startMonitor', n },
        { kind: random.pick(['killServer', 'hangServer', 'closePort'] as const), n: 5 + random.roll(servers) },
        { kind: 'failover', n: random.pick([asked, ...side]) },
      ])
      .map((fault) => ({ fault, thenMs: random.roll(random.pick([5, 50, 1000])) })),
    { fault: { kind: 'write', bytes: 1 }, thenMs: random.roll(2 * changeMs) },
  ];
}

import type { CoreConfig } from '../../../sentinel/index.js';
import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import { calm, type GroupSize, type PlannedFault } from './fault-mix.js';
import type { Fault } from './faults.js';

const OLD_STATE_DICE = 49_979_687;

/**
 * How long a restore takes, in leases. By then every lease that the monitor promised has expired, even the longer one
 * of a host with different settings.
 */
const RESTORE_LEASES = 3;

/**
 * In some worlds a monitor's state file is restored from a backup taken before the other faults, so it forgets votes
 * and group states. The monitors that remember them stay up and reachable.
 */
export function withOldState({ seed, monitors, servers, settings, faults }: Drawn): readonly PlannedFault[] {
  const random = createSeededRandom(seed + OLD_STATE_DICE);
  const { downAfterMs = 1000, lease } = settings;
  // Without leases there is no wait after a restart, so a monitor may act before it learns that its file is stale.
  if (servers < 2 || lease === null || !random.chance(100)) return faults;
  const size = { monitors, servers, downAfterMs, lengthMs: lease?.lengthMs ?? 1000 };
  const n = 5 + random.roll(monitors);
  return [{ fault: { kind: 'backUpDisk', n }, thenMs: 0 }, ...faults, ...returnWithOldState(random, size, n)];
}

interface Drawn extends Pick<GroupSize, 'monitors' | 'servers'> {
  readonly seed: number;
  readonly settings: Partial<CoreConfig>;
  readonly faults: readonly PlannedFault[];
}

/**
 * A minority misses the latest changes. With the monitor that has forgotten them it forms a majority, which could
 * decide differently. More faults occur while they all return.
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

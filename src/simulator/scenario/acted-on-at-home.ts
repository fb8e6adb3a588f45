import { createSeededRandom, type SeededRandom } from '../model/seeded-random.js';
import type { Drawn } from './drawn.js';
import { calm, type GroupSize, type PlannedFault } from './fault-mix.js';
import type { LastingTrouble } from './lasting-trouble.js';

const HOME_SEED = 15_485_863;
/** As for PostgreSQL. */
const OWN_PROBES = 3;

/** Only a server's local monitor can act on it, so leaders delegate their actions. */
export function actedOnAtHome({ seed, monitors, servers, settings, faults, lastingTrouble }: Drawn): Changed {
  const random = createSeededRandom(seed + HOME_SEED);
  const size = { monitors, servers, lengthMs: settings.lease?.lengthMs ?? 1000, downAfterMs: 1000 };
  return {
    settings: { ...settings, actsFrom: 'own-host', localProbeFactor: OWN_PROBES },
    faults: random.chance(500) ? [...faults, ...outliveLeader(random, size)] : faults,
    lastingTrouble: lastingTrouble === null ? null : bearable(lastingTrouble, servers),
  };
}

type Changed = Pick<Drawn, 'settings' | 'faults' | 'lastingTrouble'>;

/** A leader crashes while its request is in flight on a slow link, and another leader is elected. */
function outliveLeader(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const [n, place] = [random.roll(size.monitors), 1 + random.roll(size.monitors - 1)];
  const slowLine = { n: 5 + n, m: 5 + ((n + place) % size.monitors), ms: random.pick([300, 1000, 2000]) };
  return [
    ...calm(size, 1500),
    { fault: { kind: 'slowLine', ...slowLine }, thenMs: 1500 },
    { fault: { kind: 'killMaster' }, thenMs: 20 + random.roll(400) },
    { fault: { kind: 'killLeader' }, thenMs: 1500 + random.roll(1500) },
  ];
}

/**
 * A server without a local monitor cannot follow a new master, so it is effectively lost too. The monitor stays down
 * only if the successor would still have enough replicas.
 */
function bearable(lastingTrouble: LastingTrouble, servers: number): LastingTrouble {
  const { conditions } = lastingTrouble;
  const isBorne = conditions.misses !== 'monitor' || servers - 3 >= Math.floor(servers / 2);
  return isBorne ? lastingTrouble : { ...lastingTrouble, conditions: { ...conditions, misses: 'nobody' } };
}

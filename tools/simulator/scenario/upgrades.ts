// Turns a scenario into a rolling upgrade. Its monitors run the instance that stores the cluster configuration. Between
// the faults, operators install older and newer builds, and ask for any feature level.

import { monitorId, type Levels } from '../../../sentinel/index.js';
import { clusterConfig } from '../../../src/config/cluster/core-config.js';
import { SeededRandom } from '../model/seeded-random.js';
import type { Fault } from './faults.js';
import { hostsOf, type PlannedFault } from './random-faults.js';
import { sizeOf, type BaseScenario } from './variants.js';

const UPGRADES_SALT = 179_424_673;

const FIRST: Levels = { oldest: 1, newest: 1 };
/** Supports every level of these worlds. */
export const UNIVERSAL: Levels = { oldest: 1, newest: 3 };
const BUILDS: readonly Levels[] = [FIRST, { oldest: 1, newest: 2 }, { oldest: 2, newest: 3 }, UNIVERSAL];

/** These need servers. A stale state file is safe only under leases. */
const OMITTED: ReadonlySet<Fault['kind']> = new Set<Fault['kind']>([
  'order',
  'failover',
  'restoreDisk',
  'impossibleEpoch',
]);

export function withUpgrades<T extends BaseScenario>(scenario: T): T {
  const random = new SeededRandom(scenario.seed + UPGRADES_SALT);
  const hosts = hostsOf(sizeOf(scenario));
  const {
    self: _self,
    voters: _voters,
    ...settings
  } = clusterConfig({ self: monitorId('a:1'), voters: [], levels: FIRST });
  const faults = scenario.faults
    .filter(({ fault }) => !OMITTED.has(fault.kind))
    .flatMap((each) => [each, ...(random.chance(500) ? upgradeSteps(random, hosts) : [])]);
  return { ...scenario, servers: 0, settings, hostSettings: [], faults: [...upgradeSteps(random, hosts), ...faults] };
}

/** Most hosts get one build, a level is requested, and often some host gets another build at nearly the same time. */
function upgradeSteps(random: SeededRandom, hosts: readonly number[]): readonly PlannedFault[] {
  const levels = random.pick(BUILDS);
  const soon = (fault: Fault): PlannedFault => ({ fault, thenMs: random.roll(random.pick([5, 30, 1500])) });
  const installs = random.shuffle(hosts).filter(() => random.chance(900));
  const level = random.chance(700) ? levels.newest : random.between(1, UNIVERSAL.newest);
  const last: readonly Fault[] = [
    { kind: 'requestLevel', n: random.pick(hosts), level },
    ...(random.chance(500) ? [{ kind: 'install', n: random.pick(hosts), ...random.pick(BUILDS) } as const] : []),
  ];
  return [
    ...(random.chance(500) ? [soon({ kind: 'heal' })] : []),
    ...installs.map((n) => soon({ kind: 'install', n, ...levels })),
    ...random.shuffle(last).map(soon),
  ];
}

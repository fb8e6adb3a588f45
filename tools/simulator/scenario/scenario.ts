// Derives a scenario from a seed: the topology, the settings, the clocks and the faults.

import type { CoreConfig } from '../../../sentinel/index.js';
import { SeededRandom } from '../model/seeded-random.js';
import { drawFaults, type PlannedFault } from './random-faults.js';
import type { Watchdog } from '../model/cluster.js';
import type { Clock } from '../model/host.js';
import {
  withLocalActions,
  withMemberChanges,
  withOldState,
  withFence,
  withFixedMaster,
  withSynchronousCommits,
  withPolicies,
  withTokens,
  type Fence,
} from './variants.js';
import { withLargeData } from './large-data.js';
import { withReset } from './reset.js';
import { withGroups } from './groups.js';
import { withSettingsChanges } from './settings-changes.js';
import { drawTargetedFaults } from './targeted-faults.js';
import { withUpgrades } from './upgrades.js';
import type { ReplicaRule } from '../model/model-server.js';
import { drawPersistentFault, type PersistentFault } from './persistent-faults.js';

/** The seed determines everything that these options leave open. */
export interface ScenarioOptions {
  readonly monitors: number | null;
  readonly servers: number | null;
  /** Some hosts have a monitor and no server. */
  readonly hasArbiters: boolean;
  /** Hosts are added and removed. */
  readonly hasMemberChanges?: boolean;
  /** The timeouts, the quorum and the numbers of replicas change, host by host. */
  readonly hasSettingsChanges?: boolean;
  /** Only a server's local monitor can act on it. */
  readonly hasLocalActions?: boolean;
  /** Commits wait for replicas. Implies `hasLocalActions`. */
  readonly isSynchronous?: boolean;
  /** Groups have `confirm_delay` and manual rejoin; operators pause failovers, drain hosts and set clocks. */
  readonly hasPolicies?: boolean;
  /** There are two hosts, and the master is fixed. */
  readonly hasFixedMaster?: boolean;
  /** Each unfence carries a fencing token. Implies `hasLocalActions`. */
  readonly hasTokens?: boolean;
  /** The servers save, load and block for long, restart from old snapshots, and can withhold full syncs. */
  readonly hasLargeData?: boolean;
  /** The hosts run different builds, and the feature level rises. There are no servers, so no other kind applies. */
  readonly hasUpgrades?: boolean;
  /** In the end a majority is lost, and an operator resets the cluster. */
  readonly hasReset?: boolean;
  /** How many groups each monitor runs. Default: one. More need the fence `guard`. */
  readonly groups?: number;
  /** What stops a master whose monitor is dead. Default: `guard`. */
  readonly fence?: Fence;
  /** Clock drift may exceed the lease margin. */
  readonly hasExcessiveDrift: boolean;
  /** The seed also chooses the kind of world, such as arbiters or synchronous commits. */
  readonly isMixed?: boolean;
}

export interface Scenario {
  readonly seed: number;
  readonly monitors: number;
  readonly servers: number;
  /** How many hosts are members initially. Default: all. */
  readonly members?: number;
  readonly settings: Partial<CoreConfig>;
  readonly watchdog?: Watchdog;
  /** Per-host overrides of `settings`, in host order. */
  readonly hostSettings: readonly Partial<CoreConfig>[];
  readonly replicaRule: ReplicaRule;
  /** The delay of each server's replication stream, in host order. */
  readonly streamMs: readonly number[];
  /** Whether restarted servers still report their ancestor. */
  readonly reportsAncestor: boolean;
  readonly clocks: readonly Clock[];
  /** The indexes of the servers with priority 0. */
  readonly neverPromoted: readonly number[];
  readonly writeEveryMs: number;
  readonly faults: readonly PlannedFault[];
  /** Begins after all other faults have ended; null for none. */
  readonly persistentFault: PersistentFault | null;
  /** Further groups of the same monitors. They take their clocks and their faults from this scenario. */
  readonly others?: readonly Scenario[];
}

/**
 * The maximum drift of a clock. Two clocks can differ by twice this, which the margin of a tenth of the lease covers.
 */
const MAX_DRIFT = 0.05;

/** The number of monitors, weighted by repetition. */
const SIZES = [2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 5, 5, 5, 6, 7];

/** Up to six times the drift that the margin covers. */
const EXCESSIVE_DRIFT = 0.3;

/** In a mixed run, consecutive seeds cycle through these. */
const KINDS: readonly Partial<ScenarioOptions>[] = [
  {},
  { hasMemberChanges: true },
  { fence: 'off' },
  {},
  { hasLocalActions: true },
  { hasMemberChanges: true },
  { hasSettingsChanges: true },
  { hasArbiters: true },
  { hasSettingsChanges: true, isSynchronous: true },
  { hasSettingsChanges: true, isSynchronous: true, hasMemberChanges: true },
  { isSynchronous: true },
  { hasMemberChanges: true, hasLocalActions: true },
  { isSynchronous: true, hasMemberChanges: true },
  { hasPolicies: true },
  { hasTokens: true },
];

/** Each kind of world cycles through these. The packet filter is the default on real hosts. */
const MIXED_FENCES: readonly Fence[] = ['filter', 'guard', 'filter', 'power'];

/** Once in each cycle, an upgrade takes the place of a plain world with the packet filter. */
const UPGRADE_TURN = 3;

/** So do these, of plain worlds with other fences. */
const OTHER_TURNS: Readonly<Record<number, Partial<ScenarioOptions>>> = {
  15: { groups: 3 },
  18: { hasFixedMaster: true },
  30: { hasLargeData: true, fence: 'filter' },
  33: { groups: 2, hasMemberChanges: true },
  48: { groups: 2, hasSettingsChanges: true },
};

/** These take the place of a plain world once in `every` seeds. A world costs about as much as all its groups. */
const RARE_TURNS: readonly { every: number; turn: number; options: Partial<ScenarioOptions> }[] = [
  { every: 120, turn: 45, options: { hasReset: true, fence: 'power' } },
  { every: 120, turn: 60, options: { hasReset: true, fence: 'filter' } },
  { every: 600, turn: 240, options: { groups: 20 } },
  { every: 3000, turn: 1560, options: { groups: 100 } },
];

/** Further groups suffer only the faults that hit all. Most of a large cluster is at rest, and its groups sleep. */
const MAX_FAULTY_GROUPS = 5;

/** The distance between the seeds of a world's groups. */
const GROUP_SALT = 141_650_939;

export function drawScenario(seed: number, given: ScenarioOptions): Scenario {
  const options = given.isMixed === true ? { ...given, ...mixedOptions(seed) } : given;
  if (options.hasUpgrades === true) return withUpgrades(drawWorld(seed, options));
  if (options.hasFixedMaster === true) return withFixedMaster(drawGroup(seed, { ...options, monitors: 2, servers: 2 }));
  const { groups = 1 } = options;
  if (groups === 1) return drawGroup(seed, options);
  // The first group keeps the links, so all hosts stay its members.
  const first = drawGroup(seed, { ...options, hasMemberChanges: false });
  const others = Array.from({ length: groups - 1 }, (_, index) =>
    drawGroup(seed + (index + 1) * GROUP_SALT, { ...options, monitors: first.monitors }),
  );
  return withGroups(
    first,
    others.map((other, index) => (index + 1 < MAX_FAULTY_GROUPS ? other : { ...other, faults: [] })),
  );
}

function drawGroup(seed: number, options: ScenarioOptions): Scenario {
  const { isSynchronous = false, hasPolicies = false, hasTokens = false, hasLocalActions = false } = options;
  let scenario = drawPlain(seed, { ...options, hasLocalActions: hasLocalActions || isSynchronous || hasTokens });
  if (isSynchronous) scenario = withSynchronousCommits(scenario);
  if (hasTokens) scenario = withTokens(scenario);
  scenario = withFence(hasPolicies ? withPolicies(scenario) : scenario, options.fence ?? 'guard');
  if (options.hasLargeData === true) scenario = withLargeData(scenario);
  if (options.hasReset === true) scenario = withReset(scenario);
  return options.hasSettingsChanges === true ? withSettingsChanges(scenario) : scenario;
}

function mixedOptions(seed: number): Partial<ScenarioOptions> {
  const rare = RARE_TURNS.find(({ every, turn }) => seed % every === turn);
  if (rare !== undefined) return rare.options;
  const turn = seed % (KINDS.length * MIXED_FENCES.length);
  if (turn === UPGRADE_TURN) return { hasUpgrades: true };
  const fence = MIXED_FENCES[Math.floor(seed / KINDS.length) % MIXED_FENCES.length] ?? 'guard';
  return OTHER_TURNS[turn] ?? { fence, ...KINDS[seed % KINDS.length] };
}

function drawPlain(seed: number, options: ScenarioOptions): Scenario {
  const world = drawWorld(seed, options);
  // New voters would not remember what a stale state file is missing.
  const isKnown = options.hasMemberChanges !== true;
  const drawn = isKnown ? { ...world, faults: withOldState(world) } : world;
  const scenario = options.hasLocalActions === true ? { ...drawn, ...withLocalActions(drawn) } : drawn;
  if (options.hasMemberChanges !== true) return scenario;
  return {
    ...scenario,
    ...withMemberChanges(scenario),
    settings: { ...scenario.settings, quorum: null },
    persistentFault: null,
  };
}

function drawWorld(seed: number, options: ScenarioOptions): Scenario {
  const random = new SeededRandom(seed);
  const monitors = options.monitors ?? random.pick(options.hasArbiters ? SIZES.filter((size) => size > 2) : SIZES);
  const servers = Math.min(monitors, options.servers ?? drawServers(random, monitors, options.hasArbiters));
  const { downAfterMs, rebootAfterMs, lengthMs, replicaTimeoutMs } = drawTimeouts(random, seed);
  const marginMs = Math.max(100, lengthMs / 10);
  const lease = { lengthMs, marginMs };
  const majority = Math.floor(monitors / 2) + 1;
  const minHealthyReplicas = servers < 3 ? 0 : Math.floor(servers / 2);
  const size = { monitors, servers, lengthMs, downAfterMs };
  return {
    seed,
    monitors,
    servers,
    settings: {
      downAfterMs,
      rebootAfterMs,
      lease,
      hasVirtualAddress: true,
      quorum: random.chance(300) ? random.between(1, majority) : majority,
      maxLagBytes: random.pick([0, 500, 2000]),
      minHealthyReplicas: null,
    },
    hostSettings: drawHostSettings(random, { monitors, downAfterMs, lease }),
    replicaRule: { minReplicas: minHealthyReplicas, withinMs: replicaTimeoutMs },
    streamMs: Array.from({ length: servers }, () => random.pick([0, 0, 2, 20])),
    reportsAncestor: random.chance(300),
    clocks: drawClocks(random, monitors, options.hasExcessiveDrift),
    neverPromoted: servers > 2 && random.chance(100) ? [random.between(1, servers - 1)] : [],
    writeEveryMs: random.between(20, 60),
    faults: [...drawFaults(random, size), ...drawTargetedFaults(seed, size)],
    persistentFault: random.chance(400) ? drawPersistentFault(random, monitors) : null,
  };
}

interface Timeouts {
  readonly downAfterMs: number;
  readonly rebootAfterMs: number;
  /** The length of a lease. */
  readonly lengthMs: number;
  /** How long a master accepts writes without replicas. */
  readonly replicaTimeoutMs: number;
}

/** The product's defaults. */
const DEFAULT_TIMEOUTS: Timeouts = {
  downAfterMs: 5000,
  rebootAfterMs: 50_000,
  lengthMs: 5000,
  replicaTimeoutMs: 10_000,
};

/** Most worlds have short timeouts, so that more happens in them. One in seven has the defaults. */
function drawTimeouts(random: SeededRandom, seed: number): Timeouts {
  const short = {
    downAfterMs: random.pick([500, 1000, 1000, 2000]),
    rebootAfterMs: 10_000,
    lengthMs: random.pick([500, 1000, 1000, 2000, 3000]),
    replicaTimeoutMs: random.pick([1000, 2000]),
  };
  return new SeededRandom(seed + TIMEOUTS_SALT).chance(150) ? DEFAULT_TIMEOUTS : short;
}

/** A separate random sequence for choosing the defaults. */
const TIMEOUTS_SALT = 32_452_843;

/** Configurations can differ between hosts, as they do while an operator edits them one at a time. */
function drawHostSettings(
  random: SeededRandom,
  { monitors, downAfterMs, lease }: Pick<CoreConfig, 'downAfterMs' | 'lease'> & { monitors: number },
): readonly Partial<CoreConfig>[] {
  if (!random.chance(150)) return [];
  return Array.from({ length: monitors }, () => {
    if (!random.chance(400)) return {};
    const factor = random.pick([0.5, 2]);
    const lengthMs = Math.max(500, lease.lengthMs * factor);
    const marginMs = Math.max(100, lengthMs / 10);
    return { downAfterMs: downAfterMs * factor, lease: { lengthMs, marginMs } };
  });
}

function drawServers(random: SeededRandom, monitors: number, hasArbiters: boolean): number {
  if (hasArbiters) return random.between(2, monitors - 1);
  return random.chance(150) ? random.between(2, monitors) : monitors;
}

/** Extreme drift finds the most bugs, so one clock is often as slow as allowed and all others as fast as allowed. */
function drawClocks(random: SeededRandom, monitors: number, isExcessive: boolean): readonly Clock[] {
  const spread = isExcessive ? EXCESSIVE_DRIFT : MAX_DRIFT;
  const slowest = random.chance(500) ? random.roll(random.pick([1, monitors])) : null;
  return Array.from({ length: monitors }, (_, index) => {
    const opposed = index === slowest ? -spread : spread;
    const drift = slowest === null ? (random.roll(2001) / 1000 - 1) * spread : opposed;
    return { rate: 1 + drift, offsetMs: random.roll(1_000_000) };
  });
}

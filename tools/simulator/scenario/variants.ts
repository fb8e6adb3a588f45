// Extends a base scenario with one feature, such as synchronous commits, and with the faults that endanger it. Each
// variant draws from the seed plus its own salt, so it leaves the other draws unchanged.

import type { CoreConfig } from '../../../sentinel/index.js';
import type { Watchdog } from '../model/cluster.js';
import type { Gate } from '../model/model-server.js';
import { SeededRandom } from '../model/seeded-random.js';
import { stabilize, serversOf, type GroupSize, type PlannedFault } from './random-faults.js';
import { losesTwoMonitors, type PersistentFault } from './persistent-faults.js';
import type { Fault, OperatorAction } from './faults.js';

/** The part of a scenario that the variants read and extend. */
export interface BaseScenario {
  readonly seed: number;
  readonly monitors: number;
  readonly servers: number;
  readonly members?: number;
  readonly settings: Partial<CoreConfig>;
  readonly faults: readonly PlannedFault[];
  readonly persistentFault: PersistentFault | null;
}

export function sizeOf({ monitors, servers, settings: { lease, downAfterMs = 1000 } }: BaseScenario): GroupSize {
  return { monitors, servers, downAfterMs, lengthMs: lease?.lengthMs ?? 1000 };
}

const OLD_STATE_SALT = 49_979_687;

/**
 * How long a restore takes, in leases. By then every lease that the monitor promised has expired, even the longer one
 * of a host with different settings.
 */
const RESTORE_LEASES = 3;

/**
 * In some worlds a monitor's state file is restored from a backup taken before the other faults, so it forgets votes
 * and group states. The monitors that remember them stay up and reachable.
 */
export function withOldState({ seed, monitors, servers, settings, faults }: BaseScenario): readonly PlannedFault[] {
  const random = new SeededRandom(seed + OLD_STATE_SALT);
  const { downAfterMs = 1000, lease } = settings;
  if (servers < 2 || !random.chance(100)) return faults;
  const size = { monitors, servers, downAfterMs, lengthMs: lease?.lengthMs ?? 1000 };
  const n = 5 + random.roll(monitors);
  return [{ fault: { kind: 'backUpDisk', n }, thenMs: 0 }, ...faults, ...returnWithOldState(random, size, n)];
}

/**
 * A minority misses the latest changes. With the monitor that has forgotten them it forms a majority, which could
 * decide differently. More faults occur while they all return.
 */
function returnWithOldState(random: SeededRandom, size: GroupSize, n: number): readonly PlannedFault[] {
  const { monitors, servers, downAfterMs, lengthMs } = size;
  const changeMs = downAfterMs + lengthMs + 1000;
  const first = random.roll(monitors);
  const others = Array.from({ length: monitors }, (_, index) => 5 + ((first + index) % monitors)).filter(
    (m) => m !== n,
  );
  const side = others.slice(0, Math.floor((monitors - 1) / 2));
  const asked = others.at(-1) ?? n;
  return [
    ...stabilize(size, changeMs),
    { fault: { kind: 'partition', side }, thenMs: random.roll(changeMs) },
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

const LOCAL_ACTIONS_SALT = 15_485_863;
/** As for PostgreSQL. */
const LOCAL_PROBE_FACTOR = 3;

/** Only a server's local monitor can act on it, so leaders delegate their actions. */
export function withLocalActions({
  seed,
  monitors,
  servers,
  settings,
  faults,
  persistentFault,
}: BaseScenario): Pick<BaseScenario, 'settings' | 'faults' | 'persistentFault'> {
  const random = new SeededRandom(seed + LOCAL_ACTIONS_SALT);
  const size = { monitors, servers, lengthMs: settings.lease?.lengthMs ?? 1000, downAfterMs: 1000 };
  return {
    settings: { ...settings, actsFrom: 'own-host', localProbeFactor: LOCAL_PROBE_FACTOR },
    faults: random.chance(500) ? [...faults, ...crashLeaderMidRequest(random, size)] : faults,
    persistentFault: persistentFault === null ? null : survivable(persistentFault, servers),
  };
}

/** A leader crashes while its request is in flight on a slow link, and another leader is elected. */
function crashLeaderMidRequest(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const [n, index] = [random.roll(size.monitors), 1 + random.roll(size.monitors - 1)];
  const slowLink = { n: 5 + n, m: 5 + ((n + index) % size.monitors), ms: random.pick([300, 1000, 2000]) };
  return [
    ...stabilize(size, 1500),
    { fault: { kind: 'slowLink', ...slowLink }, thenMs: 1500 },
    { fault: { kind: 'killMaster' }, thenMs: 20 + random.roll(400) },
    { fault: { kind: 'killLeader' }, thenMs: 1500 + random.roll(1500) },
  ];
}

/**
 * A server without a local monitor cannot follow a new master, so it is effectively lost too. The monitor stays down
 * only if the successor would still have enough replicas.
 */
function survivable(persistentFault: PersistentFault, servers: number): PersistentFault {
  const { conditions } = persistentFault;
  const isSurvivable = conditions.missing !== 'monitor' || servers - 3 >= Math.floor(servers / 2);
  return isSurvivable ? persistentFault : { ...persistentFault, conditions: { ...conditions, missing: 'nothing' } };
}

const MEMBERS_SALT = 7_919;

/** The group starts with a subset of the hosts. Hosts are added and removed between the faults. */
export function withMemberChanges({ seed, monitors, faults }: BaseScenario): MemberChanges {
  const random = new SeededRandom(seed + MEMBERS_SALT);
  const members = random.between(2, monitors);
  return { members, faults: interleave(random, { monitors, faults }) };
}

interface MemberChanges {
  /** How many hosts are members initially. */
  readonly members: number;
  readonly faults: readonly PlannedFault[];
}

/** Changes often come in bursts, so that one is requested while another is in progress. */
function interleave(random: SeededRandom, given: Pick<BaseScenario, 'monitors' | 'faults'>): readonly PlannedFault[] {
  const all: PlannedFault[] = [];
  for (const fault of given.faults) {
    while (random.chance(450)) all.push(change(random, given.monitors));
    all.push(fault);
  }
  return [...all, change(random, given.monitors)];
}

function change(random: SeededRandom, monitors: number): PlannedFault {
  const [n, m] = [5 + random.roll(monitors), 5 + random.roll(monitors)];
  const thenMs = random.chance(500) ? random.between(1, 30) : random.between(30, 2500);
  return { fault: { kind: random.chance(550) ? 'add' : 'remove', n, m }, thenMs };
}

const SYNC_SALT = 32_452_843;

/** As for PostgreSQL. A promotion must query the witnesses within this time. */
const ACTION_TIMEOUT_MS = 5000;

/** Adds synchronous commits, and the faults that endanger them. */
export function withSynchronousCommits<T extends BaseScenario>(scenario: T): T {
  const { seed, servers, members, settings, persistentFault } = scenario;
  const random = new SeededRandom(seed + SYNC_SALT);
  const drawn = Math.min(servers, members ?? servers) > 3 ? random.between(1, 2) : 1;
  // With one acknowledgement, too few witnesses could be detached, so no failover would be safe.
  const acknowledgements = persistentFault !== null && losesTwoMonitors(persistentFault) ? 2 : drawn;
  const size = sizeOf(scenario);
  const setup = {
    size,
    acknowledgements,
    order: random.shuffle(serversOf(size)),
  };
  const chain = members === undefined ? commitUnseen : removeAcknowledger;
  return {
    ...scenario,
    settings: { ...settings, acknowledgements, actionTimeoutMs: ACTION_TIMEOUT_MS },
    reportsAncestor: true,
    faults: [...scenario.faults.map(asPostgres), ...(random.chance(600) ? chain(random, setup) : [])],
  };
}

/** A PostgreSQL server restarts in its old role. Without its data it does not start, and is cloned instead. */
function asPostgres(planned: PlannedFault): PlannedFault {
  const { fault } = planned;
  const isChanged = fault.kind === 'restartEmpty' || fault.kind === 'restartAsMaster';
  return isChanged ? { ...planned, fault: { kind: 'restartServer', n: fault.n } } : planned;
}

interface SyncSetup {
  readonly size: GroupSize;
  readonly acknowledgements: number;
  /** The hosts that have a server. The first one becomes the master. */
  readonly order: readonly number[];
}

/** The master's local monitor dies and no probe reaches the master, but its replicas keep acknowledging commits. */
function commitUnseen(random: SeededRandom, { size, order }: SyncSetup): readonly PlannedFault[] {
  const [n = 5] = order;
  return [
    ...stabilize(size, random.between(1000, 3000)),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    { fault: { kind: 'slowDisks', ms: random.pick([1, 20, 100]), jitterMs: 0 }, thenMs: 0 },
    { fault: { kind: 'killMonitor', n }, thenMs: random.roll(2 * size.lengthMs) },
    { fault: { kind: 'refuseConnections', n }, thenMs: size.downAfterMs + size.lengthMs + random.roll(2000) },
  ];
}

/** Only the replicas needed for a commit keep up. One of them is removed, and then the master is lost. */
function removeAcknowledger(
  random: SeededRandom,
  { size, order, acknowledgements }: SyncSetup,
): readonly PlannedFault[] {
  const [n = 5, m = 6] = order;
  const lag = (each: number): PlannedFault => ({ fault: { kind: 'lag', n: each, bytes: 100_000 }, thenMs: 0 });
  const [remove, early] = [{ kind: 'remove', n, m } as const, random.chance(700)];
  const lags = order.slice(1 + acknowledgements).map(lag);
  return [
    ...stabilize(size, size.lengthMs + 1000),
    // Only members respond, and any host may be one, so ask them all.
    ...order.flatMap((each) =>
      order.map((asked): PlannedFault => ({ fault: { kind: 'add', n: asked, m: each }, thenMs: 100 })),
    ),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    ...(early
      ? [...lags, { fault: { kind: 'heal' }, thenMs: 300 } as const, { fault: remove, thenMs: random.roll(3000) }]
      : [
          { fault: remove, thenMs: random.roll(20) },
          ...lags,
          { fault: { kind: 'heal' }, thenMs: random.roll(1000) } as const,
        ]),
    { fault: { kind: 'killServer', n }, thenMs: 1000 },
  ];
}

const POLICY_SALT = 86_028_121;
const TOKEN_SALT = 67_867_967;

const HOUR_MS = 3_600_000;
const MAX_PAUSE_MS = 5000;

/**
 * Adds `confirm_delay` and manual rejoin. Between the faults, operators pause failovers, drain hosts and set clocks.
 */
export function withPolicies<T extends BaseScenario>(scenario: T): T {
  const random = new SeededRandom(scenario.seed + POLICY_SALT);
  const size = sizeOf(scenario);
  const confirmDelayMs = random.pick([0, 2000, 2000]);
  const rejoin = random.pick(['automatic', 'manual'] as const);
  const actions = (): PlannedFault[] =>
    random.chance(200) ? [{ fault: anyOperatorAction(random, size), thenMs: random.roll(300) }] : [];
  const undrains = Array.from(
    { length: size.monitors },
    (_, index): PlannedFault => ({ fault: { kind: 'undrain', n: 5 + index }, thenMs: 0 }),
  );
  const [n = 5, m = 6, ...rest] = random.shuffle(serversOf(size));
  return {
    ...scenario,
    settings: { ...scenario.settings, confirmDelayMs, rejoin },
    faults: [
      ...stabilize(size, 1000),
      { fault: { kind: 'order', n, order: [n, m, ...rest] }, thenMs: size.downAfterMs + 2500 },
      ...(random.chance(500)
        ? pauseAndSetClock(random, size, n)
        : [{ fault: { kind: 'drain', n: m }, thenMs: 2000 } as const]),
      { fault: { kind: 'killServer', n }, thenMs: confirmDelayMs + random.roll(2000) },
      { fault: { kind: 'restartServer', n }, thenMs: random.roll(2000) },
      ...(random.chance(500) ? stopInPause(random, size) : []),
      ...scenario.faults.flatMap((fault) => [...actions(), fault]),
      ...undrains,
      // The last pause must expire on its own.
      ...stabilize(size, MAX_PAUSE_MS),
    ],
    persistentFault: null,
  };
}

const FIXED_MASTER_SALT = 179_424_673;

/**
 * Fixes the master of two hosts. First each host is left alone, and switchovers are interrupted by a crash and a
 * partition. No state file is lost or restored, because the sole voter's may be the only copy.
 */
export function withFixedMaster<T extends BaseScenario>(scenario: T): T {
  const random = new SeededRandom(scenario.seed + FIXED_MASTER_SALT);
  const size = sizeOf(scenario);
  const aloneMs = 2 * (size.lengthMs + size.downAfterMs);
  const interruptSwitchover = (n: number): readonly PlannedFault[] => [
    ...stabilize(size, aloneMs),
    { fault: { kind: 'slowDisk', n, ms: random.pick([1, 50]) }, thenMs: 0 },
    { fault: { kind: 'failover', n }, thenMs: random.roll(random.pick([40, 200])) },
    { fault: { kind: 'cut', n }, thenMs: 0 },
    { fault: { kind: 'killMonitor', n }, thenMs: 1 },
    { fault: { kind: 'startMonitor', n }, thenMs: aloneMs },
  ];
  return {
    ...scenario,
    settings: { ...scenario.settings, hasFixedMaster: true },
    faults: [
      ...stabilize(size, aloneMs),
      { fault: { kind: 'cut', n: 6 }, thenMs: aloneMs },
      ...random.shuffle([5, 6]).flatMap(interruptSwitchover),
      ...stabilize(size, aloneMs),
      ...scenario.faults.filter(({ fault }) => fault.kind !== 'loseDisk' && fault.kind !== 'restoreDisk'),
    ],
    persistentFault: null,
  };
}

/** Adds fencing tokens. At the end the master is unfenced repeatedly, sometimes by a restarted monitor. */
export function withTokens<T extends BaseScenario>(scenario: T): T {
  const random = new SeededRandom(scenario.seed + TOKEN_SALT);
  const size = sizeOf(scenario);
  const order = random.shuffle(serversOf(size));
  const [n = 5] = order;
  const restartMaster = (): readonly PlannedFault[] => [
    { fault: { kind: random.pick(['killMonitor', 'loseDisk', 'startMonitor'] as const), n }, thenMs: 1 },
    { fault: { kind: 'killServer', n }, thenMs: 0 },
    { fault: { kind: 'restartServer', n }, thenMs: 0 },
    { fault: { kind: 'startMonitor', n }, thenMs: random.roll(2 * size.lengthMs) },
  ];
  return {
    ...scenario,
    settings: { ...scenario.settings, hasTokens: true },
    faults: [
      ...scenario.faults,
      ...stabilize(size, 2000),
      { fault: { kind: 'order', n, order }, thenMs: 1000 },
      ...restartMaster(),
      ...restartMaster(),
    ],
  };
}

function anyOperatorAction(random: SeededRandom, { monitors }: GroupSize): OperatorAction {
  const n = 5 + random.roll(monitors);
  return random.pick<OperatorAction>([
    { kind: 'pauseFailovers', n, ms: random.pick([0, 1000, MAX_PAUSE_MS]) },
    { kind: 'setClock', n, ms: random.pick([0, 1, 2]) * HOUR_MS },
    { kind: 'stopMonitor', n },
    { kind: 'drain', n },
    { kind: 'undrain', n },
  ]);
}

/** During a pause the master's monitor is stopped. Its host is cut off, and the pause ends. */
function stopInPause(random: SeededRandom, size: GroupSize): readonly PlannedFault[] {
  const order = random.shuffle(serversOf(size));
  const [n = 5, m = n] = order;
  return [
    ...stabilize(size, size.lengthMs + 1000),
    { fault: { kind: 'order', n, order }, thenMs: 1000 },
    { fault: { kind: 'pauseFailovers', n, ms: MAX_PAUSE_MS }, thenMs: 200 },
    { fault: { kind: 'slowLink', n, m, ms: random.pick([0, 0, 500]) }, thenMs: 0 },
    { fault: { kind: 'stopMonitor', n }, thenMs: random.roll(random.pick([5, 1500])) },
    { fault: { kind: 'cut', n }, thenMs: 0 },
    { fault: { kind: 'pauseFailovers', n: m, ms: 0 }, thenMs: MAX_PAUSE_MS + size.downAfterMs + size.lengthMs },
  ];
}

/** Pauses failovers, and then moves one host's clock forward. */
function pauseAndSetClock(random: SeededRandom, { monitors }: GroupSize, n: number): readonly PlannedFault[] {
  return [
    { fault: { kind: 'pauseFailovers', n, ms: MAX_PAUSE_MS }, thenMs: random.roll(500) },
    { fault: { kind: 'setClock', n: 5 + random.roll(monitors), ms: HOUR_MS }, thenMs: random.roll(500) },
  ];
}

/** A watchdog; power fencing, where clients bypass the watchdog; or nothing, because the watchdog is switched off. */
export const FENCES = ['filter', 'guard', 'power', 'off'] as const;
export type Fence = (typeof FENCES)[number];

const GATE_SALT = 67_867_967;

/** Most hosts open a port within milliseconds. A busy one, or one whose first attempt fails, takes longer. */
export function drawGate(seed: number): Gate {
  const random = new SeededRandom(seed + GATE_SALT);
  return { admissionMs: random.pick([5, 5, 50, 600]), opensMaster: random.chance(700) };
}

const FENCE_SALT = 49_979_693;

/** Adds a fence. Most worlds start with the fault that needs one: the master loses both its monitor and its network. */
export function withFence<T extends BaseScenario>(scenario: T, fence: Fence): T & { readonly watchdog: Watchdog } {
  const random = new SeededRandom(scenario.seed + FENCE_SALT);
  const size = sizeOf(scenario);
  const [n = 5, successor = n] = serversOf(size);
  const force: PlannedFault = { fault: { kind: 'force', n: successor, m: successor }, thenMs: 1000 };
  const chain: readonly PlannedFault[] = [
    ...stabilize(size, 2000),
    { fault: { kind: random.pick(['killMonitor', 'pauseMonitor'] as const), n }, thenMs: random.roll(size.lengthMs) },
    { fault: { kind: 'cut', n }, thenMs: size.downAfterMs + size.lengthMs + random.roll(2000) },
    ...(fence === 'off' && random.chance(500) ? [force] : []),
    ...stabilize(size, 2000),
  ];
  const faults = fence === 'guard' && random.chance(500) ? scenario.faults : [...chain, ...scenario.faults];
  if (fence === 'filter' || fence === 'guard') return { ...scenario, faults, watchdog: fence };
  const settings = { ...scenario.settings, ...(fence === 'power' ? { hasPowerFence: true } : { isWatchdogOff: true }) };
  // The timeouts under persistent faults leave no time for power fencing, or for an operator.
  return { ...scenario, faults, settings, watchdog: fence === 'power' ? 'bypassed' : 'guard', persistentFault: null };
}

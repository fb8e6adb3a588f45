// Runs one scenario under all checkers: injects its faults, repairs everything, and waits for the group to recover.

import { InvariantError } from '../../sentinel/index.js';
import { Ledger, watchCommits } from './checkers/acknowledged-writes.js';
import { watchElections } from './checkers/elections.js';
import { watchFeatureLevel } from './checkers/feature-level.js';
import { watchFixedMaster } from './checkers/fixed-master.js';
import { watchAnnouncements } from './checkers/announcements.js';
import { watchDurability } from './checkers/durability.js';
import { baseTimeoutMs, extraAbstentionMs, recoveryTimeoutMs, recoveredMaster } from './checkers/recovery.js';
import { watchLastCopies } from './checkers/last-copy.js';
import { watchLateActions } from './checkers/late-actions.js';
import { watchLeases } from './checkers/leases.js';
import { watchDivergedWrites } from './checkers/diverged-writes.js';
import { watchMembers } from './checkers/members.js';
import { watchVirtualAddress } from './checkers/virtual-address.js';
import { watchNeedlessFailovers } from './checkers/needless-failover.js';
import { watchWriters } from './checkers/one-writer.js';
import { watchConfirmDelay, watchPauses, watchRejoin } from './checkers/policies.js';
import { watchTokens } from './checkers/tokens.js';
import { watchPromises, watchStaleEpochs } from './checkers/promises.js';
import { watchPromotions } from './checkers/promotions.js';
import { watchSuccessors } from './checkers/successor.js';
import { startAgents } from './world/synchronous-replication.js';
import { startClients } from './world/clients.js';
import {
  forceAfterStaleRestart,
  injectFault,
  repair,
  restartServers,
  rejoinFailed,
  replaceFixedMaster,
} from './scenario/faults.js';
import { runPersistentFault, type PersistentFault } from './scenario/persistent-faults.js';
import { summaryOf } from './model/group-health.js';
import { addExcused, type Excused } from './model/excuses.js';
import type { ModelServer } from './model/model-server.js';
import type { Scenario } from './scenario/scenario.js';
import { UNIVERSAL } from './scenario/upgrades.js';
import { drawGate } from './scenario/variants.js';
import type { Observer, Cluster } from './model/cluster.js';
import type { BreakableRule } from './model/rules.js';
import { Violation } from './model/violation.js';
import { World } from './world/world.js';

/** Times are in virtual ms. */
export interface SeedResult {
  readonly seed: number;
  readonly violation: { readonly rule: string; readonly text: string } | null;
  readonly failovers: number;
  readonly acknowledged: number;
  readonly lost: number;
  readonly excused: Excused;
  readonly virtualMs: number;
  /** How long no server was writable after the master was lost under a persistent fault; 0 without one. */
  readonly outageMs: number;
  /** The time from the end of the transient faults until the end of the run, when the group had recovered. */
  readonly recoveryMs: number;
  /** The trace; empty unless `isLogged` was set. */
  readonly log: readonly string[];
}

export interface SeedOptions {
  readonly sabotage?: ReadonlySet<BreakableRule>;
  readonly isLogged?: boolean;
  /** Additional observers. */
  readonly watch?: readonly ((cluster: Cluster) => Observer)[];
}

const POLL_MS = 100;

export function runSeed(scenario: Scenario, options: SeedOptions = {}): SeedResult {
  if (scenario.servers === 0) return runUpgrade(scenario, options);
  const first = newRun(scenario, options);
  const { world } = first;
  const { seed, clocks, others = [], persistentFault } = scenario;
  const runs = [first, ...others.map((other) => newRun({ ...other, clocks }, { ...options, beside: world }))];
  let violation: SeedResult['violation'] = null;
  let [faultsEndMs, outageMs] = [0, 0];
  try {
    runFaults(world, runs, scenario.faults);
    faultsEndMs = world.now;
    awaitRecovery(world, runs, grownLeaseMs(runs, scenario.faults));
    if (persistentFault !== null && canReplace(world)) {
      outageMs = runPersistentFault(world, persistentFault);
      for (const run of runs) repair(run.world);
      awaitRecovery(world, runs, slowProbeMs(persistentFault));
    }
  } catch (error) {
    violation = violationOf(error);
  }
  const sum = (key: keyof Run['counts']): number => runs.reduce((total, { counts }) => total + counts[key], 0);
  return {
    seed,
    violation,
    failovers: sum('failovers'),
    outageMs,
    acknowledged: sum('acknowledged'),
    lost: sum('lost'),
    excused: runs.map((run) => run.world.excused.counts).reduce(addExcused),
    virtualMs: world.now,
    recoveryMs: world.now - faultsEndMs,
    log: world.log,
  };
}

/** Includes the campaigns that a slow disk or network has made back off. */
const UPGRADE_TIMEOUT_MS = 60_000;

/** After the faults, every host gets a build for all levels, and the cluster must reach the newest. */
function runUpgrade(scenario: Scenario, options: SeedOptions): SeedResult {
  const world = new World({
    ...scenario,
    ...options,
    isLogged: options.isLogged ?? false,
    clockOf: (n) => scenario.clocks[n - 5] ?? { rate: 1, offsetMs: 0 },
    watch: [watchElections, watchStaleEpochs, watchDurability, watchFeatureLevel, ...(options.watch ?? [])],
  });
  const hosts = [...world.hosts.values()];
  let violation: SeedResult['violation'] = null;
  let [index, faultsEndMs] = [0, 0];
  try {
    world.run(world.random.between(200, 2500));
    for (const { fault, thenMs } of scenario.faults) {
      injectFault(world, fault, index++);
      world.run(thenMs);
    }
    repair(world);
    faultsEndMs = world.now;
    for (const { n } of hosts) injectFault(world, { kind: 'install', n, ...UNIVERSAL }, index++);
    while (hosts.some(({ disk }) => disk?.groupState?.value?.level !== UNIVERSAL.newest)) {
      if (world.now - faultsEndMs > UPGRADE_TIMEOUT_MS) throw new Violation('recovery', 'the upgrade is not finished');
      injectFault(world, { kind: 'requestLevel', n: world.random.pick(hosts).n, level: UNIVERSAL.newest }, index++);
      world.run(10 * POLL_MS);
    }
  } catch (error) {
    violation = violationOf(error);
  }
  const times = { virtualMs: world.now, outageMs: 0, recoveryMs: world.now - faultsEndMs };
  const counts = { failovers: 0, acknowledged: 0, lost: 0, excused: world.excused.counts };
  return { seed: scenario.seed, violation, ...counts, ...times, log: world.log };
}

/** One group. */
interface Run {
  readonly scenario: Scenario;
  readonly world: World;
  readonly ledger: Ledger;
  /** The writes are counted when the group has recovered. */
  readonly counts: { failovers: number; acknowledged: number; lost: number };
}

function newRun(scenario: Scenario, options: SeedOptions & { readonly beside?: World }): Run {
  const counts = { failovers: 0, acknowledged: 0, lost: 0 };
  let ledger: Ledger | null = null;
  const createLedger = (cluster: Cluster): Observer => {
    ledger = new Ledger(cluster);
    return ledger.observer;
  };
  const checkers = [
    watchVirtualAddress,
    watchElections,
    watchStaleEpochs,
    watchDurability,
    watchPromotions,
    watchSuccessors,
    watchNeedlessFailovers,
    watchAnnouncements,
    watchMembers,
    watchLateActions,
    watchLastCopies,
    watchCommits,
    watchTokens,
    watchPauses,
    watchWriters,
    watchLeases,
    watchPromises,
    watchDivergedWrites,
    ...((scenario.settings.confirmDelayMs ?? 0) > 0 ? [watchConfirmDelay] : []),
    ...(scenario.settings.rejoin === 'manual' ? [watchRejoin] : []),
    ...(scenario.settings.hasFixedMaster === true ? [watchFixedMaster] : []),
  ];
  const world = new World({
    ...scenario,
    ...options,
    isLogged: options.isLogged ?? false,
    settingsOf: (n) => scenario.hostSettings[n - 5] ?? {},
    clockOf: (n) => scenario.clocks[n - 5] ?? { rate: 1, offsetMs: 0 },
    watch: [...checkers, createLedger, () => countFailovers(counts), ...(options.watch ?? [])],
    prepare: (created) => prepareServers(created, scenario),
  });
  if (ledger === null) throw new TypeError('the world has no ledger');
  return { scenario, world, ledger, counts };
}

/** Behind the packet filter, the servers of every other world have a stock configuration file. */
function prepareServers(world: World, { seed, replicaRule, streamMs, reportsAncestor, neverPromoted }: Scenario): void {
  for (const server of world.servers.values()) {
    const startsFenced = seed % 2 === 0;
    Object.assign(server, { startsFenced, replicaRule, reportsAncestor, streamMs: streamMs[server.n - 5] ?? 0 });
    if (world.watchdog === 'filter') server.gate = drawGate(seed);
    if (neverPromoted.includes(server.n - 5)) server.priority = 0;
  }
}

function runFaults(first: World, runs: readonly Run[], faults: Scenario['faults']): void {
  for (const { world, scenario } of runs) {
    const { acknowledgements = 0 } = scenario.settings;
    if (acknowledgements > 0) startAgents(world, acknowledgements);
    startClients(world, scenario.writeEveryMs);
  }
  first.run(first.random.between(200, 2500));
  for (const [index, { fault, thenMs, group = 0 }] of faults.entries()) {
    const run = runs[group];
    if (run === undefined) throw new RangeError(`no group ${group}`);
    injectFault(run.world, fault, index);
    if (fault.kind === 'restartEmpty')
      for (const server of emptyServers(run.world, fault.n)) run.ledger.noteEmptyRestart(server);
    first.run(thenMs);
  }
  for (const { world } of runs) repair(world);
}

/** The servers on host `n` that restarted without data. One that was still running has kept its data. */
function emptyServers(world: World, n: number): readonly ModelServer[] {
  return [...world.servers.values()].filter((server) => server.n === n && server.position.offset === 0);
}

/** Whether every monitor allows promoting a replica that is missing some writes. */
function canReplace(world: World): boolean {
  return [...world.hosts.keys()].every((monitor) => world.configOf(monitor).maxLagBytes > 0);
}

/** A probe of a lost host that began on slow links has a long timeout, which may expire after they have recovered. */
function slowProbeMs({ conditions: { delayMs, jitterMs } }: PersistentFault): number {
  return 8 * (delayMs + jitterMs);
}

/** The abstention of restarted voters, as far as the slowest link explains it: by the time of eight messages at most. */
function grownLeaseMs(runs: readonly Run[], faults: Scenario['faults']): number {
  const slowestMs = Math.max(0, ...faults.map(({ fault }) => (fault.kind === 'slowLink' ? fault.ms : 0)));
  return Math.min(8 * slowestMs, Math.max(...runs.map(({ world }) => extraAbstentionMs(world))));
}

/** Waits for all groups to recover, each within its own timeout. `extraMs` extends the timeouts. */
function awaitRecovery(first: World, runs: readonly Run[], extraMs: number): void {
  let waiting = runs.map((run) => ({ run, hasRecovered: watchRecovery(run, extraMs) }));
  for (;;) {
    waiting = waiting.filter(({ hasRecovered }) => !hasRecovered());
    if (waiting.length === 0) return;
    first.run(POLL_MS);
    for (const { run } of waiting) {
      restartServers(run.world);
      rejoinFailed(run.world);
      replaceFixedMaster(run.world);
      forceAfterStaleRestart(run.world);
    }
  }
}

/** The returned function throws once the timeout has passed. */
function watchRecovery({ world, ledger, counts }: Run, extraMs: number): () => boolean {
  const beganMs = world.now;
  const baseMs = baseTimeoutMs(world);
  let timeoutMs = 0;
  return () => {
    const master = recoveredMaster(world);
    if (master === null) {
      timeoutMs = Math.max(timeoutMs, recoveryTimeoutMs(world, ledger.hasEmptyRestart) + extraMs);
      if (world.now - beganMs < timeoutMs) return false;
      throw new Violation('recovery', `not recovered within ${timeoutMs} ms\n${summaryOf(world)}`);
    }
    if (world.now - beganMs - POLL_MS >= baseMs) world.excuse('recovery/extended-timeout');
    ledger.check(master);
    Object.assign(counts, ledger.count(master));
    return true;
  };
}

function countFailovers(counts: Run['counts']): Observer {
  return {
    onEffect: (_host, effect) => {
      if (effect.kind !== 'event' || effect.event.kind !== 'failoverEnded') return;
      if (effect.event.failover.outcome === 'done') counts.failovers += 1;
    },
  };
}

/** Any other error is a bug in the simulator or the core. */
function violationOf(error: unknown): { rule: string; text: string } {
  if (error instanceof Violation) return { rule: error.rule, text: error.message };
  if (error instanceof InvariantError) return { rule: 'invariant', text: error.message };
  throw error;
}

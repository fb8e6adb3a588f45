import { InvariantError } from '../../sentinel/index.js';
import { keepLedger, type Ledger } from './checkers/acknowledged.js';
import { watchBallots } from './checkers/ballots.js';
import { watchClaims } from './checkers/claims.js';
import { watchCommits } from './checkers/commits.js';
import { boundMs, noteExcuses, recoveredMaster } from './checkers/convergence.js';
import { watchLateActions } from './checkers/late-actions.js';
import { watchLeases } from './checkers/lease-cover.js';
import { watchHistories } from './checkers/diverged-writes.js';
import { watchMembers } from './checkers/members.js';
import { watchHolders } from './checkers/one-holder.js';
import { watchNeedless } from './checkers/needless.js';
import { countWriters, watchWriters } from './checkers/one-writer.js';
import { watchConfirmDelay, watchPauses, watchRejoin } from './checkers/policies.js';
import { watchTokens } from './checkers/tokens.js';
import { watchPromises } from './checkers/promises/kept-promises.js';
import { watchStaleEpochs } from './checkers/promises/stale-epochs.js';
import { watchPromotions } from './checkers/promotions.js';
import { watchSuccessors } from './checkers/successor.js';
import { startAgents } from './world/agents.js';
import { startClients } from './world/clients.js';
import { happen, repair, revive } from './scenario/faults.js';
import { rejoinFailed } from './scenario/operator-acts.js';
import { endure, type LastingTrouble } from './scenario/lasting-trouble.js';
import { summaryOf } from './model/group-health.js';
import type { Excused } from './model/excuses.js';
import type { ModelServer } from './model/model-server.js';
import type { Scenario } from './scenario/scenario.js';
import type { BreakableRule, Observer, Site } from './model/site.js';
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
  readonly enduredMs: number;
  /** The time from the end of the transient faults until the end of the run, when the group had recovered. */
  readonly settledMs: number;
  /** The trace; empty unless `isLogged` was set. */
  readonly log: readonly string[];
}

export interface SeedOptions {
  readonly sabotage?: ReadonlySet<BreakableRule>;
  readonly isLogged?: boolean;
  /** Additional observers. */
  readonly watch?: readonly ((site: Site) => Observer)[];
}

const REST_MS = 100;

export function runSeed(scenario: Scenario, options: SeedOptions = {}): SeedResult {
  const run = newRun(scenario, options);
  let violation: SeedResult['violation'] = null;
  let master: ModelServer | null = null;
  try {
    playFaults(run, scenario);
    master = settle(run);
    if (scenario.lastingTrouble !== null && canReplace(run.world)) {
      run.counts.enduredMs = endure(run.world, scenario.lastingTrouble);
      repair(run.world);
      master = settle(run, slowProbeMs(scenario.lastingTrouble));
    }
  } catch (error) {
    violation = violationOf(error);
  }
  const { world, ledger, counts } = run;
  const writes = master !== null ? ledger.count(master) : { acknowledged: 0, lost: 0 };
  const settledMs = Math.max(0, world.now - counts.faultsEndMs);
  const { failovers, enduredMs } = counts;
  const { seed } = scenario;
  return {
    seed,
    violation,
    failovers,
    enduredMs,
    ...writes,
    excused: world.excused.counts,
    virtualMs: world.now,
    settledMs,
    log: world.log,
  };
}

interface Run {
  readonly world: World;
  readonly ledger: Ledger;
  readonly counts: { failovers: number; faultsEndMs: number; enduredMs: number };
}

function newRun(scenario: Scenario, options: SeedOptions): Run {
  const counts = { failovers: 0, faultsEndMs: 0, enduredMs: 0 };
  let ledger: Ledger | null = null;
  const keep = (site: Site): Observer => {
    ledger = keepLedger(site);
    return ledger.observer;
  };
  const guards =
    scenario.settings.lease === null ? [countWriters] : [watchWriters, watchLeases, watchPromises, watchHistories];
  const judges = [
    watchHolders,
    watchBallots,
    watchStaleEpochs,
    watchClaims,
    watchPromotions,
    watchSuccessors,
    watchNeedless,
    watchMembers,
    watchLateActions,
    watchCommits,
    watchTokens,
    watchPauses,
    ...((scenario.settings.confirmDelayMs ?? 0) > 0 ? [watchConfirmDelay] : []),
    ...(scenario.settings.rejoin === 'manual' ? [watchRejoin] : []),
  ];
  const world = new World({
    ...scenario,
    ...options,
    isLogged: options.isLogged ?? false,
    settingsOf: (n) => scenario.ownSettings[n - 5] ?? {},
    clockOf: (n) => scenario.clocks[n - 5] ?? { rate: 1, offsetMs: 0 },
    watch: [...judges, ...guards, keep, () => countFailovers(counts), ...(options.watch ?? [])],
    prepare: (made) => prepareServers(made, scenario),
  });
  if (ledger === null) throw new TypeError('the world has no ledger');
  return { world, ledger, counts };
}

function prepareServers(world: World, { replicaRule, streamMs, remembersOrigin, exempt }: Scenario): void {
  for (const server of world.servers.values()) {
    const startsFenced = replicaRule !== null;
    Object.assign(server, { startsFenced, replicaRule, remembersOrigin, streamMs: streamMs[server.n - 5] ?? 0 });
    if (exempt.includes(server.n - 5)) server.priority = 0;
  }
}

function playFaults(
  { world, ledger, counts }: Run,
  { faults, writeEveryMs, settings: { acknowledgements = 0 } }: Scenario,
): void {
  if (acknowledgements > 0) startAgents(world, acknowledgements);
  startClients(world, writeEveryMs);
  world.run(world.random.between(200, 2500));
  for (const [place, { fault, thenMs }] of faults.entries()) {
    happen(world, fault, place);
    if (fault.kind === 'returnEmpty') for (const server of emptyServers(world, fault.n)) ledger.forgive(server);
    world.run(thenMs);
  }
  repair(world);
  counts.faultsEndMs = world.now;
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
function slowProbeMs({ conditions: { delayMs, jitterMs } }: LastingTrouble): number {
  return 8 * (delayMs + jitterMs);
}

/** Waits for the group to recover, and returns its master. `lateAnswerMs` extends the timeout. */
function settle({ world, ledger }: Run, lateAnswerMs = 0): ModelServer {
  const beganMs = world.now;
  let timeoutMs = 0;
  let master = recoveredMaster(world);
  while (master === null) {
    timeoutMs = Math.max(timeoutMs, boundMs(world, ledger.isForgiven()) + lateAnswerMs);
    if (world.now - beganMs >= timeoutMs) break;
    world.run(REST_MS);
    revive(world);
    rejoinFailed(world);
    master = recoveredMaster(world);
  }
  if (master === null) throw new Violation('recovery', `not well ${timeoutMs} ms after\n${summaryOf(world)}`);
  noteExcuses(world, world.now - beganMs - REST_MS);
  ledger.settle(master);
  return master;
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

// A group's settings, the intervals and timeouts derived from them, and the cluster's feature levels (ADR 0086).

import type { GroupState } from './group-state.js';
import type { MonitorId, ServerId } from './ids.js';

export interface CoreConfig {
  readonly group: string;
  readonly self: MonitorId;
  /** For the group that stores the cluster configuration: the feature levels that this build supports. */
  readonly levels?: Levels;
  /** The initial order. Once there is a group state, its order applies instead. */
  readonly servers: readonly ServerId[];
  /** Every monitor that votes, this one included. */
  readonly voters: readonly MonitorId[];
  /** How many monitors must consider a server down, 1..voters; null: a majority of the current voters. */
  readonly quorum: number | null;
  readonly downAfterMs: number;
  readonly rebootAfterMs: number;
  /** How far behind the old master a successor may be, in bytes of the replication stream. */
  readonly maxLagBytes: number;
  /** A successor may also be missing what the master wrote in this time. That does not apply to a restarted server. */
  readonly maxLagMs?: number;
  /** How long a switchover may hold writes back before it is rolled back. */
  readonly switchoverTimeoutMs: number;
  /** How long one action (promote, follow) may take before it counts as failed. */
  readonly actionTimeoutMs: number;
  /**
   * Whether any monitor can hold the writes of a server and make it follow another, or only its local monitor. Only
   * the local monitor ever promotes or unfences it. Default: `anywhere`.
   */
  readonly actsFrom?: 'anywhere' | 'own-host';
  readonly lease: LeaseLength;
  /** The operator lets the master accept writes without a watchdog (`lease/disarm.ts`). */
  readonly isWatchdogOff?: boolean;
  /** Before a failover promotes, the lost master's local monitor confirms its fence, or its host is powered off. */
  readonly hasPowerFence?: boolean;
  /** The operator forbids killing a server, even if nothing else can stop it. */
  readonly isKillForbidden?: boolean;
  /** Whether the group has virtual addresses, at which its master accepts writes. */
  readonly hasVirtualAddress: boolean;
  /** With fewer linked replicas the master itself refuses writes; null: half of the current servers. */
  readonly minHealthyReplicas: number | null;
  /**
   * How many replicas should have a write before the master acknowledges it; 0: replication is asynchronous. The group
   * state holds the number in force. Absent if the engine has no such setting.
   */
  readonly acknowledgements?: number;
  /** Probe frequency of the local server, as a multiple of that of remote servers. Default: 10, for cheap probes. */
  readonly localProbeFactor?: number;
  /** How long the quorum must consider the master down before it is replaced automatically. Absent: not at all. */
  readonly confirmDelayMs?: number;
  /** `manual`: the first server of the order stays out after a failover, until the order is changed. */
  readonly rejoin?: 'automatic' | 'manual';
  /** While there are two voters, the master needs only its own, and is replaced only at an operator's request. */
  readonly hasFixedMaster?: boolean;
  /** Servers that the operator has barred from becoming the master. */
  readonly neverPromoted?: readonly ServerId[];
  /** The servers hold no data, so the first one that responds may become the first master. */
  readonly picksFirstMaster?: boolean;
  /** A replica that cannot continue its master's stream replaces its data by a full sync, without being told to. */
  readonly resyncsByItself?: boolean;
  /**
   * Another supervisor runs in place of each absent voter. Until the first group state, which then needs all voters,
   * the servers are left to it.
   */
  readonly isTakingOver?: boolean;
  /** Whether each unfence of the master carries a fencing token. */
  readonly hasTokens?: boolean;
  /** For a watched group: how many of its servers must work. Absent: only the master. */
  readonly minWorking?: number;
  /** For a watched group: all servers work, and none is the master. */
  readonly isActiveActive?: boolean;
  /** The servers' own quorum is a majority of those that work now. `arbitrators` vote in it, but serve no clients. */
  readonly dynamicQuorum?: { readonly arbitrators: readonly ServerId[] };
  /** How many replicas are reconfigured concurrently. They may respond slowly while they sync. */
  readonly parallelSyncs: number;
  /** Unix time minus the monotonic time of the steps, measured at the start. */
  readonly unixOffsetMs: number;
  /** Rules that are disabled, so that a simulation can prove that it notices; absent or empty in production. */
  readonly sabotage?: ReadonlySet<string>;
}

/** The feature levels that a build supports, both included. */
export interface Levels {
  readonly oldest: number;
  readonly newest: number;
}

export interface LeaseLength {
  /** The duration of a voter's promise. */
  readonly lengthMs: number;
  /** Subtracted by the local monitor to allow for clock drift. */
  readonly marginMs: number;
  /** How long the watchdog may need to stop the server after the lease has ended. Voters promise that much longer. */
  readonly stopMs?: number;
}

export type Periods = Readonly<ReturnType<typeof periodsOf>>;

export function periodsOf(config: CoreConfig) {
  const probeMs = clamp(config.downAfterMs / 4, 50, 2000);
  const lengthMs = config.lease.lengthMs || config.downAfterMs;
  const heartbeatMs = clamp(lengthMs / 4, 50, 2000);
  const tiltTriggerMs = clamp(config.downAfterMs / 2, 250, 2000);
  return {
    /** The probe interval for remote servers, and for all servers while the group sleeps. */
    probeMs,
    /** The probe interval for the local server while the group is awake: shorter, but at least 100 ms. */
    localProbeMs: Math.max(100, probeMs / (config.localProbeFactor ?? 10)),
    /** Minimum interval between two refused connections that prove a remote server is down. */
    refusalGapMs: 100,
    /** How long a probe may take on a fast network. */
    probeTimeoutMs: clamp(config.downAfterMs, 300, 3000),
    /** How old a report may become at rest; until then a ping is enough. */
    reportMs: Math.max(probeMs, Math.min(1000, config.downAfterMs)),
    /** The heartbeat interval at rest, and while this monitor leads a change. */
    heartbeatMs,
    busyHeartbeatMs: Math.min(heartbeatMs, 100),
    /** A peer that was not heard for this long is not counted as present. */
    livenessMs: 3 * heartbeatMs,
    /** The stagger between successive candidates. */
    candidateStepMs: 150,
    /** How long to wait for positions before the candidates are ranked without the missing ones. */
    positionWaitMs: 60,
    /** How long an election may take. */
    electionMs: 400,
    /** How long the other monitors wait for a silent leader. */
    leaderTimeoutMs: 400,
    /** How long a write of the group state may take before it is sent again. */
    writeMs: 300,
    /** How long to wait after an attempt that could not succeed. */
    retryMs: 1000,
    /** How long a server may differ from the group state before it is corrected. */
    graceMs: 500,
    /** A longer gap between steps means that this process was suspended. */
    tiltTriggerMs,
    /** The probe interval while a switchover waits for its successor. */
    catchUpProbeMs: 4,
    /** How long before the lease expires fencing starts. */
    fenceLeadMs: lengthMs / 5,
    /** How early a periodic task may run, to share a wake-up with another. */
    slackMs: 25,
    /** Maximum interval between the ticks of a group that is awake. A slightly late one must not trigger tilt. */
    tickMs: Math.min(250, tiltTriggerMs / 2),
    /** Minimum interval between writes of the high-water mark. */
    highWaterMarkMs: 1000,
  };
}

/** How long a voter promises a lease of the configured length. */
export function promiseMs({ lease }: Pick<CoreConfig, 'lease'>): number {
  return lease.lengthMs + (lease.stopMs ?? 0);
}

/** Whether a safety rule applies. It always does, unless a simulation has disabled it (docs/internals/simulator.md). */
export function isRuleOn({ sabotage }: Pick<CoreConfig, 'sabotage'>, rule: string): boolean {
  return sabotage === undefined || !sabotage.has(rule);
}

export function isNeverPromoted({ neverPromoted }: CoreConfig, server: ServerId): boolean {
  return neverPromoted?.includes(server) === true;
}

export function clamp(value: number, low: number, high: number): number {
  return Math.min(high, Math.max(low, value));
}

/** The settings of one monitor of a small group, with short times: for simulations and examples. */
export function smallGroup(given: Partial<CoreConfig> & Pick<CoreConfig, 'self' | 'servers' | 'voters'>): CoreConfig {
  return {
    group: 'telemetry',
    quorum: Math.floor(given.voters.length / 2) + 1,
    downAfterMs: 1000,
    rebootAfterMs: 10_000,
    maxLagBytes: 1000,
    switchoverTimeoutMs: 500,
    actionTimeoutMs: 300,
    lease: { lengthMs: 1000, marginMs: 100 },
    hasVirtualAddress: false,
    minHealthyReplicas: 0,
    parallelSyncs: 3,
    unixOffsetMs: 0,
    ...given,
  };
}

/** The group without servers whose value is the cluster configuration (ADR 0079). No other can have this name. */
export const CLUSTER = '@cluster';

export function supportsLevel({ oldest, newest }: Levels, level: number): boolean {
  return oldest <= level && level <= newest;
}

/** The level in force, and that of a proposal, which any later leader must complete. */
export function levelsIn(groupState: GroupState | null): readonly number[] {
  return [groupState?.value?.level, groupState?.proposal?.level].filter((level) => level !== undefined);
}

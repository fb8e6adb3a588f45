// The failure detector: turns one monitor's probe results into evidence and an sdown verdict.

import { hasLasted, type Clock } from './timers.js';
import type { CoreConfig, Periods } from '../model/config.js';
import type { ServerId } from '../model/ids.js';
import type { Evidence } from '../model/message.js';
import type { Fault, Position, ProbeResult, ProcessReport, ServerReport } from '../model/report.js';
import type { Streak } from './tenure.js';
import { measured, type Recent } from './recent.js';

/** What one monitor knows of one server from its own probes. Times are monotonic ms. */
export interface ServerHealth {
  readonly server: ServerId;
  /** When this monitor began to probe the server. */
  readonly watchedSinceMs: number;
  /** The last report; kept when the server stops responding. */
  report: ServerReport | null;
  /** Its position in the report before that one; null if unknown. */
  earlierPosition: Position | null;
  /** The last lineage in which it was seen with a position that shows its data; null if there was none. */
  provenLineage: string | null;
  /** Its offsets as an unfenced master, oldest first, for `maxLagMs`. All are of one lineage. */
  progress: readonly Progress[];
  /** Whether it kept up with the writes of the master when it last reported. */
  isKeepingUp: boolean;
  /** When the server was last seen to have connected to its master. */
  linkedAtMs: number;
  /** Whether its master has closed its link, although the server still reports the link. */
  isDropped: boolean;
  /** In how many consecutive reports its master has listed no replica, while the server reported a link. */
  unlistedReports: number;
  /** When the server was last seen at any stage of a resynchronization. */
  resyncingAtMs: number;
  fault: { readonly kind: Fault; readonly detail: string } | null;
  /** When the last response of any kind came; null if none ever did. */
  answeredAtMs: number | null;
  /** Whether the server has confirmed that it was made a replica, and no report has come since. */
  isMadeReplica: boolean;
  /** Whether it was restarted as the master, and its data is not authoritative yet. */
  isRestarted: boolean;
  /** The offset up to which this process may have accepted writes as a master; 0 if it was never seen unfenced. */
  servedOffset: number;
  /** While it is a master that has lost data: when another server was last seen on its way to replace it. */
  expectedAtMs: number;
  /** Its latest restarts, each within `STABLE_MS` of the one before; null if none was seen. */
  restarts: Streak | null;
  /** How long its latest responses took. */
  took: Recent;
  /** When the server, as an unfenced master, began to refuse writes; null if it does not. */
  refusingSinceMs: number | null;
  /** When the last report came. */
  reportedAtMs: number | null;
  /** When the probe in progress was sent; null if there is none. At most one is in progress. */
  askedAtMs: number | null;
  nextProbeAtMs: number;
  /** Whether a full report is needed: then a ping is not enough. */
  isReportWanted: boolean;
  /** When the oldest unanswered probe was sent; null after a response. */
  unansweredSinceMs: number | null;
  /** The start and count of the current run of refused connections. */
  refusedSinceMs: number | null;
  refusals: number;
  loadingSinceMs: number | null;
  /** When the recorded master was first seen fenced; null if it is not. */
  fencedSinceMs: number | null;
  /** When the recorded master first reported the replica role; null if it does not. */
  mismatchSinceMs: number | null;
  /** Whether peers were already asked to probe the server since it stopped answering. */
  hasAlertedPeers: boolean;
  /** For the local server: what the host showed of its process while it did not respond; otherwise null. */
  process: ProcessReport | null;
  /** When the host was last asked for that. */
  inspectedAtMs: number;
  /** Whether the host has yet to answer. */
  isInspecting: boolean;
  /** When it was last known to be saving, loading or, as a replica, running a slow command. */
  atWorkAtMs: number;
  evidence: Evidence | null;
  isDown: boolean;
  downSinceMs: number | null;
  /** Whether there has been no response since this monitor was suspended. If so, a false `isDown` is meaningless. */
  isForgotten: boolean;
  /** When it was reported as down; null if it has been up since. A pause of this monitor does not change that. */
  downReportedAtMs: number | null;
}

/** How far a master had written at some time. */
export interface Progress {
  readonly atMs: number;
  readonly lineage: string;
  readonly offset: number;
}

/** A server that was never probed; the first probe is due immediately. */
export function newHealth(server: ServerId, now: number): ServerHealth {
  return {
    server,
    watchedSinceMs: now,
    report: null,
    earlierPosition: null,
    provenLineage: null,
    progress: [],
    isKeepingUp: false,
    fault: null,
    answeredAtMs: null,
    isMadeReplica: false,
    isRestarted: false,
    servedOffset: 0,
    expectedAtMs: Number.NEGATIVE_INFINITY,
    restarts: null,
    took: [],
    refusingSinceMs: null,
    reportedAtMs: null,
    askedAtMs: null,
    nextProbeAtMs: now,
    isReportWanted: true,
    unansweredSinceMs: null,
    refusedSinceMs: null,
    refusals: 0,
    loadingSinceMs: null,
    fencedSinceMs: null,
    mismatchSinceMs: null,
    hasAlertedPeers: false,
    process: null,
    inspectedAtMs: Number.NEGATIVE_INFINITY,
    isInspecting: false,
    linkedAtMs: Number.NEGATIVE_INFINITY,
    isDropped: false,
    unlistedReports: 0,
    resyncingAtMs: Number.NEGATIVE_INFINITY,
    atWorkAtMs: Number.NEGATIVE_INFINITY,
    evidence: null,
    isDown: false,
    downSinceMs: null,
    isForgotten: false,
    downReportedAtMs: null,
  };
}

/** The current time and settings. */
interface Moment extends Clock {
  readonly config: CoreConfig;
  readonly periods: Periods;
}

/** What else the monitor knows when it evaluates a server. */
export interface HealthContext {
  /** The monitor shares the host with the server: a refusal is proof. */
  readonly isLocalMonitor: boolean;
  /** When the server's local monitor said that its process is gone; null if it does not say so. */
  readonly provenGoneAtMs: number | null;
  /** The group state says that it is the master and nothing is being changed. */
  readonly isMaster: boolean;
  /**
   * Whether the local monitor has the promises that it needs to unfence the server. `fresh`: it is about to. `old`: it
   * has had enough time.
   */
  readonly lease: 'none' | 'fresh' | 'old';
  /**
   * How long its responses usually take, so that a slow network does not make it look silent. Needed only while a
   * response is missing.
   */
  readonly usualMs: number;
  /**
   * How long the disks of the voters may delay the first lease: the local monitor unfences nothing before that. Needed
   * only while the server is fenced.
   */
  readonly firstLeaseMs: number;
  /** Since when no monitor has heard the local monitor of this master, whose watchdog is armed; otherwise null. */
  readonly orphanedSinceMs: number | null;
  /** The server claims to be the master that this monitor knew, but it does not hold that master's data. */
  readonly hasLostData: boolean;
  /** Why the local monitor has abandoned this master; absent or null if it has not. */
  readonly abandonment?: Evidence | null;
}

export function onProbed(health: ServerHealth, result: ProbeResult, now: number): void {
  const askedAtMs = health.askedAtMs ?? now;
  health.askedAtMs = null;
  if (result.kind === 'silent' || result.kind === 'refused') {
    health.unansweredSinceMs ??= askedAtMs;
    health.refusedSinceMs = result.kind === 'refused' ? (health.refusedSinceMs ?? now) : null;
    health.refusals = result.kind === 'refused' ? health.refusals + 1 : 0;
    return;
  }
  health.answeredAtMs = now;
  health.took = measured(health.took, now - askedAtMs);
  health.unansweredSinceMs = null;
  health.refusedSinceMs = null;
  health.refusals = 0;
  health.hasAlertedPeers = false;
  health.isForgotten = false;
  if (result.kind === 'alive') return;
  health.loadingSinceMs = result.kind === 'loading' ? (health.loadingSinceMs ?? now) : null;
  health.fault = result.kind === 'faulty' ? { kind: result.fault, detail: result.detail } : null;
  if (result.kind !== 'answered') return;
  health.earlierPosition = health.report?.position ?? null;
  if (result.position !== null && hasStream(result)) health.provenLineage = result.position.lineage;
  health.servedOffset = servedOffsetOf(health, result);
  health.report = result;
  health.isMadeReplica = false;
  health.reportedAtMs = now;
  if (result.role === 'replica') health.isRestarted = false;
  const isRefusing = result.role === 'master' && result.refusal !== null;
  health.refusingSinceMs = isRefusing ? (health.refusingSinceMs ?? now) : null;
}

/** A Redis server that has started from an append-only file, or empty, reports no more than this offset. */
const UNSTREAMED_OFFSET = 1;

/** Whether the server's position stems from a replication stream, and not merely from the start of its process. */
export function hasStream({ position, upstream }: ServerReport): boolean {
  return (position?.offset ?? 0) > UNSTREAMED_OFFSET || upstream?.isLinked === true;
}

/** The offset of a fenced master grows too, by pings and expired keys. */
function servedOffsetOf({ report: before, servedOffset }: ServerHealth, report: ServerReport): number {
  const isSame = before?.instance === report.instance;
  const isOpen = ({ role, isFenced }: ServerReport): boolean => role === 'master' && isFenced !== true;
  if (isOpen(report) || (isSame && isOpen(before))) return report.position?.offset ?? 0;
  return isSame ? servedOffset : 0;
}

/** Updates `evidence` and `isDown`, and returns whether either changed. */
export function evaluateHealth(health: ServerHealth, from: HealthContext, at: Moment): boolean {
  const isMismatched = from.isMaster && health.report?.role === 'replica';
  health.mismatchSinceMs = isMismatched ? (health.mismatchSinceMs ?? at.now) : null;
  // A monitor that cannot read the server's state any more cannot know whether it is still fenced.
  const isSeen = from.isMaster && health.fault === null && from.abandonment !== 'restore';
  const isFenced = isSeen && health.report?.role === 'master' && health.report.isFenced === true;
  health.fencedSinceMs = isFenced && from.lease !== 'fresh' ? (health.fencedSinceMs ?? at.now) : null;
  const { evidence, isDown } = verdictOf(health, from, at);
  if (evidence === health.evidence && isDown === health.isDown) return false;
  health.downSinceMs = isDown ? (health.downSinceMs ?? at.now) : null;
  health.evidence = evidence;
  health.isDown = isDown;
  return true;
}

/** After this monitor was suspended, responses missed in the meantime do not count against the server. */
export function forgetSilence(health: ServerHealth, now: number): void {
  if (health.askedAtMs !== null) health.askedAtMs = now;
  health.unansweredSinceMs = null;
  health.refusedSinceMs = null;
  health.refusals = 0;
  health.nextProbeAtMs = now;
  health.isForgotten = true;
}

interface Verdict {
  readonly evidence: Evidence | null;
  readonly isDown: boolean;
}

function verdictOf(health: ServerHealth, from: HealthContext, at: Moment): Verdict {
  if (isProvenGone(health, from)) return { evidence: 'refused', isDown: true };
  if (health.refusals > 0) return refusalVerdict(health, from, at);
  const { downAfterMs, rebootAfterMs } = at.config;
  if (isMissing(health, at, downAfterMs + from.usualMs)) return { evidence: 'silent', isDown: true };
  // Its watchdog has stopped such a master, and nothing lets it continue.
  const isOrphaned = hasLasted(at, 'verdict', from.orphanedSinceMs, downAfterMs + from.usualMs);
  if (isMissing(health, at, suspicionMs(at.config) + from.usualMs)) {
    // A master that was down only for lack of a lease is not lost because a response is late.
    return { evidence: 'silent', isDown: isOrphaned || (health.isDown && health.evidence !== 'fenced') };
  }
  const { abandonment = null } = from;
  if (abandonment !== null) return { evidence: abandonment, isDown: true };
  if (health.loadingSinceMs !== null)
    return { evidence: 'loading', isDown: hasLasted(at, 'verdict', health.loadingSinceMs, rebootAfterMs) };
  if (from.hasLostData) return { evidence: 'refused', isDown: true };
  if (health.fencedSinceMs !== null) {
    // The local monitor has had the lease and still has not unfenced the server, so the cause lies elsewhere.
    const evidence = from.lease === 'old' ? 'unfence-failed' : 'fenced';
    const isLasting = hasLasted(at, 'verdict', health.fencedSinceMs, downAfterMs + from.firstLeaseMs);
    return { evidence, isDown: isOrphaned || isLasting };
  }
  if (health.mismatchSinceMs === null) return { evidence: null, isDown: false };
  return { evidence: 'role-mismatch', isDown: hasLasted(at, 'verdict', health.mismatchSinceMs, downAfterMs) };
}

/** The local monitor's report counts only until the server responds to this monitor again. */
function isProvenGone(health: ServerHealth, from: HealthContext): boolean {
  return from.provenGoneAtMs !== null && (health.answeredAtMs === null || health.answeredAtMs < from.provenGoneAtMs);
}

function refusalVerdict(health: ServerHealth, from: HealthContext, at: Moment): Verdict {
  const lastedMs = at.now - (health.refusedSinceMs ?? at.now);
  const isProof = from.isLocalMonitor || (health.refusals >= 2 && lastedMs >= at.periods.refusalGapMs);
  return { evidence: 'refused', isDown: isProof || isMissing(health, at, at.config.downAfterMs + from.usualMs) };
}

/** How long the server has been unresponsive. */
export function missingMs(health: ServerHealth, now: number): number {
  return now - (health.unansweredSinceMs ?? health.askedAtMs ?? now);
}

/** Whether the server has been unresponsive for more than `ms`. */
export function isMissing(health: ServerHealth, clock: Clock, ms: number): boolean {
  return hasLasted(clock, 'response', health.unansweredSinceMs ?? health.askedAtMs, ms);
}

/** The delay after which an unresponsive server is suspect, and peers are asked to probe it. */
export function suspicionMs(config: CoreConfig): number {
  return Math.min(100, config.downAfterMs / 4);
}

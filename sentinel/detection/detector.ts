// The failure detector: turns one monitor's probe results into evidence and an sdown verdict.

import type { EventData } from '../model/event.js';
import type { ServerHealth } from '../state/health.js';
import { hasLasted, type Clock } from '../state/timers.js';
import type { CoreConfig, Periods } from '../model/config.js';
import type { Evidence } from '../model/message.js';
import type { ProbeResult, ServerReport } from '../model/report.js';
import { measured } from '../model/recent.js';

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

/** The event for a change of `isDown`. */
export function healthEvent({ server, isDown, evidence }: ServerHealth): EventData {
  return isDown ? { kind: 'serverDown', server, evidence: evidence ?? 'silent' } : { kind: 'serverUp', server };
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

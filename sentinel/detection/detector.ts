// The failure detector: turns one monitor's probe results into evidence and an sdown verdict.

import type { CoreConfig, Periods } from '../model/config.js';
import type { EventData } from '../model/event.js';
import type { Evidence } from '../model/message.js';
import { measured } from '../model/recent.js';
import type { ProbeResult, ServerReport } from '../model/report.js';
import type { ServerHealth } from '../state/health.js';
import { hasLasted, NEVER, type Clock } from '../state/timers.js';

/** The current time and settings. */
interface Moment extends Clock {
  readonly config: CoreConfig;
  readonly periods: Periods;
}

/** What else the monitor knows when it evaluates a server. A watched group knows only the first. */
export interface HealthContext {
  /** The monitor shares the host with the server: a refusal is proof. */
  readonly isLocalMonitor: boolean;
  /** When the server's local monitor said that its process is gone; null if it does not say so. */
  readonly provenGoneAtMs?: number | null;
  /** The group state says that it is the master and nothing is being changed. */
  readonly isMaster?: boolean;
  /** Whether the local monitor has the promises to unfence the server. `fresh`: it is about to. `old`: it has had time. */
  readonly lease?: 'none' | 'fresh' | 'old';
  /** How long its responses usually take, so that a slow network does not make it look silent. */
  readonly usualMs?: number;
  /** How long the disks of the voters may delay the first lease: the local monitor unfences nothing before that. */
  readonly firstLeaseMs?: number;
  /** Since when no monitor has heard the local monitor of this master, whose watchdog is armed; otherwise null. */
  readonly orphanedSinceMs?: number | null;
  /** The server claims to be the master that this monitor knew, but it does not hold that master's data. */
  readonly hasLostData?: boolean;
  /** Why the local monitor has abandoned this master; null if it has not. */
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

function verdictOf(health: ServerHealth, from: HealthContext, at: Moment): Pick<ServerHealth, 'evidence' | 'isDown'> {
  const { provenGoneAtMs, usualMs = 0, firstLeaseMs = 0, orphanedSinceMs = null, abandonment = null } = from;
  const { downAfterMs, rebootAfterMs } = at.config;
  // The local monitor's report counts only until the server responds to this monitor again.
  if ((health.answeredAtMs ?? NEVER) < (provenGoneAtMs ?? NEVER)) return { evidence: 'refused', isDown: true };
  if (health.refusals > 0) {
    const isRepeated = health.refusals >= 2 && at.now - (health.refusedSinceMs ?? at.now) >= at.periods.refusalGapMs;
    const isDown = from.isLocalMonitor || isRepeated || isMissing(health, at, downAfterMs + usualMs);
    return { evidence: 'refused', isDown };
  }
  if (isMissing(health, at, downAfterMs + usualMs)) return { evidence: 'silent', isDown: true };
  // Its watchdog has stopped such a master, and nothing lets it continue.
  const isOrphaned = hasLasted(at, 'verdict', orphanedSinceMs, downAfterMs + usualMs);
  if (isMissing(health, at, suspicionMs(at.config) + usualMs)) {
    // A master that was down only for lack of a lease is not lost because a response is late.
    return { evidence: 'silent', isDown: isOrphaned || (health.isDown && health.evidence !== 'fenced') };
  }
  if (abandonment !== null) return { evidence: abandonment, isDown: true };
  if (health.loadingSinceMs !== null)
    return { evidence: 'loading', isDown: hasLasted(at, 'verdict', health.loadingSinceMs, rebootAfterMs) };
  if (from.hasLostData) return { evidence: 'refused', isDown: true };
  if (health.fencedSinceMs !== null) {
    // The local monitor has had the lease and still has not unfenced the server, so the cause lies elsewhere.
    const evidence = from.lease === 'old' ? 'unfence-failed' : 'fenced';
    const isLasting = hasLasted(at, 'verdict', health.fencedSinceMs, downAfterMs + firstLeaseMs);
    return { evidence, isDown: isOrphaned || isLasting };
  }
  if (health.mismatchSinceMs === null) return { evidence: null, isDown: false };
  return { evidence: 'role-mismatch', isDown: hasLasted(at, 'verdict', health.mismatchSinceMs, downAfterMs) };
}

/** How long the server has been unresponsive. */
export function missingMs(health: ServerHealth, now: number): number {
  return now - (health.unansweredSinceMs ?? health.askedAtMs ?? now);
}

/** Whether the server has been unresponsive for more than `ms`. */
export function isMissing(health: ServerHealth, clock: Clock, ms: number): boolean {
  return hasLasted(clock, 'response', health.unansweredSinceMs ?? health.askedAtMs, ms);
}

/** The delay after which an unresponsive server is suspect. */
export function suspicionMs(config: CoreConfig): number {
  return Math.min(100, config.downAfterMs / 4);
}

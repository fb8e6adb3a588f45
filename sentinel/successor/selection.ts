// Pure rules for which servers are eligible for promotion and how they rank.

import type { ServerId } from '../model/ids.js';
import { lagBehind, reachIn, type Position } from '../model/position.js';
import type { ServerReport } from '../model/report.js';
import type { Unfit } from '../model/request.js';

/** One server as a possible successor of the master. */
export interface Candidate {
  readonly server: ServerId;
  readonly report: ServerReport | null;
  /** Whether its report is recent enough to trust. */
  readonly isReachable: boolean;
  /** Zero-based index in the operator's order. */
  readonly place: number;
  /** Whether a majority of the voters reaches it, as clients will have to. */
  readonly isReachableByMajority: boolean;
  /** Whether its local monitor can promote it. */
  readonly isControllable: boolean;
  /** Whether its local monitor can get a lease, to unfence it. */
  readonly isGuarded: boolean;
  readonly isDrained?: boolean;
  /** Whether the configuration bars it from becoming the master. */
  readonly isBarred?: boolean;
  /** Whether it has failed as the master recently, and will probably do so again. */
  readonly hasFailedRecently?: boolean;
}

/** The conditions that a successor must meet. */
export interface Rules {
  /** The highest known position of the old master; null if none is known. */
  readonly highWaterMark: Position | null;
  /** How far a successor may be behind the high-water mark, in bytes. */
  readonly maxLagBytes: number;
  /** How long a replica's link to the old master may have been down. */
  readonly maxLinkDownMs: number;
  /** Too few servers respond to be sure that one of them has every acknowledged write. */
  readonly isUnconfirmed?: boolean;
  /** A switchover: the master is up, so every successor will receive all its writes. */
  readonly isPlanned?: boolean;
  /** The failed master that awaits a manual rejoin. */
  readonly failed?: ServerId | null;
}

/** Why a server is ineligible, with the exceeded limit if there is one. */
export type Exclusion =
  | { readonly unfit: 'too-far-behind'; readonly missingBytes: number; readonly allowedBytes: number }
  | { readonly unfit: 'link-down-too-long'; readonly downMs: number; readonly allowedMs: number }
  | { readonly unfit: Exclude<Unfit, 'too-far-behind' | 'link-down-too-long'> };

/** Why a server cannot be the successor; null if it can. */
export function exclusion(candidate: Candidate, rules: Rules): Exclusion | null {
  const [{ report }, { highWaterMark, maxLagBytes: allowedBytes, maxLinkDownMs: allowedMs }] = [candidate, rules];
  if (candidate.isBarred === true) return { unfit: 'never-promote' };
  if (!candidate.isReachable || report === null) return { unfit: 'unreachable' };
  if (!candidate.isControllable) return { unfit: 'no-monitor' };
  if (candidate.server === rules.failed) return { unfit: 'failed' };
  if (report.priority === 0) return { unfit: 'priority-0' };
  if (report.isUnpromotable === true) return { unfit: 'unpromotable' };
  if (report.upstream?.isSyncing === true) return { unfit: 'never-synced' };
  if (isUnproven(report, highWaterMark)) return { unfit: report.hasData === false ? 'never-synced' : 'unknown-age' };
  const [missing, downMs] = [missingBytes(report, highWaterMark), linkDownMs(report)];
  if (missing > allowedBytes) return { unfit: 'too-far-behind', missingBytes: missing, allowedBytes };
  if (downMs > allowedMs) return { unfit: 'link-down-too-long', downMs, allowedMs };
  return rules.isUnconfirmed === true ? { unfit: 'unconfirmed' } : null;
}

/**
 * The eligible servers, best first. Those that could serve come first: clients reach them, they would accept writes, and
 * they have a local monitor. Among these a failover takes the one with the most writes, and preferences only break ties.
 * In a switchover every successor receives all writes, so preferences come before position.
 */
export function rank(candidates: readonly Candidate[], given: Rules): readonly Candidate[] {
  const rules = rulesAmong(candidates, given);
  const fit = candidates.filter((candidate) => exclusion(candidate, rules) === null);
  const latest = latestPosition(fit, rules.highWaterMark);
  return fit.toSorted((a, b) => compare(a, b, latest, rules.isPlanned === true));
}

/**
 * The server from which the successor must fetch writes before its promotion, or null: the most advanced one that is
 * ahead of it, eligible or not. A fenced master counts, because an earlier attempt may have made a replica one.
 */
export function sourceAmong(
  candidates: readonly Candidate[],
  successor: Candidate,
  highWaterMark: Position | null,
): Candidate | null {
  const holders = candidates.filter(
    ({ isReachable, report }) =>
      isReachable &&
      (report?.role === 'replica' ? report.upstream?.isSyncing !== true : report?.isFenced === true) &&
      extendsData(report, successor.report),
  );
  const latest = latestPosition([successor, ...holders], highWaterMark);
  const [best] = holders.toSorted((a, b) => reachOf(b, latest) - reachOf(a, latest) || a.place - b.place);
  return best !== undefined && reachOf(best, latest) > reachOf(successor, latest) ? best : null;
}

/** Whether the first server has every write of the other, and more. */
function extendsData(report: ServerReport | null, other: ServerReport | null): boolean {
  const [own, theirs] = [report?.position ?? null, other?.position ?? null];
  return own !== null && theirs !== null && (lagBehind(own, theirs) ?? 0) > 0 && isAhead(report, other);
}

/**
 * Link downtime is only a proxy for the age of the data, and a restarted replica forgets it. It therefore does not
 * exclude a server that is ahead of an eligible one.
 */
export function rulesAmong(candidates: readonly Candidate[], rules: Rules): Rules {
  const fit = candidates.filter((candidate) => exclusion(candidate, rules) === null);
  const ahead = candidates.filter(({ report }) => fit.some((each) => isAhead(report, each.report)));
  return { ...rules, maxLinkDownMs: Math.max(rules.maxLinkDownMs, ...ahead.map(({ report }) => linkDownMs(report))) };
}

function isAhead(report: ServerReport | null, other: ServerReport | null): boolean {
  const [own, theirs] = [report?.position ?? null, other?.position ?? null];
  return own !== null && theirs !== null && own.offset > theirs.offset && lagBehind(theirs, own) === 0;
}

/**
 * The most advanced position that descends from the high-water mark. A restarted master starts a new lineage while the
 * mark may still be in the old one, so only the replicas show how far the new lineage reached.
 */
function latestPosition(candidates: readonly Candidate[], highWaterMark: Position | null): Position | null {
  if (highWaterMark === null) return null;
  const later = candidates
    .flatMap(({ report }) => report?.position ?? [])
    .filter((each) => lagBehind(highWaterMark, each) === 0);
  return later.toSorted((a, b) => b.offset - a.offset || (a.lineage < b.lineage ? -1 : 1))[0] ?? highWaterMark;
}

function compare(a: Candidate, b: Candidate, latest: Position | null, isPlanned: boolean): number {
  const byData = reachOf(b, latest) - reachOf(a, latest);
  const byFailure = Number(a.hasFailedRecently === true) - Number(b.hasFailedRecently === true);
  return (
    Number(b.isReachableByMajority) - Number(a.isReachableByMajority) ||
    Number(isRefusing(a)) - Number(isRefusing(b)) ||
    (isPlanned ? byFailure : 0) ||
    Number(b.isGuarded) - Number(a.isGuarded) ||
    (isPlanned ? 0 : byData || byFailure) ||
    Number(a.isDrained === true) - Number(b.isDrained === true) ||
    priorityOf(a) - priorityOf(b) ||
    Number(a.report?.hasBacklog === true) - Number(b.report?.hasBacklog === true) ||
    byData ||
    a.place - b.place ||
    (a.server < b.server ? -1 : Number(a.server > b.server))
  );
}

/** Whether the server would refuse writes as a master, for a reason other than a lack of replicas. */
export function isRefusing({ report }: Pick<Candidate, 'report'>): boolean {
  return report !== null && report.refusal !== null && report.refusal !== 'few-replicas';
}

/**
 * Whether there is no evidence that the server has the master's data: it shares no lineage with the high-water mark, or
 * has never connected.
 */
function isUnproven(report: ServerReport, highWaterMark: Position | null): boolean {
  if (highWaterMark !== null && report.position !== null) return lagBehind(highWaterMark, report.position) === null;
  return report.upstream !== null && report.upstream.downMs === null;
}

function linkDownMs(report: ServerReport | null): number {
  return report?.upstream?.downMs ?? 0;
}

/** How many bytes of the old master's writes the server is missing; 0 where a position is unknown. */
export function missingBytes(report: ServerReport | null, highWaterMark: Position | null): number {
  const position = report?.position ?? null;
  return highWaterMark === null || position === null
    ? 0
    : (lagBehind(highWaterMark, position) ?? Number.POSITIVE_INFINITY);
}

function priorityOf(candidate: Candidate): number {
  return candidate.report?.priority ?? Number.MAX_SAFE_INTEGER;
}

/** How much of the old master's lineage the server holds. Writes after its own lineage forked do not count. */
function reachOf(candidate: Candidate, latest: Position | null): number {
  const position = candidate.report?.position ?? null;
  if (position === null) return 0;
  return latest === null ? position.offset : (reachIn(latest, position) ?? 0);
}

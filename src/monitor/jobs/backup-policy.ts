// Where and when backups are taken and verified, and which are kept. Every monitor derives the same from the same
// reports. If their views differ for a moment, the worst outcome is one backup too many.

import {
  hostOf,
  type GroupSnapshot,
  type MonitorId,
  type Restore,
  type ServerSnapshot,
} from '../../../sentinel/index.js';
import type { BackupSummary, BackupsDocument } from '../../api/backups.js';
import { isDrained, isServing } from '../../api/group-status.js';
import type { JobRequest } from '../../api/job.js';
import type { BackupSettings } from '../../config/file/schema.js';
import type { Backup } from '../../engines/contract/jobs.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { isoTime, toSeconds } from '../../platform/values/times.js';
import type { Attempt, BackupReport } from './backup-reports.js';

export interface BackupFacts {
  readonly group: string;
  readonly settings: BackupSettings;
  readonly method: BackupsDocument['method'];
  /** Whether only the master can be backed up. */
  readonly needsMaster: boolean;
  readonly reports: ReadonlyMap<MonitorId, BackupReport>;
  /** What `knownBackups` makes of the reports. */
  readonly backups: readonly KnownBackup[];
  readonly nowUnixMs: number;
}

export interface KnownBackup extends Backup {
  readonly verification: Attempt | undefined;
}

/** The delay before a host tries again. */
const RETRY_MS = 5 * 60_000;
const MAX_CLOCK_SKEW_MS = 5 * 60_000;
/** How long a check of the archive counts. The hosts repeat it every minute. */
const CHECKED_MS = 5 * 60_000;
const DEFAULT_KEEP = 7;
/** How long the data that a restore has replaced is kept at least. */
const MIN_SAVED_MS = 7 * 24 * 3_600_000;

/** Oldest first. All hosts see the same repository, so its latest listing counts. */
export function knownBackups(method: BackupFacts['method'], reports: BackupFacts['reports']): readonly KnownBackup[] {
  const all = [...reports.values()].toSorted((a, b) => a.listedUnixMs - b.listedUnixMs);
  const listed = (method === 'repository' ? all.slice(-1) : all).flatMap(({ backups }) => backups);
  // Not every host can see a gap.
  const gaps = new Map(all.flatMap(({ backups }) => backups.flatMap(({ id, gap }) => (gap ? [[id, { gap }]] : []))));
  return [...new Map(listed.map((backup) => [backup.id, { ...backup, ...gaps.get(backup.id) }])).values()]
    .map((backup) => ({ ...backup, verification: latest(all.map(({ verifications }) => verifications[backup.id])) }))
    .toSorted((a, b) => a.startedUnixMs - b.startedUnixMs);
}

/** The servers that could be backed up, best first: replicas from the end of the order, and then the master. */
export function sourcesIn({ servers, order }: GroupSnapshot): readonly ServerSnapshot[] {
  const rank = ({ role, server }: ServerSnapshot): number => (role === 'master' ? 1 : -order.indexOf(server));
  const isUsable = (server: ServerSnapshot): boolean =>
    server.role === 'master' ? !server.isSdown && !server.isOdown : server.role === 'replica' && isServing(server);
  return servers.filter(isUsable).toSorted((a, b) => rank(a) - rank(b));
}

/** The host that takes the next backup. One that has failed since the last backup gives way to the others. */
export function nextHost(facts: BackupFacts, snapshot: GroupSnapshot): MonitorId | undefined {
  const sinceUnixMs = newest(facts)?.finishedUnixMs ?? 0;
  const failedAt = (host: MonitorId): number => {
    const { problem = null, atUnixMs = 0 } = facts.reports.get(host)?.attempt ?? {};
    return problem !== null && atUnixMs > sinceUnixMs ? atUnixMs : 0;
  };
  return hostsFor(facts, snapshot).toSorted((a, b) => failedAt(a) - failedAt(b))[0];
}

function hostsFor({ settings, method, needsMaster }: BackupFacts, snapshot: GroupSnapshot): readonly MonitorId[] {
  const sources = sourcesIn(snapshot).filter(({ role }) => !needsMaster || role === 'master');
  const live = snapshot.monitors.flatMap(({ monitor, isLive }) => (isLive ? monitor : [])).toSorted();
  const beside = sources.flatMap(({ server }) => live.filter((monitor) => hostOf(monitor) === hostOf(server)));
  const isWanted = (monitor: MonitorId): boolean => splitAddress(monitor).host === settings.host;
  const remote =
    method === 'repository' || sources.length === 0 ? [] : live.filter((each) => isWanted(each) || beside.length === 0);
  const rank = (monitor: MonitorId): number => (isDrained(snapshot, monitor) ? 2 : Number(!isWanted(monitor)));
  return [...beside, ...remote].toSorted((a, b) => rank(a) - rank(b));
}

/** What the schedule asks of this monitor now. The snapshot is costly, and rarely needed. */
export function dueJob(facts: BackupFacts, snapshotOf: () => GroupSnapshot): JobRequest | null {
  const { settings, reports, method, nowUnixMs } = facts;
  const { interval, verify_interval = interval } = settings;
  const isDue = (lastUnixMs: number, everyMs: number | undefined): boolean =>
    everyMs !== undefined && lastUnixMs < nowUnixMs - ((nowUnixMs - settings.at) % everyMs);
  const last = newest(facts);
  const verified = latest(facts.backups.map(({ verification }) => verification));
  const needsBackup = last?.gap !== undefined || isDue(last?.startedUnixMs ?? 0, interval);
  const isUnverified = last !== undefined && last.verification === undefined && settings.verify && canVerify(facts);
  const needsProof =
    isUnverified &&
    last.gap === undefined &&
    (verify_interval === interval ? interval !== undefined : isDue(verified?.atUnixMs ?? 0, verify_interval));
  if (!needsBackup && !needsProof) return null;
  const snapshot = snapshotOf();
  const { self, monitors, hasQuorum } = snapshot;
  const isIdle = monitors.every(({ monitor, isLive }) => !isLive || reports.get(monitor)?.isBusy === false);
  if (!hasQuorum || !isIdle || restoreIn(snapshot) !== undefined) return null;
  const holds = (host: MonitorId): boolean =>
    method === 'repository' || reports.get(host)?.backups.some(({ id }) => id === last?.id) === true;
  const verifier = needsProof ? hostsFor({ ...facts, needsMaster: false }, snapshot).find(holds) : undefined;
  if (verifier !== undefined) return verifier === self ? { kind: 'verify', backup: last?.id } : null;
  const { problem = null, atUnixMs = 0 } = reports.get(self)?.attempt ?? {};
  const mustWait = problem !== null && Math.abs(nowUnixMs - atUnixMs) < RETRY_MS;
  return needsBackup && !mustWait && nextHost(facts, snapshot) === self ? { kind: 'backup' } : null;
}

export function canVerify({ method, settings }: BackupFacts): boolean {
  return method !== 'command' || settings.verify_command.length > 0;
}

export function restoreIn({ notes }: GroupSnapshot): Restore | undefined {
  return notes.find((note) => note.kind === 'restoring');
}

/** Whether Quorate, rather than the repository, removes old backups. */
export function expires({ method, settings }: BackupFacts): boolean {
  return method !== 'repository' || (settings.keep ?? settings.max_age) !== undefined;
}

/** The limits with their defaults. One that does not apply is infinite. */
export function retentionOf({ keep, max_age }: BackupFacts['settings']): { keep: number; maxAgeMs: number } {
  const unlimited = Number.POSITIVE_INFINITY;
  return { keep: keep ?? (max_age === undefined ? DEFAULT_KEEP : unlimited), maxAgeMs: max_age ?? unlimited };
}

/** Only later good backups push one out, and the last verified one stays. So no failure removes a good backup. */
export function expiredBackups(facts: BackupFacts): readonly string[] {
  const { interval, verify, verify_interval } = facts.settings;
  const { keep, maxAgeMs } = retentionOf(facts.settings);
  if (!expires(facts) || lastFailure(facts) !== undefined) return [];
  const all = facts.backups.filter((backup) => isPast(backup, facts));
  const good = all.filter(isGood);
  const failed = all.filter((backup) => !isGood(backup) && backup.problem === null && backup.type !== 'saved');
  const isPushedOutBy = (later: readonly Backup[], { startedUnixMs }: Backup): boolean =>
    startedUnixMs < Math.max(later.at(-keep)?.startedUnixMs ?? 0, (later.at(-1)?.startedUnixMs ?? 0) - maxAgeMs);
  // A repository keeps everything after its oldest backup, so one that was verified once must not stay for ever.
  const isProofKept = facts.method !== 'repository' || (verify && (verify_interval ?? interval) !== undefined);
  const proven = good.findLast(({ verification }) => isProofKept && verification !== undefined);
  const isProtected = (backup: KnownBackup): boolean =>
    backup === proven || (backup.type === 'saved' && facts.nowUnixMs - backup.startedUnixMs < MIN_SAVED_MS);
  // A verification may fail for lack of memory, so those backups get the same limits among themselves.
  const isExpired = (backup: KnownBackup): boolean =>
    isPushedOutBy(good, backup) || (isPushedOutBy(failed, backup) && failed.includes(backup));
  return all.filter((backup) => isExpired(backup) && !isProtected(backup)).map(({ id }) => id);
}

/** Undefined if there is nothing to say. */
export function backupSummary(facts: BackupFacts): BackupSummary | undefined {
  const good = facts.backups.filter((backup) => isGood(backup) && isPast(backup, facts));
  const [problem, { interval = null }] = [problemOf(facts), facts.settings];
  if (good.length === 0 && problem === null && interval === null) return undefined;
  const timeOf = (backup: Backup | undefined) => (backup === undefined ? null : isoTime(backup.startedUnixMs));
  const isContinuous = newest(facts)?.gap === undefined && whyUnchecked(facts) === null;
  return {
    last_good_at: timeOf(good.at(-1)),
    last_verified_at: timeOf(good.findLast(({ verification }) => isContinuous && verification !== undefined)),
    interval_seconds: toSeconds(interval),
    problem,
  };
}

/** Without a schedule, the operator has seen the failure of their command. */
function problemOf(facts: BackupFacts): string | null {
  const { group, settings, nowUnixMs } = facts;
  const { gap } = newest(facts) ?? {};
  if (gap !== undefined) {
    const { problem = null } = lastFailure(facts) ?? {};
    const next = problem === null ? 'A new backup is about to be taken' : `A new backup has failed ${problem}`;
    return `${group} cannot be restored up to now: ${gap}. ${next}. See the master's log for the cause.`;
  }
  const failure = settings.interval === undefined ? undefined : lastFailure(facts);
  if (failure !== undefined)
    return `The backup of ${group} failed at ${isoTime(failure.atUnixMs)}: ${failure.problem}.`;
  const tried = facts.backups.findLast(({ verification }) => verification !== undefined);
  const reason = tried?.verification?.problem ?? null;
  if (reason !== null) return `The verification of backup ${tried?.id} of ${group} failed: ${reason}.`;
  const unchecked = whyUnchecked(facts);
  if (unchecked !== null) return `No host can confirm that ${group} can be restored up to now: ${unchecked}.`;
  for (const [host, { archive, obstacle }] of facts.reports)
    if (obstacle?.isRepeated === true && isRecent(archive, facts))
      return `${group} cannot be backed up on ${hostOf(host)}: ${obstacle.text}.`;
  const lastUnixMs = newest(facts)?.startedUnixMs ?? nowUnixMs;
  const isOverdue = nowUnixMs - lastUnixMs > 2 * (settings.interval ?? Number.POSITIVE_INFINITY);
  return isOverdue ? `${group} has not been backed up since ${isoTime(lastUnixMs)}.` : null;
}

/** Null if a host has just seen the archive lead to the present, or if there is no backup to lead from. */
function whyUnchecked(facts: BackupFacts): string | null {
  if (facts.method !== 'repository' || newest(facts) === undefined) return null;
  const recent = [...facts.reports.values()].map(({ archive }) => archive).filter((each) => isRecent(each, facts));
  if (recent.some(({ problem }) => problem === null)) return null;
  return latest(recent)?.problem ?? 'the archive has not been checked for five minutes. See ts backup list';
}

function isRecent(check: Attempt | null, { nowUnixMs }: BackupFacts): check is Attempt {
  return check !== null && Math.abs(nowUnixMs - check.atUnixMs) < CHECKED_MS;
}

function lastFailure(facts: BackupFacts): Attempt | undefined {
  const attempt = latest([...facts.reports.values()].map((report) => report.attempt));
  return attempt?.problem === null || (attempt?.atUnixMs ?? 0) < (newest(facts)?.startedUnixMs ?? 0)
    ? undefined
    : attempt;
}

function newest(facts: BackupFacts): KnownBackup | undefined {
  return facts.backups.findLast(
    (backup) => backup.type !== 'saved' && backup.problem === null && isPast(backup, facts),
  );
}

/** A backup from a host whose clock was far ahead must neither stop the schedule nor make the others look old. */
function isPast({ startedUnixMs }: Backup, { nowUnixMs }: BackupFacts): boolean {
  return startedUnixMs < nowUnixMs + MAX_CLOCK_SKEW_MS;
}

function isGood({ type, problem, verification }: KnownBackup): boolean {
  return type !== 'saved' && (problem ?? verification?.problem ?? null) === null;
}

function latest(attempts: readonly (Attempt | null | undefined)[]): Attempt | undefined {
  return attempts.flatMap((attempt) => attempt ?? []).toSorted((a, b) => b.atUnixMs - a.atUnixMs)[0];
}

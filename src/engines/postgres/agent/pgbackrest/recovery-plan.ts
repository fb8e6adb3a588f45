// Chooses the backup and the timeline from which the data of a given time can be recovered. pgBackRest goes by the time
// alone, and may pick a backup on a timeline that a failover or an earlier restore has abandoned.

import { isoTime } from '../../../../platform/values/times.js';
import { isTime } from '../../../contract/jobs.js';
import { ancestryOf, type Timeline } from '../../sql/timeline.js';
import { UNUSED_TIMELINE } from '../server/files.js';
import type { StoredBackup } from './repository.js';

export interface RecoveryPlan {
  readonly backup: StoredBackup;
  readonly timeline: number;
}

/** History files by timeline, in ascending order. */
type Histories = ReadonlyMap<number, string>;

/** pgBackRest records the end of a backup in whole seconds. */
const ROUNDING_MS = 1000;

/** `name` is a backup's ID, a time, or `latest`. `current` is the group's timeline. Throws if nothing can serve it. */
export function planRecovery(
  name: string,
  backups: readonly StoredBackup[],
  histories: Histories,
  current: number,
): RecoveryPlan {
  if (name !== 'latest' && !isTime(name)) {
    const backup = backups.find(({ id }) => id === name);
    if (backup?.problem !== null) throw new Error(backup?.problem ?? `the repository has no backup ${name}`);
    return { backup, timeline: backup.timeline };
  }
  const unixMs = name === 'latest' ? Number.POSITIVE_INFINITY : Date.parse(name);
  const timeline = timelineAt(unixMs, current, histories);
  const ancestry = ancestryOf(timeline, histories.get(timeline) ?? '');
  const backup = lastOnPath(
    backups.filter((each) => each.finishedUnixMs + ROUNDING_MS <= unixMs),
    ancestry,
  );
  if (backup === undefined) throw new Error(`no backup leads to ${name}: see ts backup list`);
  return { backup, timeline };
}

/** The newest usable backup from which WAL leads to the first of these timelines. */
export function lastOnPath(backups: readonly StoredBackup[], ancestry: readonly Timeline[]): StoredBackup | undefined {
  const isAncestor = ({ timeline, offset }: StoredBackup): boolean =>
    ancestry.some(({ number }, index) => number === timeline && offset <= (ancestry[index - 1]?.begin ?? offset));
  return backups.findLast((backup) => backup.problem === null && isAncestor(backup));
}

/**
 * The highest in the repository, among the master's `ancestry` if that is known: a discarded restore may have left a
 * higher one. A timeline that began before archiving did has no history file.
 */
export function latestTimeline(
  backups: readonly StoredBackup[],
  histories: Histories,
  ancestry: readonly number[] | null = null,
): number {
  const used = [...histories].flatMap(([timeline, history]) => (history === UNUSED_TIMELINE ? [] : timeline));
  const known = [...used, ...backups.flatMap(({ timeline, problem }) => (problem === null ? timeline : []))];
  return Math.max(1, ...known.filter((timeline) => ancestry?.includes(timeline) ?? true));
}

/** Extends the reason in the last entry of a history file, which all later timelines inherit. */
export function withReplacement(history: string, replaced: number, unixMs: number): string {
  return `${history.trimEnd()}; replaces timeline ${replaced} at ${isoTime(unixMs)}\n`;
}

/** A time before a restore belongs to the history that it has replaced. So a restore that went too far can be corrected. */
function timelineAt(unixMs: number, timeline: number, histories: Histories): number {
  const [, replaced, at = ''] =
    [...(histories.get(timeline) ?? '').matchAll(/replaces timeline (\d+) at (\S+)/g)].at(-1) ?? [];
  return Date.parse(at) > unixMs && Number(replaced) < timeline
    ? timelineAt(unixMs, Number(replaced), histories)
    : timeline;
}

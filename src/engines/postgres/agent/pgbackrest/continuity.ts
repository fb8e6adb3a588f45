// Checks that the archive has all WAL since the last backup. PostgreSQL believes its archive command, and pgBackRest
// reports success for files that it drops at `archive-push-queue-max`.

import { errorMessage } from '../../../../platform/errors.js';
import type { Backup } from '../../../contract/jobs.js';
import { openLocal, using } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { isStreaming, readerOf } from '../../sql/facts.js';
import { ancestryOf, historyName, segmentName, segmentOffset, type WalLocation } from '../../sql/timeline.js';
import { progressOf, readProgress } from '../server/archive-status.js';
import { readControl } from '../server/run-program.js';
import { lastOnPath, latestTimeline } from './recovery-plan.js';
import type { Catalog, Repository } from './repository.js';

/** The WAL that should be in the archive. */
export interface ArchivedWal {
  readonly ancestry: WalLocation['ancestry'];
  /** The offset at which the first segment begins that may still be on its way. */
  readonly end: number;
  readonly segmentBytes: number;
}

/** Empty if a restore could reach the present, or if there is no backup. */
export type Continuity = Pick<Backup, 'gap' | 'unchecked'>;

/** Listings of directories that run at once. A stock sshd begins to refuse logins when ten are in progress. */
const BATCH = 3;

/** Never rejects. */
export async function checkContinuity(site: Site, repository: Repository, catalog: Catalog): Promise<Continuity> {
  if (!catalog.backups.some(({ problem }) => problem === null)) return {};
  try {
    const reported = await reportedWal(site, catalog);
    const wal = typeof reported === 'string' ? await listedWal(site, repository, catalog) : reported;
    const gap = wal === null ? null : await gapIn(wal, repository, catalog);
    if (gap !== null) return { gap };
    return typeof reported === 'string' ? { unchecked: `the end of the archive is unknown, because ${reported}` } : {};
  } catch (error) {
    return { unchecked: errorMessage(error).slice(0, 300) };
  }
}

/** Why a restore could not reach the end of this WAL, as a clause; null if it could. */
async function gapIn(wal: ArchivedWal, repository: Repository, catalog: Catalog): Promise<string | null> {
  const backup = lastOnPath(catalog.backups, wal.ancestry);
  if (backup === undefined) return `no backup leads to timeline ${wal.ancestry[0].number}`;
  const needed = segmentsSince(backup.offset, wal);
  const timeline = Number.parseInt(needed.at(-1)?.slice(0, 8) ?? '0', 16);
  const lacks = (name: string): string => `the archive lacks the WAL file ${name}, which follows backup ${backup.id}`;
  const directories = [...new Set(needed.map((name) => name.slice(0, 16)))];
  for (let index = 0; index < directories.length; index += BATCH) {
    const batch = directories.slice(index, index + BATCH);
    const found = new Set((await Promise.all(batch.map((each) => repository.segmentsIn(catalog, each)))).flat());
    const missing = needed.find((name) => batch.includes(name.slice(0, 16)) && !found.has(name));
    if (missing !== undefined) return lacks(missing);
  }
  const history = historyName(timeline);
  return timeline > backup.timeline && !(await repository.historyNames(catalog)).includes(history)
    ? lacks(history)
    : null;
}

/** A segment in which a timeline forks is read from the new timeline, which begins with a copy of it. */
export function segmentsSince(offset: number, { ancestry, end, segmentBytes }: ArchivedWal): readonly string[] {
  const names: string[] = [];
  for (let start = offset - (offset % segmentBytes); start < end; start += segmentBytes) {
    const timeline = ancestry.find(({ begin }) => begin < start + segmentBytes)?.number ?? 1;
    names.push(segmentName(timeline, start, segmentBytes));
  }
  return names;
}

/** What the master believes it has archived. Otherwise, why the local server does not know that. */
async function reportedWal(site: Site, { systemId, backups }: Catalog): Promise<ArchivedWal | string> {
  try {
    return await using(openLocal(site, { isReplication: true }), async (session) => {
      const reader = readerOf(session);
      const [facts, { ancestry, ...location }] = [await reader.facts(), await reader.location()];
      const segmentBytes = facts.segment_bytes;
      if (facts.archive_mode === 'off') return 'archive_mode is off';
      if (Number(location.systemId) !== systemId) return 'the repository belongs to another database';
      // A server that has yet to follow the latest timeline would blame each new backup for an old gap.
      const isBehind = ancestry[0].number < latestTimeline(backups, new Map());
      if (isBehind || (facts.is_standby && !isStreaming(facts))) return 'the server does not follow a master';
      const current = segmentName(ancestry[0].number, location.offset, segmentBytes);
      const { file, segment } = (await progressOf(session, current)) ?? readProgress(site);
      const index = ancestry.findIndex(({ number }) => number === Number.parseInt(segment.slice(0, 8), 16));
      if (index < 0) return 'the agent does not know how far the master has archived';
      // A lost master may have archived beyond the fork, and a history file is archived before its timeline's segments.
      const fork = ancestry[file === segment ? index - 1 : index]?.begin ?? Number.POSITIVE_INFINITY;
      const end = Math.min(segmentOffset(segment, segmentBytes), Math.floor(fork / segmentBytes) * segmentBytes);
      return { ancestry, end, segmentBytes };
    });
  } catch {
    return 'the server does not respond';
  }
}

/** Without a server, only a gap before the last archived file can be found. */
async function listedWal(site: Site, repository: Repository, catalog: Catalog): Promise<ArchivedWal | null> {
  const histories = await repository.histories(catalog);
  const timeline = latestTimeline(catalog.backups, histories);
  const last = await repository.lastSegment(catalog, timeline);
  const segmentBytes = await readControl(site).then(
    (control) => Number(control('Bytes per WAL segment')),
    () => 0,
  );
  if (last === undefined || !(segmentBytes > 0)) return null;
  const ancestry = ancestryOf(timeline, histories.get(timeline) ?? '');
  const isOnTimeline = last.startsWith(historyName(timeline).slice(0, 8));
  const fork = isOnTimeline ? Number.POSITIVE_INFINITY : ancestry[0].begin - (ancestry[0].begin % segmentBytes);
  return { ancestry, end: Math.min(segmentOffset(last, segmentBytes), fork), segmentBytes };
}

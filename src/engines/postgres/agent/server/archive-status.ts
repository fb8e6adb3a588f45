// The files that record which WAL has yet to reach the archive. A standby marks all WAL as archived when it receives it,
// so PostgreSQL alone never archives what a lost master has left. See ADR 0100.

import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { archiveGapFile, type Site } from '../../host/site.js';
import type { Facts } from '../../sql/facts.js';
import { firstValue, type Session } from '../../sql/session.js';
import { isSegmentName, offsetOf, segmentOffset } from '../../sql/timeline.js';
import { flush, replaceFile } from './files.js';

/** The master had archived all files with lower names. Both are empty if nothing is known. */
export interface ArchiveProgress {
  /** A segment or a history file. */
  readonly file: string;
  readonly segment: string;
}

/**
 * Suffixes in `pg_wal/archive_status`. `inherited` is ours, and PostgreSQL ignores it: a former master may have archived
 * the file already.
 */
const MARKERS = ['done', 'ready', 'inherited'] as const;
type Marker = (typeof MARKERS)[number];

export function readProgress(site: Site): ArchiveProgress {
  const [file = '', segment = ''] = readOrEmpty(progressFile(site)).split(' ');
  return { file, segment };
}

export async function saveProgress(site: Site, { file, segment }: ArchiveProgress): Promise<void> {
  const text = `${file} ${segment}`;
  if (text === readOrEmpty(progressFile(site))) return;
  // From now on, only the markers record what a promotion has inherited.
  await flush(statusDir(site));
  await replaceFile(progressFile(site), text);
}

/** Null unless the server is a primary. It must have begun the segment `current` before this call. */
export async function progressOf(session: Session, current: string): Promise<ArchiveProgress | null> {
  const oldest = async (form: string): Promise<string | null> =>
    firstValue(
      await session.query(`select least('${current}', min(substring(name from '^(${form})[.](?:ready|inherited)$') collate "C"))
        from pg_ls_dir('pg_wal/archive_status', true, false) as name having not pg_is_in_recovery()`),
    );
  const [history, segment] = [await oldest('[0-9A-F]{8}[.]history'), await oldest('[0-9A-F]{24}')];
  return history === null || segment === null ? null : { file: history < segment ? history : segment, segment };
}

export function forgetProgress(site: Site): void {
  rmSync(progressFile(site), { force: true });
}

/** Queues what the last master may not have archived, and records a gap if some of it is gone. Call it before a promotion. */
export function inheritBacklog(site: Site, { received, replayed, segment_bytes: segmentBytes }: Facts): void {
  const progress = readProgress(site);
  const names = readdirSync(join(site.dataDir, 'pg_wal')).toSorted();
  const segments = names.filter(isSegmentName);
  const beginOf = (name: string): number => segmentOffset(name, segmentBytes);
  const end = Math.max(offsetOf(received ?? '0/0'), offsetOf(replayed ?? '0/0'));
  // A timeline's last segment is incomplete, and the next timeline begins with a copy of it.
  const firsts = segments.filter((name, index) => name.slice(0, 8) !== segments[index - 1]?.slice(0, 8));
  const isSuperseded = (name: string) => firsts.some((first) => first > name && beginOf(first) <= beginOf(name));
  const isComplete = (name: string): boolean => beginOf(name) + segmentBytes <= end && !isSuperseded(name);
  const archivable = [...segments.filter(isComplete), ...names.filter((name) => name.endsWith('.history'))];
  const markers = readdirSync(statusDir(site));
  const backlog = new Set([...archivable.filter((each) => each >= progress.file), ...namesWith(markers, 'ready')]);
  for (const name of backlog) setMarkers(site, name, ['inherited', 'ready']);
  // Interrupted streaming leaves a segment without a marker. PostgreSQL would queue it much later, and retry for ever if
  // the archive refuses it.
  const marked = new Set([...backlog, ...MARKERS.flatMap((marker) => namesWith(markers, marker))]);
  for (const name of segments)
    if (!marked.has(name) && (isComplete(name) || isSuperseded(name))) setMarkers(site, name, ['done']);
  if (progress.segment !== '' && segments.every((name) => beginOf(name) > beginOf(progress.segment)))
    noteGap(site, progress.segment);
}

/** An earlier gap stays on record. */
export function noteGap(site: Site, name: string): void {
  if (readOrEmpty(archiveGapFile(site)) === '') writeFileSync(archiveGapFile(site), name);
}

/** The names of the WAL files that have this marker. */
export function markedAs(site: Site, marker: Marker): readonly string[] {
  return namesWith(readdirSync(statusDir(site)), marker);
}

function namesWith(markerFiles: readonly string[], marker: Marker): readonly string[] {
  const suffix = `.${marker}`;
  return markerFiles.flatMap((name) => (name.endsWith(suffix) ? name.slice(0, -suffix.length) : []));
}

export function hasMarker(site: Site, name: string, marker: Marker): boolean {
  return existsSync(markerFile(site, name, marker));
}

/** A primary retains a file that is neither `ready` nor `done`, and queues it when it would have removed it. */
export function setMarkers(site: Site, name: string, wanted: readonly Marker[]): void {
  for (const marker of MARKERS) if (!wanted.includes(marker)) removeMarker(site, name, marker);
  for (const marker of wanted) writeFileSync(markerFile(site, name, marker), '');
}

export function removeMarker(site: Site, name: string, marker: Marker): void {
  rmSync(markerFile(site, name, marker), { force: true });
}

function markerFile(site: Site, name: string, marker: Marker): string {
  return join(statusDir(site), `${name}.${marker}`);
}

function statusDir({ dataDir }: Site): string {
  return join(dataDir, 'pg_wal', 'archive_status');
}

function progressFile({ workDir }: Site): string {
  return join(workDir, 'archive-progress');
}

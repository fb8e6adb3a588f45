// Inspects the local WAL files, and records which timeline this server wrote as a primary.

import { rmSync, writeFileSync } from 'node:fs';
import { mkdtemp, open, rm, symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { errorMessage } from '../../../../platform/errors.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import type { Site } from '../../host/site.js';
import { ancestryOf, lsnOf, offsetOf } from '../../sql/timeline.js';
import { flush, historyFile, removeSegments, segmentsOf, timelinesIn } from './files.js';
import { runProgram } from './run-program.js';

export async function noteOwnTimeline(site: Site, timeline: number): Promise<void> {
  if (readOrEmpty(markerOf(site)) === String(timeline)) return;
  writeFileSync(markerOf(site), String(timeline));
  await flush(markerOf(site));
  await flush(site.workDir);
}

/** Call it before a rewind or a clone. */
export async function forgetOwnTimeline(site: Site): Promise<void> {
  rmSync(markerOf(site), { force: true });
  await flush(site.workDir);
}

/** Only if this holds may the server append to its WAL. */
export function endsOnOwnTimeline(site: Site): boolean {
  return readOrEmpty(markerOf(site)) === String(Math.max(...timelinesIn(site).withWal));
}

const END_OF_WAL = /could not find (?:a valid record|file)|error in WAL record/;

/** Whether the local WAL has the records that the `pg_waldump` options in `range` select. Rejects if unknown. */
export async function isInLocalWal(site: Site, timeline: number, range: readonly string[]): Promise<boolean> {
  const directory = await mkdtemp(join(site.workDir, 'own-wal-'));
  try {
    // `pg_waldump` reads the segment size from an arbitrary file, and fails on a preallocated one.
    for (const file of segmentsOf(site, timeline))
      if (await isWritten(file)) await symlink(file, join(directory, basename(file)));
    await runProgram(site, ['pg_waldump', '--quiet', '-p', directory, '-t', String(timeline), ...range]);
    return true;
  } catch (error) {
    if (END_OF_WAL.test(errorMessage(error))) return false;
    throw error;
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** Whether the local WAL has a complete record after `lsn`. Rejects if unknown. */
export async function hasWalAfter(site: Site, lsn: string): Promise<boolean> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  const [{ begin }] = ancestryOf(timeline, readOrEmpty(historyFile(site, timeline)));
  return offsetOf(lsn) < begin || isInLocalWal(site, timeline, ['-s', lsn, '-n', '1']);
}

/**
 * A standby streams a new timeline's first segment from its start. After a crash midway, PostgreSQL prefers that
 * partial segment to the old timeline's complete one, and may miss its checkpoint. The segment is therefore removed
 * unless it has a record of the new timeline; rejects if that is unknown. `reached` is the control file's timeline.
 */
export async function removeUnfinishedSwitch(site: Site, reached: number): Promise<void> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  if (timeline <= reached || segmentsOf(site, timeline).length !== 1) return;
  const [{ begin }] = ancestryOf(timeline, readOrEmpty(historyFile(site, timeline)));
  if (begin > 0 && !(await hasWalAfter(site, lsnOf(begin)))) removeSegments(site, timeline);
}

async function isWritten(file: string): Promise<boolean> {
  const handle = await open(file);
  try {
    return (await handle.read(Buffer.alloc(2))).buffer.some((byte) => byte !== 0);
  } finally {
    await handle.close();
  }
}

function markerOf({ workDir }: Site): string {
  return join(workDir, 'own-timeline');
}

import { rmSync, writeFileSync } from 'node:fs';
import { mkdtemp, open, rm, symlink } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { errorMessage } from '../../../../platform/errors.js';
import { readOrEmpty } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { lineOf, lsnOf, offsetOf } from '../../sql/timeline.js';
import { flush, historyFile, removeSegments, segmentsOf, timelinesIn } from './files.js';
import { runProgram } from './run-program.js';

/** Notes that this server writes the timeline as a primary. */
export async function noteOwnTimeline(site: Site, timeline: number): Promise<void> {
  if (readOrEmpty(markerOf(site)) === String(timeline)) return;
  writeFileSync(markerOf(site), String(timeline));
  await flush(markerOf(site));
  await flush(site.workDir);
}

/** For a server that gets the data of another one. */
export async function forgetOwnTimeline(site: Site): Promise<void> {
  rmSync(markerOf(site), { force: true });
  await flush(site.workDir);
}

/** Whether the WAL of the server ends on the timeline that it wrote as a primary. Only then may it add to that WAL. */
export function endsOnOwnTimeline(site: Site): boolean {
  return readOrEmpty(markerOf(site)) === String(Math.max(...timelinesIn(site).withWal));
}

const END_OF_WAL = /could not find (?:a valid record|file)|error in WAL record/;

/** Whether the server's own files have the records that these options of `pg_waldump` name. Rejects if it cannot tell. */
export async function isInOwnWal(site: Site, timeline: number, range: readonly string[]): Promise<boolean> {
  const directory = await mkdtemp(join(site.workDir, 'own-wal-'));
  try {
    // `pg_waldump` takes the size of a segment from any file, and fails if that one was only prepared.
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

/** Whether the server's own files have a complete record after this place. Rejects if it cannot tell. */
export async function hasWalAfter(site: Site, lsn: string): Promise<boolean> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  const [{ begin }] = lineOf(timeline, readOrEmpty(historyFile(site, timeline)));
  return offsetOf(lsn) < begin || isInOwnWal(site, timeline, ['-s', lsn, '-n', '1']);
}

/**
 * A standby receives the first file of a new timeline from its beginning. After a crash in between, PostgreSQL prefers
 * that incomplete file to the whole one of the old timeline, and may not find its checkpoint. So the file is removed if it
 * has no record of the new timeline. `reached` is the timeline in the control file. Rejects if it cannot tell.
 */
export async function removeUnfinishedSwitch(site: Site, reached: number): Promise<void> {
  const timeline = Math.max(...timelinesIn(site).withWal);
  if (timeline <= reached || segmentsOf(site, timeline).length !== 1) return;
  const [{ begin }] = lineOf(timeline, readOrEmpty(historyFile(site, timeline)));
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

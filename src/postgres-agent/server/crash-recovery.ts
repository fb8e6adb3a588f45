import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOrEmpty, standbySignal } from '../../engines/postgres/host/data-directory.js';
import type { Site } from '../../engines/postgres/host/site.js';
import { flush, startsAsStandby, timelinesIn } from './files.js';
import type { Gate } from './gate.js';
import type { Postmaster } from './postmaster.js';
import { placeOptions, runProgram } from './run-program.js';

/** Notes at once that this server writes the timeline as a primary. Resolves when the note is on disk. */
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

/**
 * A primary that has crashed comes back as a standby, for which its open transactions are still running. It holds their
 * locks, and admits no session at all if one of them had more than 64 subtransactions. This ends them, by a recovery
 * without clients. That writes a checkpoint, after which the server needs a rewind: so it is done only where needed.
 * Resolves when the server is down.
 */
export function endCrashedTransactions(parts: { site: Site; postmaster: Postmaster; gate: Gate }): Promise<void> {
  const { site, postmaster, gate } = parts;
  const whileDown = async (): Promise<void> => {
    // Without `standby.signal` a start by somebody else would make a primary.
    await gate.findWhileDown();
    await gate.closeOnDisk();
    try {
      rmSync(standbySignal(site), { force: true });
      await runProgram(site, ['postgres', '--single', ...placeOptions(site), 'postgres']);
      await forgetOwnTimeline(site);
    } finally {
      await startsAsStandby(site);
    }
  };
  return postmaster.restart({ whileDown });
}

function markerOf({ workDir }: Site): string {
  return join(workDir, 'own-timeline');
}

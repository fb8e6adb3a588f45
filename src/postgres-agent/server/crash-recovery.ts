import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerId } from '../../../sentinel/index.js';
import { readOrEmpty, standbySignal } from '../../engines/postgres/host/data-directory.js';
import { askServer } from '../../engines/postgres/host/other-server.js';
import type { Site } from '../../engines/postgres/host/site.js';
import { lsnOf, offsetOf } from '../../engines/postgres/sql/timeline.js';
import { read } from '../rejoin/compare.js';
import { startsAsStandby, timelinesIn } from './files.js';
import type { Gate } from './gate.js';
import type { Postmaster } from './postmaster.js';
import { placeOptions, readControl, runProgram } from './run-program.js';

/** Notes that this server writes the timeline as a primary. */
export function noteOwnTimeline(site: Site, timeline: number): void {
  if (readOrEmpty(markerOf(site)) !== String(timeline)) writeFileSync(markerOf(site), String(timeline));
}

/** For a server that gets the data of another one. */
export function forgetOwnTimeline(site: Site): void {
  rmSync(markerOf(site), { force: true });
}

/** Whether the WAL of the server ends on the timeline that it wrote as a primary. Only then may it add to that WAL. */
export function endsOnOwnTimeline(site: Site): boolean {
  return readOrEmpty(markerOf(site)) === String(Math.max(...timelinesIn(site).withWal));
}

/** Whether another server has WAL of that timeline which this one has lost, as after a return to a snapshot of its disk. */
export async function isBehindOthers(site: Site, servers: readonly ServerId[]): Promise<boolean> {
  const timeline = Number(readOrEmpty(markerOf(site)));
  const known = offsetOf((await readControl(site))('Minimum recovery ending location'));
  const isAhead = async (server: ServerId): Promise<boolean> => {
    const { facts, place } = await askServer(site, server, read);
    const number = place.line.findIndex((each) => each.number === timeline);
    const from = Math.max(known, place.line[number]?.begin ?? Number.POSITIVE_INFINITY);
    const end = place.line[number - 1]?.begin ?? (facts.is_standby ? offsetOf(facts.replayed ?? '0/0') : place.offset);
    if (end <= from) return false;
    const range = ['-t', String(timeline), '-s', lsnOf(from), '-e', lsnOf(end)];
    return runProgram(site, ['pg_waldump', '--quiet', '-p', join(site.dataDir, 'pg_wal'), ...range]).then(
      () => false,
      () => true,
    );
  };
  const others = servers.filter((server) => server !== site.server);
  return (await Promise.all(others.map((server) => isAhead(server).catch(() => false)))).includes(true);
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
      forgetOwnTimeline(site);
    } finally {
      await startsAsStandby(site);
    }
  };
  return postmaster.restart({ whileDown });
}

function markerOf({ workDir }: Site): string {
  return join(workDir, 'own-timeline');
}

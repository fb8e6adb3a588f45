// Promotes a standby.

import { writeFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty, type PidFile } from '../../host/data-directory.js';
import { openLocal, using } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { hasBacklog, isPaused, type Facts } from '../../sql/facts.js';
import { firstValue } from '../../sql/session.js';
import { pause } from '../../../../platform/timers.js';
import { noteOwnTimeline } from './own-wal.js';
import { flush, historyFile, removeSegments, reserveTimelines } from './files.js';
import type { HbaFence } from './hba-fence.js';
import { signal } from './processes.js';
import type { Sessions } from './sessions.js';

/** What a promotion needs. */
export interface Promotion {
  readonly site: Site;
  readonly sessions: Sessions;
  readonly hbaFence: HbaFence;
  readonly running: PidFile;
  /** What the server has said a moment ago. */
  readonly facts: Facts;
  readonly servers: readonly ServerId[];
  /** The highest one that the monitors have seen. */
  readonly highestTimeline: number;
  /** Throws when the promotion is not wanted any more. */
  readonly demandWanted: () => void;
}

/** A reader can hold up the replay, and so the promotion, by `max_standby_streaming_delay`. No row if none does. */
const END_READERS = `select (select count(pg_terminate_backend(pid)) from pg_stat_get_activity(null)
    where backend_type = 'client backend' and xact_start is not null and pid <> pg_backend_pid())
  from pg_stat_get_activity(null) where backend_type = 'startup'
  and (wait_event like 'RecoveryConflict%' or wait_event_type in ('Lock', 'BufferPin'))`;

/**
 * Makes a primary of a standby that follows nobody. PostgreSQL removes `standby.signal` then. Until the caller has put it
 * back, a start would make an open primary: so the HBA fence is closed on disk before.
 */
export async function promoteStandby(promotion: Promotion): Promise<void> {
  const { site, sessions, hbaFence, running, servers, highestTimeline, demandWanted } = promotion;
  demandWholeReplay(promotion.facts);
  if (isPaused(promotion.facts)) await sessions.quick().query('select pg_wal_replay_resume()');
  // Only the promotion ends a delay. PostgreSQL then replays all that it has received.
  for (let { facts } = promotion; hasBacklog(facts) && !facts.has_apply_delay; facts = await sessions.facts())
    await pushReplay(promotion, 20);
  demandWanted();
  // An earlier attempt may have taken too long. PostgreSQL is then still working on it, and has chosen its timeline.
  if (!wasPromoted(site, running)) {
    removeUnloggedContent(site);
    const { next, skipped } = reserveTimelines(site, servers, highestTimeline);
    writeFileSync(markerOf(site), [running.identity, next, ...skipped].join(' '));
  }
  await hbaFence.closeOnDisk();
  demandWanted();
  await sessions.quick().query('select pg_promote(false)');
  for (let looks = 1; firstValue(await sessions.quick().query('select pg_is_in_recovery()')) === 't'; looks += 1) {
    await (looks % 10 === 0 ? pushReplay(promotion, 0) : pause(site.timers, Math.min(50, 2 + looks / 10)));
  }
  const skipped = readOrEmpty(markerOf(site)).split(' ').slice(2).map(Number);
  // Standbys ask for the history of every number, and so does a recovery from the archive. An earlier master has archived
  // those up to its own timeline, and a second file of the same name would stop the archiver.
  for (const timeline of skipped.filter((each) => each > highestTimeline))
    writeFileSync(`${historyFile(site, timeline).replace(/[^/]+$/, 'archive_status/$&')}.ready`, '');
  void Promise.all(skipped.map((timeline) => flush(historyFile(site, timeline)))).catch(() => undefined);
}

/** Throws if the server would not replay all that it has received. */
export function demandWholeReplay(facts: Facts): void {
  if (facts.recovery_target !== null)
    throw new Error(`has ${facts.recovery_target} set, so a promotion would drop the WAL after that target`);
}

/**
 * Ends the process that receives WAL. PostgreSQL does not end it while a reader holds up the replay, and a promotion would
 * wait for ever for one that hangs. If it has to be killed, the server recovers as after a crash, and this rejects.
 */
export async function endReceiver(
  { site, sessions }: Pick<Promotion, 'site' | 'sessions'>,
  timeoutMs: number,
): Promise<void> {
  const beganAtMs = site.timers.nowMs();
  for (;;) {
    const pid = firstValue(await sessions.quick().query(RECEIVER));
    if (pid === null) return;
    const waitedMs = site.timers.nowMs() - beganAtMs;
    signal(Number(pid), waitedMs > timeoutMs ? 'SIGKILL' : 'SIGTERM');
    if (waitedMs > timeoutMs) throw new Error('had a WAL receiver that hung, and recovers after it was killed');
    await pause(site.timers, 1 + waitedMs / 20);
  }
}

const RECEIVER = "select pid from pg_stat_get_activity(null) where backend_type = 'walreceiver'";

/** Whether this run of the server was told to end its recovery. That cannot be taken back. */
export function wasPromoted(site: Site, running: PidFile): boolean {
  return readOrEmpty(markerOf(site)).split(' ')[0] === running.identity;
}

/**
 * For a server that has crashed in this run, perhaps in its promotion or just after it. `reached` is the timeline in its
 * control file. PostgreSQL writes that before it admits a write, so a later timeline has none and is given up.
 */
export async function settlePromotion(site: Site, crashed: PidFile, reached: number): Promise<void> {
  if (!wasPromoted(site, crashed)) return;
  const timeline = Number(readOrEmpty(markerOf(site)).split(' ')[1]);
  if (reached < timeline) removeSegments(site, timeline);
  // A full disk must not keep the server from starting.
  else await noteOwnTimeline(site, reached).catch(() => undefined);
}

/** Writes all changed pages. Until that has happened on a new master, `pg_rewind` takes it for the old one. */
export async function checkpoint(site: Site): Promise<void> {
  await using(openLocal(site), (session) => session.query('checkpoint'));
}

async function pushReplay({ site, sessions, demandWanted }: Promotion, waitMs: number): Promise<void> {
  await pause(site.timers, waitMs);
  demandWanted();
  await endReaders(sessions);
}

/** Ends the transactions of clients, if one of them holds up the replay. */
export async function endReaders(sessions: Sessions): Promise<void> {
  // The process that replays sleeps for up to a second, also if the reader has ended meanwhile. The signal wakes it.
  if (firstValue(await sessions.quick().query(END_READERS)) !== null) await sessions.quick().query(WAKE_REPLAY);
}

const WAKE_REPLAY = 'select pg_sleep(0.005), pg_reload_conf()';

function markerOf({ workDir }: Site): string {
  return join(workDir, 'promoted');
}

/**
 * Removes the content of unlogged tables and indexes from a standby, as PostgreSQL does at each start. A copy of the master
 * brings it along if such an index was being built, and a promotion crashes on it.
 */
function removeUnloggedContent({ dataDir }: Site): void {
  const version = `PG_${readOrEmpty(join(dataDir, 'PG_VERSION')).trim()}_`;
  const tablespaces = pathsIn(join(dataDir, 'pg_tblspc')).flatMap((link) => pathsIn(link, version));
  for (const database of [join(dataDir, 'base'), ...tablespaces].flatMap((directory) => pathsIn(directory))) {
    const names = namesIfThere(database);
    // Only an unlogged relation has such a file. It is the empty form, of which the promotion makes the others.
    const unlogged = new Set(names.filter((name) => name.endsWith('_init')).map((name) => Number.parseInt(name, 10)));
    if (unlogged.size === 0) continue;
    for (const name of names.filter((each) => unlogged.has(Number.parseInt(each, 10)) && !each.includes('_init')))
      rmSync(join(database, name), { force: true });
  }
}

function pathsIn(directory: string, prefix = ''): readonly string[] {
  return namesIfThere(directory)
    .filter((name) => name.startsWith(prefix))
    .map((name) => join(directory, name));
}

/** The replay may remove a directory at any moment. */
function namesIfThere(directory: string): readonly string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

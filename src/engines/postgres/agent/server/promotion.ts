// Promotes a standby.

import { writeFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { type PidFile } from '../../host/data-directory.js';
import { openLocal, using } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { hasBacklog, isPaused, type Facts } from '../../sql/facts.js';
import { firstValue } from '../../sql/session.js';
import { pause } from '../../../../platform/timers.js';
import { historyName } from '../../sql/timeline.js';
import { setMarkers } from './archive-status.js';
import { noteOwnTimeline } from './local-wal.js';
import { flush, historyFile, removeSegments, reserveTimelines } from './files.js';
import type { HbaFence } from './hba-fence.js';
import { signal } from './processes.js';
import type { Sessions } from './sessions.js';

export interface Promotion {
  readonly site: Site;
  readonly sessions: Sessions;
  readonly hbaFence: HbaFence;
  readonly running: PidFile;
  /** Must be recent. */
  readonly facts: Facts;
  readonly servers: readonly ServerId[];
  /** The highest one that the monitors have seen. */
  readonly highestTimeline: number;
  /** Throws if the promotion was cancelled. */
  readonly throwIfCancelled: () => void;
}

/** A reader can delay replay, and thus promotion, by `max_standby_streaming_delay`. Returns no row if none does. */
const TERMINATE_READERS = `select (select count(pg_terminate_backend(pid)) from pg_stat_get_activity(null)
    where backend_type = 'client backend' and xact_start is not null and pid <> pg_backend_pid())
  from pg_stat_get_activity(null) where backend_type = 'startup'
  and (wait_event like 'RecoveryConflict%' or wait_event_type in ('Lock', 'BufferPin'))`;

/**
 * The standby must have no upstream. PostgreSQL removes `standby.signal`, and until the caller restores it a restart
 * would bring up a writable primary, so the HBA fence is enabled on disk first.
 */
export async function promoteStandby(promotion: Promotion): Promise<void> {
  const { site, sessions, hbaFence, running, servers, highestTimeline, throwIfCancelled } = promotion;
  requireFullReplay(promotion.facts);
  if (isPaused(promotion.facts)) await sessions.quick().query('select pg_wal_replay_resume()');
  // Only promotion overrides an apply delay. PostgreSQL then replays everything it has received.
  for (let { facts } = promotion; hasBacklog(facts) && !facts.has_apply_delay; facts = await sessions.facts())
    await pushReplay(promotion, 20);
  throwIfCancelled();
  // After a timed-out attempt, PostgreSQL is still promoting and has already chosen its timeline.
  if (!wasPromoted(site, running)) {
    removeUnloggedContent(site);
    const { next, skipped } = reserveTimelines(site, servers, highestTimeline);
    writeFileSync(markerOf(site), [running.identity, next, ...skipped].join(' '));
  }
  await hbaFence.enableOnDisk();
  throwIfCancelled();
  await sessions.quick().query('select pg_promote(false)');
  for (let polls = 1; firstValue(await sessions.quick().query('select pg_is_in_recovery()')) === 't'; polls += 1) {
    await (polls % 10 === 0 ? pushReplay(promotion, 0) : pause(site.timers, Math.min(50, 2 + polls / 10)));
  }
  const skipped = readOrEmpty(markerOf(site)).split(' ').slice(2).map(Number);
  // Standbys and archive recovery request the history file of every number. A previous master has archived those up to
  // its own timeline, and a duplicate name would stall the archiver.
  for (const timeline of skipped.filter((each) => each > highestTimeline))
    setMarkers(site, historyName(timeline), ['ready']);
  void Promise.all(skipped.map((timeline) => flush(historyFile(site, timeline)))).catch(() => undefined);
}

/** Throws if the server would not replay all that it has received. */
export function requireFullReplay(facts: Facts): void {
  if (facts.recovery_target !== null)
    throw new Error(`has ${facts.recovery_target} set, so a promotion would drop the WAL after that target`);
}

/**
 * Terminates the WAL receiver. PostgreSQL does not while a reader blocks replay, and a hung receiver would block
 * promotion forever. If it must be killed, the server goes through crash recovery, and this rejects.
 */
export async function terminateReceiver(
  { site, sessions }: Pick<Promotion, 'site' | 'sessions'>,
  timeoutMs: number,
): Promise<void> {
  const startedAtMs = site.timers.nowMs();
  for (;;) {
    const pid = firstValue(await sessions.quick().query(RECEIVER));
    if (pid === null) return;
    const waitedMs = site.timers.nowMs() - startedAtMs;
    signal(Number(pid), waitedMs > timeoutMs ? 'SIGKILL' : 'SIGTERM');
    if (waitedMs > timeoutMs) throw new Error('is in crash recovery after its hung WAL receiver was killed');
    await pause(site.timers, 1 + waitedMs / 20);
  }
}

/** A promotion also waits for the worker that synchronizes slots, which may be waiting for the lost master. */
const RECEIVER = "select pid from pg_stat_get_activity(null) where backend_type in ('walreceiver', 'slotsync worker')";

/** Whether promotion was requested from this postmaster. That is irreversible. */
export function wasPromoted(site: Site, running: PidFile): boolean {
  return readOrEmpty(markerOf(site)).split(' ')[0] === running.identity;
}

/**
 * Cleans up after a crash during or just after promotion. `reached` is the control file's timeline. PostgreSQL updates
 * it before accepting writes, so a later timeline has none and is discarded.
 */
export async function settlePromotion(site: Site, crashed: PidFile, reached: number): Promise<void> {
  if (!wasPromoted(site, crashed)) return;
  const timeline = Number(readOrEmpty(markerOf(site)).split(' ')[1]);
  if (reached < timeline) removeSegments(site, timeline);
  // A full disk must not keep the server from starting.
  else await noteOwnTimeline(site, reached).catch(() => undefined);
}

/** Until a new master has checkpointed, `pg_rewind` sees its old timeline. */
export async function checkpoint(site: Site): Promise<void> {
  await using(openLocal(site), (session) => session.query('checkpoint'));
}

async function pushReplay({ site, sessions, throwIfCancelled }: Promotion, waitMs: number): Promise<void> {
  await pause(site.timers, waitMs);
  throwIfCancelled();
  await terminateReaders(sessions);
}

/** Terminates client transactions if any of them blocks replay. */
export async function terminateReaders(sessions: Sessions): Promise<void> {
  // The startup process sleeps for up to a second even after the reader is gone. The reload signal wakes it.
  if (firstValue(await sessions.quick().query(TERMINATE_READERS)) !== null) await sessions.quick().query(WAKE_REPLAY);
}

const WAKE_REPLAY = 'select pg_sleep(0.005), pg_reload_conf()';

function markerOf({ workDir }: Site): string {
  return join(workDir, 'promoted');
}

/**
 * Resets a standby's unlogged relations, as PostgreSQL does at startup. A copy taken while an unlogged index was being
 * built includes its contents, which crash the promotion.
 */
function removeUnloggedContent({ dataDir }: Site): void {
  const version = `PG_${readOrEmpty(join(dataDir, 'PG_VERSION')).trim()}_`;
  const tablespaces = pathsIn(join(dataDir, 'pg_tblspc')).flatMap((link) => pathsIn(link, version));
  for (const database of [join(dataDir, 'base'), ...tablespaces].flatMap((directory) => pathsIn(directory))) {
    const names = namesIfThere(database);
    // Only unlogged relations have an init fork, from which promotion recreates the other forks.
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

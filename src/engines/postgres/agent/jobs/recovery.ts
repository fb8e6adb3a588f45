// Recovers a backup in a scratch directory, to verify it or to prepare a restore. Only a delta restore touches the
// real server.

import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod/mini';
import type { ServerId } from '../../../../../sentinel/index.js';
import { errorMessage } from '../../../../platform/errors.js';
import { NoSpace, requireSpace, whileSpaceLasts } from '../../../../platform/disk/space.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { parseJson } from '../../../../platform/json.js';
import { countText } from '../../../../platform/values/measure-text.js';
import { isoTime } from '../../../../platform/values/times.js';
import { isTime } from '../../../contract/jobs.js';
import { openLocal, queryServer, using } from '../../host/connect.js';
import { standbySignal, systemIdOf } from '../../host/data-directory.js';
import { invalidDatabases, listInDatabases } from '../../host/databases.js';
import { missingRole } from '../../host/role.js';
import type { Site } from '../../host/site.js';
import { namesText } from '../../sql/differences.js';
import { followedBy, isStreaming, readerOf } from '../../sql/facts.js';
import { firstValue, type Session } from '../../sql/session.js';
import { ancestryOf, lsnOf, segmentOffset, type WalLocation } from '../../sql/timeline.js';
import { checkContinuity } from '../pgbackrest/continuity.js';
import { latestTimeline, planRecovery, type RecoveryPlan } from '../pgbackrest/recovery-plan.js';
import { Repository, type Catalog } from '../pgbackrest/repository.js';
import { isAdopted, keepLocalConfig } from '../rejoin/copy-data.js';
import { requireMovable, tablespacesOf } from '../rejoin/data-files.js';
import { beginOverwrite, endOverwrite, overwriteOf } from '../rejoin/overwrite.js';
import { forgetProgress } from '../server/archive-status.js';
import { UNUSED_TIMELINE, historyFile, replaceFile, timelinesIn } from '../server/files.js';
import { SERVER_PROGRAMS, killAll } from '../server/processes.js';
import { readControl } from '../server/run-program.js';
import { archiveNow } from './archive-now.js';
import type { JobContext } from './context.js';
import { scratchLog, withScratchServer, type ScratchServer } from './scratch-server.js';

const preparedSchema = z.object({
  name: z.string(),
  text: z.string(),
  /** The one that the recovery has begun, the group's last, and the highest in the repository. */
  timeline: z.number(),
  replaced: z.number(),
  archived: z.number(),
  tablespaces: z.record(z.string(), z.string()),
});
export type Prepared = z.output<typeof preparedSchema>;

interface Recovered extends Prepared {
  /** Where the replay ended, as an LSN, and the time of the last commit before that. */
  readonly end: string;
  readonly lastCommit: string | null;
  readonly invalid: readonly string[];
}

type Settings = ScratchServer['settings'];

interface RecoveryContext extends JobContext {
  /** For a delta restore, the master that has the data of this standby too; otherwise null. */
  readonly master: ServerId | null;
}

export function scratchDir({ workDir }: Site): string {
  return join(workDir, 'scratch');
}

export async function removeScratch(site: Site): Promise<void> {
  await stopScratch(site);
  await endOverwrite(site, scratchDir(site));
  await rm(scratchDir(site), { recursive: true, force: true });
}

/** A killed agent may have left a server or pgBackRest in it. */
async function stopScratch(site: Site): Promise<void> {
  await killAll(join(scratchDir(site), 'data'), SERVER_PROGRAMS, site.timers);
  await killAll(scratchDir(site), ['pgbackrest'], site.timers);
  await rm(preparedFile(site), { force: true });
}

export async function verifyBackup(context: JobContext, id: string): Promise<string> {
  const repository = new Repository(context.site, context);
  const { corrupt } = await repository.describe(id);
  if (corrupt.length > 0) throw new Error(`the server had wrong page checksums in ${namesText(corrupt)}`);
  const { text } = await recover({ ...context, master: null }, id, { fsync: 'off' });
  await removeScratch(context.site);
  const catalog = await repository.catalog();
  if (catalog.backups.at(-1)?.id !== id) return text;
  const { gap, unchecked } = await checkContinuity(context.site, repository, catalog);
  if (gap !== undefined) throw new Error(`it can be restored, but not up to now: ${gap}`);
  return unchecked === undefined ? text : `${text} This host cannot tell whether that holds up to now: ${unchecked}.`;
}

/** Leaves a stopped database on a new timeline, which the monitors can log in to. */
export async function prepareRestore(context: JobContext, name: string, master: ServerId | null): Promise<string> {
  const { site } = context;
  // Without a primary, the archive is all there is.
  if (name === 'latest' || isTime(name)) await archiveNow(context, ARCHIVE_MS).catch(() => undefined);
  const prepared = await recover({ ...context, master }, name, {}).catch((cause: unknown) => {
    if (!(cause instanceof NoSpace) || master !== null) throw cause;
    throw new Error(`${cause.message}. To need no second copy, add --delta`, { cause });
  });
  for (const location of Object.values(prepared.tablespaces)) await mkdir(location, { recursive: true });
  await requireMovable(site);
  await replaceFile(preparedFile(site), JSON.stringify(prepared));
  return prepared.text;
}

const ARCHIVE_MS = 10_000;

/** Null if there is no such database, or if a failover has taken its timeline since. */
export function preparedRestore({ site, highestTimeline }: JobContext, name: string): Prepared | null {
  const { data } = preparedSchema.safeParse(parseJson(readOrEmpty(preparedFile(site))));
  return data?.name === name && (isInstalled(site) || data.timeline > highestTimeline) ? data : null;
}

/** Whether the prepared database has become the data directory. */
export function isInstalled(site: Site): boolean {
  return !existsSync(join(scratchDir(site), 'data'));
}

function preparedFile(site: Site): string {
  return join(scratchDir(site), 'prepared.json');
}

/** Leaves nothing after a failure. */
async function recover(context: RecoveryContext, name: string, settings: Settings): Promise<Prepared> {
  const { site, master } = context;
  await (master !== null && overwriteOf(site) !== null ? stopScratch(site) : removeScratch(site));
  try {
    const watched = { directory: site.workDir, signal: context.signal, timers: site.timers };
    return await whileSpaceLasts(watched, (signal) => recoverIntact({ ...context, signal }, name, settings));
  } catch (cause) {
    await removeScratch(site);
    if (!isTime(name) || !errorMessage(cause).includes('before configured recovery target')) throw cause;
    const [, last] = /last completed transaction was at log time (.+)/.exec(readOrEmpty(scratchLog(site))) ?? [];
    const earlier = last === undefined ? 'the ID of a backup' : `a time before its last commit, ${last}`;
    throw new Error(
      `the archive ends, or has a gap, before ${name}. Give ${earlier}. Unless the group has been restored since, ts restore latest recovers all that is there`,
      { cause },
    );
  }
}

/**
 * Recovery to a time replays everything before the first later commit. If that is a DROP DATABASE, the files are gone by
 * then. A second recovery finds the position of the last earlier commit, and a third one ends with it.
 */
async function recoverIntact(context: RecoveryContext, name: string, more: Settings): Promise<Prepared> {
  const upTo = (target: Settings) => restoreAndReplay(context, name, { ...target, ...more });
  if (!isTime(name)) return upTo(name === 'latest' ? {} : END_OF_BACKUP);
  const first = await upTo({ recovery_target_time: isoTime(Date.parse(name)).replace('T', ' ').replace('Z', '+00') });
  if (first.invalid.length === 0) return first;
  if (first.lastCommit === null) return upTo(END_OF_BACKUP);
  try {
    const { end } = await upTo({ recovery_target_time: first.lastCommit, recovery_target_inclusive: 'off' });
    return await upTo({ recovery_target_lsn: end });
  } catch (error) {
    if (errorMessage(error).includes('before consistent recovery point')) return upTo(END_OF_BACKUP);
    throw error;
  }
}

const END_OF_BACKUP = { recovery_target: 'immediate' };

async function restoreAndReplay(context: RecoveryContext, name: string, more: Settings): Promise<Recovered> {
  const { site, groupName, master } = context;
  const repository = new Repository(site, context);
  const catalog = await repository.catalog();
  const histories = await repository.histories(catalog);
  const archived = latestTimeline(catalog.backups, histories);
  const ancestry = await primarysAncestry(context, catalog);
  const replaced = latestTimeline(catalog.backups, histories, ancestry);
  const plan = planRecovery(name, catalog.backups, histories, replaced);
  const { group = groupName, tablespaces } = await repository.describe(plan.backup.id);
  if (group !== groupName) throw new Error(`${plan.backup.id} belongs to the group ${group}`);
  requireKnownTablespaces(site, tablespaces);
  if (master !== null && overwriteOf(site) === null) await takeStandbysFiles(context, master, plan.backup.bytes);
  const locations = overwriteOf(site)?.locations ?? null;
  const dataDir = await repository.restore(plan.backup, scratchDir(site), locations);
  await prepareRecovery({ ...site, dataDir }, plan, histories, Math.max(context.highestTimeline, archived));
  const settings = { ...recoverySettings(plan), restore_command: repository.restoreCommand(dataDir), ...more };
  return withScratchServer(context, { dataDir, directory: scratchDir(site), settings }, async (session, scratch) => {
    const timeline = Math.max(...timelinesIn(scratch).withHistory);
    const [{ begin }] = ancestryOf(timeline, readOrEmpty(historyFile(scratch, timeline)));
    if (name === 'latest') await requireWholeArchive(scratch, begin, await repository.lastSegment(catalog, replaced));
    const { summary, ...content } = await readContent(scratch, session);
    const assumption =
      ancestry === null && name !== plan.backup.id
        ? ` No master of this database responded here, so the repository's highest timeline, ${replaced}, was taken for the group's.`
        : '';
    const text = `Backup ${plan.backup.id} can be restored: ${summary}.${assumption}`;
    await admitMonitors(site, session);
    return {
      name,
      text,
      timeline,
      replaced,
      archived,
      tablespaces: { ...Object.fromEntries(tablespaces), ...locations },
      end: lsnOf(begin),
      ...content,
    };
  });
}

/** The timelines of the given master, or of the local server; null unless that is a primary of the repository's database. */
async function primarysAncestry(
  { site, master }: RecoveryContext,
  { systemId }: Catalog,
): Promise<readonly number[] | null> {
  try {
    const location = await (master === null
      ? using(openLocal(site, { isReplication: true }), primarysLocation)
      : queryServer(site, master, primarysLocation));
    return location !== null && Number(location.systemId) === systemId
      ? location.ancestry.map(({ number }) => number)
      : null;
  } catch {
    return null;
  }
}

async function primarysLocation(session: Session): Promise<WalLocation | null> {
  const reader = readerOf(session);
  return (await reader.facts()).is_standby ? null : reader.location();
}

/** The monitor's view may be old. Only a standby that streams from a primary is known not to have the best data. */
async function takeStandbysFiles(context: JobContext, master: ServerId, bytes: number): Promise<void> {
  const { site, sessions, rejoin, signal } = context;
  const size = await using(openLocal(site), (session) =>
    session.query('select sum(pg_database_size(oid)) from pg_database'),
  );
  await requireSpace(site.workDir, Math.max(0, bytes - Number(firstValue(size))));
  const [theirs, facts] = [await queryServer(site, master, primarysLocation), await sessions.facts()];
  if (!isAdopted(site) || theirs?.systemId !== systemIdOf(site) || followedBy(facts) !== master || !isStreaming(facts))
    throw new Error(`${site.server} does not stream from the primary ${master}, so its data is not overwritten`);
  signal.throwIfAborted();
  await rejoin.whileStopped(async () => {
    await keepLocalConfig(site);
    await beginOverwrite(site, scratchDir(site));
    forgetProgress(site);
  });
}

/** The replay of CREATE TABLESPACE would write into the files of the real server. */
function requireKnownTablespaces({ dataDir }: Site, known: ReadonlyMap<string, string>): void {
  const [, files] = [...tablespacesOf(dataDir)].find(([link]) => !known.has(basename(link))) ?? [];
  if (files !== undefined)
    throw new Error(
      `the tablespace ${dirname(files)} is newer than the backup, which therefore cannot be recovered beside this server: see docs/guides/backups.md#restore-by-hand`,
    );
}

/** With a history file for every number up to `highest`, the new timeline is above all that the group has had. */
async function prepareRecovery(
  scratch: Site,
  { timeline }: RecoveryPlan,
  histories: ReadonlyMap<number, string>,
  highest: number,
): Promise<void> {
  for (let unused = timeline + 1; unused <= highest; unused += 1)
    await writeFile(historyFile(scratch, unused), UNUSED_TIMELINE);
  for (const [number, history] of histories) await writeFile(historyFile(scratch, number), history);
  await rm(standbySignal(scratch), { force: true });
  await writeFile(join(scratch.dataDir, 'recovery.signal'), '');
}

function recoverySettings({ backup, timeline }: RecoveryPlan): Settings {
  return {
    recovery_target_timeline: timeline === backup.timeline ? 'current' : String(timeline),
    recovery_target_action: 'promote',
    // The first segments of the new timeline have yet to be archived.
    wal_keep_size: '256MB',
  };
}

/** PostgreSQL takes the first missing file for the end of the archive. */
async function requireWholeArchive(scratch: Site, end: number, last: string | undefined): Promise<void> {
  const segmentBytes = Number((await readControl(scratch))('Bytes per WAL segment'));
  if (last !== undefined && end < segmentOffset(last, segmentBytes) - segmentBytes / 2)
    throw new Error(
      `the archive has a gap at ${lsnOf(end)}, before ${last}. Restore a backup by its ID, or to the last time in ${scratchLog(scratch)}`,
    );
}

const LAST_COMMIT = `select to_char(pg_last_xact_replay_timestamp() at time zone 'UTC', 'YYYY-MM-DD HH24:MI:SS.US') || '+00'`;

async function readContent(scratch: Site, session: Session) {
  const tables = await listInDatabases(
    scratch,
    session,
    "select current_database() || ' ' || relid from pg_stat_user_tables",
  );
  const [lastCommit, invalid] = [firstValue(await session.query(LAST_COMMIT)), await invalidDatabases(session)];
  const commit = lastCommit === null ? '' : `, and its last commit is from ${lastCommit}`;
  const lost = invalid.length === 0 ? '' : `. Unusable, because DROP DATABASE had begun: ${invalid.join(', ')}`;
  return { lastCommit, invalid, summary: `a scratch server has ${countText(tables.length, 'table')}${commit}${lost}` };
}

/** The database may be from before a rotation, or from before Quorate. */
export async function admitMonitors({ login }: Site, session: Session): Promise<void> {
  for (const statement of await missingRole(session, login)) await session.query(statement);
}

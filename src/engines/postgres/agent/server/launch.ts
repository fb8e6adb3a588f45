// Prepares a data directory for startup, and starts the server.

import { createReadStream, existsSync, rmSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { errorMessage } from '../../../../platform/errors.js';
import { isBeingRestored, readPidFile, socketPathOf, standbySignal } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { listensOnRequiredAddresses, widened, withoutForeignAddresses } from '../../host/listening.js';
import { NO_RECOVERY_TARGET } from '../../sql/facts.js';
import { asFoundMarker, forgetLaterTimelines, setOffline, startsAsStandby } from './files.js';
import { HostStopping } from './launcher.js';
import { removeUnfinishedSwitch } from './local-wal.js';
import { overrideForOneStart, readRecord } from './overrides.js';
import { isInState } from './processes.js';
import { settlePromotion } from './promotion.js';
import { pathOptions, readControl, readSetting, runProgram } from './run-program.js';

/** Settings that must be at least as high on a standby as on its master, with their `pg_controldata` labels. */
export const MASTERS_LIMITS = {
  max_connections: 'max_connections setting',
  max_worker_processes: 'max_worker_processes setting',
  max_wal_senders: 'max_wal_senders setting',
  max_prepared_transactions: 'max_prepared_xacts setting',
  max_locks_per_transaction: 'max_locks_per_xact setting',
};

const LOG_TAIL_BYTES = 4000;

/** Removes obstacles to startup. No server process may be running. */
export async function prepareStart(site: Site): Promise<void> {
  const found = readPidFile(site);
  removeSocketLock(site);
  // A start on a full disk leaves this file empty, which makes every later start fail.
  if (found === null || isInState(found.pid, 'zombie')) rmSync(join(site.dataDir, 'postmaster.pid'), { force: true });
  if (existsSync(asFoundMarker(site))) return;
  await clearRecoveryTargets(site);
  const control = await readControl(site);
  // A manual promotion leaves the old upstream, whose WAL would overwrite this server's on a timeline of the same number.
  const upstream = () => readSetting(site, 'primary_conninfo').catch(() => null);
  if (wasPrimary(site, control('Database cluster state')) && (await upstream()) !== '')
    await setOffline(site, { primary_conninfo: '' });
  // The file may be missing from a backup, and a promotion removes it.
  await startsAsStandby(site);
  const timelines = ["Latest checkpoint's TimeLineID", "Min recovery ending loc's timeline"].map((label) =>
    Number(control(label)),
  );
  const reached = Math.max(...timelines);
  if (found !== null) await settlePromotion(site, found, reached);
  // A full disk must not keep the server from starting.
  await removeUnfinishedSwitch(site, reached).catch(() => undefined);
  forgetLaterTimelines(site, reached);
}

/**
 * PostgreSQL mistakes a zombie for a running server, and zombies persist in containers whose init does not reap them.
 * Only the PID file locates the lock, so call this before the data directory is replaced.
 */
export function removeSocketLock(site: Site): void {
  const found = readPidFile(site);
  if (found !== null && isInState(found.pid, 'zombie')) rmSync(`${socketPathOf(found)}.lock`, { force: true });
}

/** Whether it stopped as a primary, without being demoted. A base backup has the state of its source. */
function wasPrimary(site: Site, state: string): boolean {
  if (existsSync(join(site.dataDir, 'backup_label'))) return false;
  return state === 'in production' || (state === 'shut down' && !existsSync(standbySignal(site)));
}

/** Rejects during an operator's restore, which would not finish as intended in standby mode. */
async function clearRecoveryTargets(site: Site): Promise<void> {
  const values = await recoveryTargetsIn(site);
  if (values.length > 0 && isBeingRestored(site))
    throw new Error(
      `it has recovery.signal and a recovery target. To finish that restore, start the server yourself. To abandon it, remove ${join(site.dataDir, 'recovery.signal')}`,
    );
  if (values.length === 0) return;
  // An empty value would break a later restore, so it is used only to override the operator's own files.
  await setOffline(site, Object.fromEntries(values.map(([name]) => [name, null])));
  await setOffline(site, Object.fromEntries(await recoveryTargetsIn(site)));
}

/** The targets that are set, each with the value that disables it. */
async function recoveryTargetsIn(site: Site): Promise<readonly (readonly [string, string])[]> {
  // If the files are unreadable, the start fails too, and reports the reason.
  const read = Object.entries(NO_RECOVERY_TARGET).map(async ([name, off]) =>
    (await readSetting(site, name).catch(() => off)) === off ? [] : [[name, off] as const],
  );
  return (await Promise.all(read)).flat();
}

/** Adapts a stopped standby's settings, which may have been copied with the data, to this host. */
export async function fitSettings(site: Site): Promise<void> {
  if (!existsSync(standbySignal(site))) return;
  const port = String(splitAddress(site.server).port);
  const values: Record<string, string> = {};
  const listed = await readSetting(site, 'listen_addresses');
  if (!listensOnRequiredAddresses(site, listed))
    values['listen_addresses'] = widened(site, withoutForeignAddresses(listed));
  if ((await readSetting(site, 'port')) !== port) values['port'] = port;
  await setOffline(site, values);
}

/** The limits that are configured lower than the last master's, with its values. A standby cannot start with those. */
export async function mastersHigherLimits(site: Site): Promise<Readonly<Record<string, string>>> {
  const control = await readControl(site);
  const values: Record<string, string> = {};
  for (const [name, label] of Object.entries(MASTERS_LIMITS)) {
    if (Number(await readSetting(site, name)) < Number(control(label))) values[name] = control(label);
  }
  return values;
}

/** After a failed start, shared parameters fall back to the values with which the server last ran. */
export async function overrideParameters(site: Site, hasFailed: boolean): Promise<void> {
  if (hasFailed) await overrideForOneStart(site, readRecord(site, 'running'));
  if (existsSync(standbySignal(site))) await overrideForOneStart(site, await mastersHigherLimits(site));
}

/** Resolves when the server is up. Rejects with the reason from its log. */
export async function startByPgCtl(site: Site): Promise<void> {
  const logFile = join(site.workDir, 'server.log');
  const options = pathOptions(site)
    .slice(2)
    .map((arg) => `'${arg.replaceAll("'", "'\\''")}'`);
  const command = ['pg_ctl', 'start', '--silent', '--timeout=86400', '-D', site.dataDir, '-l', logFile];
  await explainedBy(logFile, () => runProgram(site, [...command, ...options.flatMap((option) => ['-o', option])]));
}

/** Runs `postgres.start`. Where the server then logs is known only for a cluster of Debian's. */
export function startByCommand({ settings }: Site, command: () => Promise<void>): Promise<void> {
  const [, version, name] = /^\/etc\/postgresql\/([^/]+)\/([^/]+)\//.exec(settings.config_file ?? '') ?? [];
  return name === undefined ? command() : explainedBy(`/var/log/postgresql/postgresql-${version}-${name}.log`, command);
}

/** If `start` fails, rejects with the last fatal error that the server has logged since, or after `offset`. */
export async function explainedBy(logFile: string, start: () => Promise<unknown>, offset?: number): Promise<void> {
  const size = (): Promise<number> =>
    stat(logFile).then(
      (found) => found.size,
      () => 0,
    );
  const sizeBefore = offset ?? (await size());
  try {
    await start();
  } catch (cause) {
    if (cause instanceof HostStopping) throw cause;
    const tail = createReadStream(logFile, { start: Math.max(sizeBefore, (await size()) - LOG_TAIL_BYTES) });
    const fatal = (await text(tail).catch(() => ''))
      .match(/(?:FATAL|PANIC): .*/g)
      ?.findLast((line) => !line.includes('the database system is'));
    throw new Error(`${fatal ?? errorMessage(cause)}; see ${logFile}`, { cause });
  }
}

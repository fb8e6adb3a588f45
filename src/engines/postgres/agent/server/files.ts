import { closeSync, existsSync, fsync, openSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { ServerId } from '../../../../../sentinel/index.js';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { readOrEmpty, standbySignal } from '../../host/data-directory.js';
import { slotOf, type Site } from '../../host/site.js';
import { historyName } from '../../sql/timeline.js';
import { DurableFile } from '../../../../platform/files/durable-file.js';
import { nodeFileSystem } from '../../../../platform/files/file-system.js';

/** Waits until a file or a directory is on disk. */
export async function flush(path: string): Promise<void> {
  // Each call that goes to another thread can wait for a processor. So only the slow one does.
  const handle = openSync(path, 'r');
  try {
    await promisify(fsync)(handle);
  } finally {
    closeSync(handle);
  }
}

/** Replaces a file as a whole. */
export function replaceFile(file: string, text: string): Promise<void> {
  return new DurableFile({ fs: nodeFileSystem, file }).replace(text);
}

/** This file exists while a primary is as the agent has found it: no monitor has opened or fenced it yet. */
export function asFoundMarker({ workDir }: Site): string {
  return join(workDir, 'as-found');
}

/** From now on every start makes a standby, which takes no write until a lease allows it. */
export async function startsAsStandby(site: Site): Promise<void> {
  const file = standbySignal(site);
  rmSync(asFoundMarker(site), { force: true });
  if (existsSync(file)) return;
  writeFileSync(file, '', { mode: 0o600 });
  await flush(dirname(file));
}

/** Whether `standby.signal` was there when the postmaster started. It writes its options down before it looks. */
export function wasStartedAsStandby(site: Site): boolean {
  const writtenMs = (file: string): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  return writtenMs(standbySignal(site)) < writtenMs(join(site.dataDir, 'postmaster.opts'));
}

/** Sets parameters of a server that does not run, as `ALTER SYSTEM` would. Null resets one. */
export async function setOffline({ dataDir }: Site, values: Readonly<Record<string, string | null>>): Promise<void> {
  if (Object.keys(values).length === 0) return;
  const file = join(dataDir, 'postgresql.auto.conf');
  const kept = readOrEmpty(file)
    .split('\n')
    .filter((line) => line !== '' && !Object.hasOwn(values, /^\s*(\w*)/.exec(line)?.[1] ?? ''));
  const added = Object.entries(values).flatMap(([name, value]) =>
    value === null ? [] : `${name} = '${value.replace(/['\\]/g, '$&$&')}'`,
  );
  await replaceFile(file, `${[...kept, ...added].join('\n')}\n`);
}

/** Writes what libpq reads from files. So the password is in no setting, which other roles could read. */
export async function writeLogin({ workDir, login }: Site): Promise<void> {
  const { password, tls } = login;
  const texts = {
    pgpass: `*:*:*:*:${password.replace(/[:\\]/g, '\\$&')}\n`,
    'ca.pem': tls?.ca,
    'cert.pem': tls?.cert,
    'key.pem': tls?.key,
  };
  for (const [name, text] of Object.entries(texts)) {
    if (typeof text === 'string' && readOrEmpty(join(workDir, name)) !== text)
      await replaceFile(join(workDir, name), text);
  }
}

/** The settings with which this server follows a master; with null it follows nobody. */
export function linkTo(site: Site, master: ServerId | null): Readonly<Record<string, string>> {
  return { primary_slot_name: slotOf(site.server), primary_conninfo: master === null ? '' : conninfoTo(site, master) };
}

/** How this server connects to another one. Both ends notice within seconds when the other has vanished. */
export function conninfoTo(site: Site, master: ServerId): string {
  const values = {
    ...splitAddress(master),
    user: site.login.user,
    passfile: join(site.workDir, 'pgpass'),
    application_name: site.server,
    connect_timeout: 5,
    keepalives_idle: 5,
    keepalives_interval: 2,
    keepalives_count: 3,
    options: '-c wal_sender_timeout=10s',
    ...tlsValues(site),
  };
  const quoted = (value: string): string =>
    /^[\w.:/-]+$/.test(value) ? value : `'${value.replace(/['\\]/g, '\\$&')}'`;
  return Object.entries(values)
    .map(([name, value]) => `${name}=${quoted(String(value))}`)
    .join(' ');
}

function tlsValues({ workDir, login: { tls } }: Site): Readonly<Record<string, string>> {
  if (tls === null) return {};
  const own = tls.cert === null ? {} : { sslcert: join(workDir, 'cert.pem'), sslkey: join(workDir, 'key.pem') };
  const sslrootcert = tls.ca === null ? '/etc/ssl/certs/ca-certificates.crt' : join(workDir, 'ca.pem');
  return { ...own, ...(tls.isVerified ? { sslmode: 'verify-full', sslrootcert } : { sslmode: 'require' }) };
}

/** The timelines of the files in `pg_wal`: those with WAL, and those with a history. */
export function timelinesIn({ dataDir }: Pick<Site, 'dataDir'>): {
  readonly withWal: readonly number[];
  readonly withHistory: readonly number[];
} {
  const names = readdirSync(join(dataDir, 'pg_wal'));
  const numbersOf = (form: RegExp) =>
    names.filter((name) => form.test(name)).map((name) => Number.parseInt(name.slice(0, 8), 16));
  return { withWal: numbersOf(/^[\dA-F]{24}$/), withHistory: numbersOf(/^[\dA-F]{8}\.history$/) };
}

/** The paths of the files with the WAL of a timeline. */
export function segmentsOf({ dataDir }: Site, timeline: number): readonly string[] {
  const form = new RegExp(`^${historyName(timeline).slice(0, 8)}[\\dA-F]{16}$`);
  const directory = join(dataDir, 'pg_wal');
  return readdirSync(directory).flatMap((name) => (form.test(name) ? join(directory, name) : []));
}

/** The path of a history file. */
export function historyFile({ dataDir }: Site, timeline: number): string {
  return join(dataDir, 'pg_wal', historyName(timeline));
}

/**
 * Makes the next promotion take a timeline that no other server can take: each has its own remainder. Two standbys that
 * are promoted from the same master would otherwise get the same number, and PostgreSQL would mix their histories.
 * It is also above `highestSeen`, because a recovery from the archive follows the highest number.
 * @returns that timeline, and the numbers that are skipped
 */
export function reserveTimelines(
  site: Site,
  servers: readonly ServerId[],
  highestSeen = 0,
): { readonly next: number; readonly skipped: readonly number[] } {
  const { withWal, withHistory } = timelinesIn(site);
  const place = Math.max(0, servers.toSorted().indexOf(site.server));
  const highest = Math.max(highestSeen, ...withWal, ...withHistory);
  const skipped: number[] = [];
  let next = Math.max(1, ...withWal) + 1;
  for (; next <= highest || next % servers.length !== place; next += 1) {
    if (!withHistory.includes(next)) skipped.push(next);
  }
  // No server is ever before 0/1, so none follows such a timeline.
  for (const timeline of skipped) writeFileSync(historyFile(site, timeline), '1\t0/1\tnever used\n', { mode: 0o600 });
  return { next, skipped };
}

/** A standby does not start if it knows a later timeline that it cannot follow. It fetches again those that it can. */
export function forgetLaterTimelines(site: Site, reached: number): void {
  const { withWal, withHistory } = timelinesIn(site);
  // A promotion copies the last file of WAL before it writes the history, and may crash in between.
  const unborn = withWal.filter((timeline) => timeline > reached && !withHistory.includes(timeline));
  for (const timeline of unborn) removeSegments(site, timeline);
  const own = Math.max(reached, ...withWal.filter((timeline) => !unborn.includes(timeline)));
  for (const timeline of withHistory) if (timeline > own) rmSync(historyFile(site, timeline));
}

/** Only for a timeline on which nothing was ever committed. */
export function removeSegments(site: Site, timeline: number): void {
  for (const file of segmentsOf(site, timeline)) rmSync(file);
}

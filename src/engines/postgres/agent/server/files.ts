// The files that the agent maintains for a server: standby signal, settings, credentials and timeline histories.

import { closeSync, existsSync, fsync, openSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { ServerId } from '../../../../../sentinel/index.js';
import { isHostName, splitAddress } from '../../../../platform/endpoint/host-port.js';
import { addressesOf } from '../../../../platform/endpoint/resolver.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { standbySignal } from '../../host/data-directory.js';
import { slotOf, type Site } from '../../host/site.js';
import { historyName, isSegmentName } from '../../sql/timeline.js';
import { DurableFile } from '../../../../platform/files/durable-file.js';
import { nodeFileSystem } from '../../../../platform/files/file-system.js';

/** Fsyncs a file or a directory. */
export async function flush(path: string): Promise<void> {
  // Each thread pool call may have to wait for a CPU, so only the fsync is asynchronous.
  const handle = openSync(path, 'r');
  try {
    await promisify(fsync)(handle);
  } finally {
    closeSync(handle);
  }
}

/** Atomic and durable. */
export function replaceFile(file: string, text: string): Promise<void> {
  return new DurableFile({ fs: nodeFileSystem, file }).replace(text);
}

/** Exists from the adoption of a running primary until a monitor first fences or unfences it. */
export function asFoundMarker({ workDir }: Site): string {
  return join(workDir, 'as-found');
}

/** The group's system identifier, as `ts join` or `ts setup` has checked it. It is removed at the adoption. */
export function invitedIdFile({ workDir }: Pick<Site, 'workDir'>): string {
  return join(workDir, 'invited-system-id');
}

/**
 * Exists from the takeover of Patroni's leader until another server of the group replicates. It has the command that
 * watches Patroni's leader key, with one word on each line.
 */
export function leaderKeyFile({ workDir }: Pick<Site, 'workDir'>): string {
  return join(workDir, 'check-leader-key');
}

/** The slot that an adopted standby used before Quorate's, until it is dropped. */
export function formerSlotFile({ workDir }: Site): string {
  return join(workDir, 'former-slot');
}

/** A copy of postgresql.auto.conf from before the adoption. A clone has none. */
export function originalSettingsFile({ workDir }: Site): string {
  return join(workDir, 'original.auto.conf');
}

/** Makes every future start bring up a standby, which accepts no writes until it has a lease. */
export async function startsAsStandby(site: Site): Promise<void> {
  const file = standbySignal(site);
  rmSync(asFoundMarker(site), { force: true });
  if (existsSync(file)) return;
  writeFileSync(file, '', { mode: 0o600 });
  await flush(dirname(file));
}

/** Whether `standby.signal` predates `postmaster.opts`, which the postmaster writes before checking for the signal. */
export function wasStartedAsStandby(site: Site): boolean {
  const writtenMs = (file: string): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN;
  return writtenMs(standbySignal(site)) < writtenMs(join(site.dataDir, 'postmaster.opts'));
}

/** The equivalent of `ALTER SYSTEM` without a session. Null resets a parameter. */
export async function setOffline(
  { dataDir }: Pick<Site, 'dataDir'>,
  values: Readonly<Record<string, string | null>>,
): Promise<void> {
  if (Object.keys(values).length === 0) return;
  const file = join(dataDir, 'postgresql.auto.conf');
  const kept = readOrEmpty(file)
    .split('\n')
    .filter((line) => line !== '' && !Object.hasOwn(values, /^\s*([\w.]*)/.exec(line)?.[1] ?? ''));
  const added = Object.entries(values).flatMap(([name, value]) =>
    value === null ? [] : `${name} = '${value.replace(/['\\]/g, '$&$&')}'`,
  );
  await replaceFile(file, `${[...kept, ...added].join('\n')}\n`);
}

/** Reads the format that ALTER SYSTEM writes. The names are in lower case. */
export function settingsIn(file: string): ReadonlyMap<string, string> {
  const lines = [...readOrEmpty(file).matchAll(/^([\w.]+) = '(.*)'$/gm)];
  return new Map(lines.map(([, name = '', value = '']) => [name.toLowerCase(), value.replace(/(['\\])\1/g, '$1')]));
}

/** Writes libpq's credential files, which keep the password out of settings that other roles can read. */
export async function writeLogin({ workDir, login }: Site, password: string): Promise<void> {
  const { tls } = login;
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

/** The settings for replicating from `master`, or from no upstream. */
export function linkTo(site: Site, master: ServerId | null): Readonly<Record<string, string>> {
  return { primary_slot_name: slotOf(site.server), primary_conninfo: master === null ? '' : conninfoTo(site, master) };
}

/** Keepalives and timeouts let both ends detect a dead peer within seconds. Slot synchronization needs the database. */
export function conninfoTo(site: Site, master: ServerId): string {
  const hostaddr = hostaddrOf(site, master);
  const values = {
    ...splitAddress(master),
    ...(hostaddr === undefined ? {} : { hostaddr }),
    user: site.login.user,
    dbname: 'postgres',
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

/** With `hostaddr`, libpq needs no DNS, and uses the name only to check the certificate. Undefined for an IP address. */
export function hostaddrOf({ login }: Site, master: ServerId): string | undefined {
  const { host } = splitAddress(master);
  return isHostName(host) ? addressesOf(host, login.resolver)[0] : undefined;
}

function tlsValues({ workDir, login: { tls } }: Site): Readonly<Record<string, string>> {
  if (tls === null) return {};
  const local = tls.cert === null ? {} : { sslcert: join(workDir, 'cert.pem'), sslkey: join(workDir, 'key.pem') };
  const sslrootcert = tls.ca === null ? '/etc/ssl/certs/ca-certificates.crt' : join(workDir, 'ca.pem');
  return { ...local, ...(tls.isVerified ? { sslmode: 'verify-full', sslrootcert } : { sslmode: 'require' }) };
}

/** The timelines that have segments in `pg_wal`, and those that have history files. */
export function timelinesIn({ dataDir }: Pick<Site, 'dataDir'>): {
  readonly withWal: readonly number[];
  readonly withHistory: readonly number[];
} {
  const names = readdirSync(join(dataDir, 'pg_wal'));
  const numbersOf = (isWanted: (name: string) => boolean) =>
    names.filter(isWanted).map((name) => Number.parseInt(name.slice(0, 8), 16));
  return { withWal: numbersOf(isSegmentName), withHistory: numbersOf((name) => /^[\dA-F]{8}\.history$/.test(name)) };
}

export function segmentsOf({ dataDir }: Site, timeline: number): readonly string[] {
  const form = new RegExp(`^${historyName(timeline).slice(0, 8)}[\\dA-F]{16}$`);
  const directory = join(dataDir, 'pg_wal');
  return readdirSync(directory).flatMap((name) => (form.test(name) ? join(directory, name) : []));
}

/** The history of a number that was skipped. Every server is past 0/1, so none can follow such a timeline. */
export const UNUSED_TIMELINE = '1\t0/1\tnever used\n';

export function historyFile({ dataDir }: Site, timeline: number): string {
  return join(dataDir, 'pg_wal', historyName(timeline));
}

/**
 * Steers the next promotion to a timeline that no other server can choose: each has its own residue modulo the number
 * of servers. Otherwise two standbys of one master could get the same number, and PostgreSQL would confuse their
 * histories. The timeline is also above `highestSeen`, because archive recovery follows the highest number.
 */
export function reserveTimelines(
  site: Site,
  servers: readonly ServerId[],
  highestSeen = 0,
): { readonly next: number; readonly skipped: readonly number[] } {
  const { withWal, withHistory } = timelinesIn(site);
  const index = Math.max(0, servers.toSorted().indexOf(site.server));
  const highest = Math.max(highestSeen, ...withWal, ...withHistory);
  const skipped: number[] = [];
  let next = Math.max(1, ...withWal) + 1;
  for (; next <= highest || next % servers.length !== index; next += 1) {
    if (!withHistory.includes(next)) skipped.push(next);
  }
  for (const timeline of skipped) writeFileSync(historyFile(site, timeline), UNUSED_TIMELINE, { mode: 0o600 });
  return { next, skipped };
}

/** A standby fails to start if it knows a later timeline that it cannot follow. It refetches those that it can. */
export function forgetLaterTimelines(site: Site, reached: number): void {
  const { withWal, withHistory } = timelinesIn(site);
  // A promotion copies the last WAL segment before it writes the history file, and may crash in between.
  const unfinished = withWal.filter((timeline) => timeline > reached && !withHistory.includes(timeline));
  for (const timeline of unfinished) removeSegments(site, timeline);
  const latest = Math.max(reached, ...withWal.filter((timeline) => !unfinished.includes(timeline)));
  for (const timeline of withHistory) if (timeline > latest) rmSync(historyFile(site, timeline));
}

/** Only for a timeline on which nothing was ever committed. */
export function removeSegments(site: Site, timeline: number): void {
  for (const file of segmentsOf(site, timeline)) rmSync(file);
}

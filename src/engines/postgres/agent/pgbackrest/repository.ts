// Runs pgBackRest (https://pgbackrest.org/command.html) on the first repository of the group's stanza. Needs version 2.41.

import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { requireSpace } from '../../../../platform/disk/space.js';
import { errorMessage } from '../../../../platform/errors.js';
import type { Backup, JobControl, JobOf } from '../../../contract/jobs.js';
import type { PgBackRestSettings } from '../../host/keys.js';
import type { Site } from '../../host/site.js';
import { offsetOf } from '../../sql/timeline.js';
import { runProgram } from '../server/run-program.js';
import { GUIDE, optionsIn, remoteCommand, whyNotReached } from './repository-host.js';

const backupSchema = z.object({
  label: z.string(),
  type: z.enum(['full', 'diff', 'incr']),
  timestamp: z.object({ start: z.number(), stop: z.number() }),
  info: z.object({ size: z.number() }),
  database: z.object({ id: z.number() }),
  archive: z.object({ stop: z.nullable(z.string()) }),
  lsn: z.optional(z.object({ stop: z.string() })),
  annotation: z.optional(z.record(z.string(), z.string())),
  'error-list': z.optional(z.array(z.string())),
  tablespace: z.nullish(z.array(z.object({ oid: z.number(), destination: z.string() }))),
});

const infoSchema = z.tuple([
  z.object({
    status: z.object({ code: z.number(), message: z.string() }),
    repo: z.array(z.object({ status: z.object({ message: z.string() }) })),
    db: z.array(z.object({ id: z.number(), version: z.string(), 'system-id': z.float64() })),
    archive: z.array(z.object({ id: z.string(), database: z.object({ id: z.number() }) })),
    backup: z.array(backupSchema),
  }),
]);

/** Other codes mean that the stanza is missing or unreadable. */
const STATUS = { ok: 0, noBackup: 2 };

const WITH_PROGRESS = '--log-level-console=detail';

export interface StoredBackup extends Backup {
  /** Where its WAL ends. */
  readonly timeline: number;
  readonly offset: number;
}

export interface Catalog {
  /** Oldest first. */
  readonly backups: readonly StoredBackup[];
  /** Of the current database, rounded to 53 bits. */
  readonly systemId: number | undefined;
  /** The directory of its WAL; null while there is none. */
  readonly archive: string | null;
}

export class Repository {
  readonly #site: Site;
  readonly #control: JobControl;
  readonly #settings: PgBackRestSettings;

  constructor(site: Site, control: JobControl) {
    if (site.settings.pgbackrest === undefined)
      throw new Error('its agent has no postgres.pgbackrest: add that to quorate.yaml, and restart quorate-postgres');
    this.#site = site;
    this.#control = control;
    this.#settings = site.settings.pgbackrest;
  }

  async catalog(): Promise<Catalog> {
    const { db, archive, backup } = await this.#info();
    const current = Math.max(...db.map(({ id }) => id));
    const versionOf = (id: number) => db.find((each) => each.id === id)?.version;
    const backups = backup.map(({ label, type, timestamp, info, database, archive: wal, lsn }) => ({
      id: label,
      type,
      startedUnixMs: 1000 * timestamp.start,
      finishedUnixMs: 1000 * timestamp.stop,
      bytes: info.size,
      problem:
        database.id === current ? null : `it is from PostgreSQL ${versionOf(database.id)}, before a stanza-upgrade`,
      timeline: Number.parseInt(wal.stop?.slice(0, 8) ?? '1', 16),
      offset: offsetOf(lsn?.stop ?? '0/0'),
    }));
    const directory = archive.find(({ database }) => database.id === current)?.id;
    return {
      backups,
      systemId: db.find(({ id }) => id === current)?.['system-id'],
      archive: directory === undefined ? null : `archive/${this.#settings.stanza}/${directory}`,
    };
  }

  /** A backup that Quorate has not taken has no group and no configuration. `tablespaces` maps OIDs to locations. */
  async describe(id: string) {
    const {
      annotation = {},
      tablespace,
      'error-list': corrupt = [],
    } = (await this.#info(`--set=${id}`)).backup.find(({ label }) => label === id) ?? {};
    return {
      group: annotation['quorate-group'],
      configuration: Buffer.from(annotation['quorate-configuration'] ?? '', 'base64url').toString(),
      /** The files in which pgBackRest has found wrong page checksums. */
      corrupt,
      tablespaces: new Map(tablespace?.map(({ oid, destination }) => [String(oid), destination])),
    };
  }

  async backUp(group: string, { configuration, expires }: JobOf<'backup'>, isOnStandby: boolean): Promise<void> {
    const lastFull = (await this.catalog()).backups.findLast(({ type }) => type === 'full');
    const isFull = Date.now() - (lastFull?.startedUnixMs ?? 0) >= (this.#settings.full_interval ?? 0);
    const args = [
      'backup',
      '--repo=1',
      `--type=${isFull ? 'full' : 'diff'}`,
      '--start-fast',
      isOnStandby ? '--backup-standby' : '--no-backup-standby',
      ...(expires ? ['--no-expire-auto'] : []),
      `--annotation=quorate-group=${group}`,
      `--annotation=quorate-configuration=${Buffer.from(configuration).toString('base64url')}`,
    ];
    await this.#runWithProgress(await this.#writingCommand([WITH_PROGRESS, ...args]));
  }

  /** Removes the oldest full backups with their WAL, as far as neither they nor their dependents are to be kept. */
  async expire(ids: readonly string[]): Promise<void> {
    const { backups } = await this.catalog();
    const oldest = backups.findIndex(({ id }) => !ids.includes(id));
    const count = 1 + backups.slice(oldest + 1).filter(({ type }) => type === 'full').length;
    const args = ['expire', '--repo=1', '--repo1-retention-full-type=count', `--repo1-retention-full=${count}`];
    await this.#runWithProgress(await this.#writingCommand([WITH_PROGRESS, ...args]));
  }

  /** Why a repository host could not back up the local server, now or as the master; null if it could. Never rejects. */
  async backupObstacle(): Promise<string | null> {
    try {
      const command = await this.#remoteCommand(['--log-level-console=info', 'check', '--no-backup-standby']);
      if (command === null) return null;
      const { log, failure } = await this.#logOf(command);
      const unreached = optionsIn(log).size === 0 ? null : await whyNotReached(log, this.#site.virtualAddresses);
      return unreached ?? (failure && `pgbackrest check fails on the repository host (${failure}). See ${GUIDE}`);
    } catch (error) {
      return errorMessage(error);
    }
  }

  /**
   * Replaces `scratch`, and returns the data directory in it. Whatever pgbackrest.conf says, nothing else is written.
   * With `locations`, only the files that differ are replaced, there and in those tablespaces, which are given by OID.
   */
  async restore(
    { id, bytes }: Backup,
    scratch: string,
    locations: Readonly<Record<string, string>> | null = null,
  ): Promise<string> {
    const dataDir = join(scratch, 'data');
    // The WAL may be a link to another disk.
    const obsolete = locations === null ? [scratch] : ['pg_wal', 'postmaster.pid'].map((name) => join(dataDir, name));
    for (const path of obsolete) await rm(path, { recursive: true, force: true });
    await mkdir(dataDir, { recursive: true });
    await requireSpace(scratch, locations === null ? bytes : 0);
    const oids = [...(await this.describe(id)).tablespaces.keys()];
    const args = [
      'restore',
      '--repo=1',
      `--set=${id}`,
      '--type=none',
      ...(locations === null ? [] : ['--delta']),
      `--pg1-path=${dataDir}`,
      `--spool-path=${scratch}/spool`,
      '--no-link-all',
      '--reset-link-map',
      '--reset-db-include',
      '--reset-db-exclude',
      ...(oids.length === 0
        ? ['--reset-tablespace-map']
        : oids.map((oid) => `--tablespace-map=${oid}=${locations?.[oid] ?? `${scratch}/tablespaces/${oid}`}`)),
    ];
    await this.#runWithProgress(this.#command([WITH_PROGRESS, ...args]), scratch);
    return dataDir;
  }

  /** For a server in that data directory. */
  restoreCommand(dataDir: string): string {
    const words = this.#command(['archive-get', '--no-archive-async', `--pg1-path=${dataDir}`]);
    return `${words.map((word) => `'${word.replaceAll("'", "'\\''").replaceAll('%', '%%')}'`).join(' ')} %f "%p"`;
  }

  /** The archived history files, by timeline, in ascending order. */
  async histories(catalog: Catalog): Promise<ReadonlyMap<number, string>> {
    const histories = new Map<number, string>();
    for (const name of await this.historyNames(catalog))
      histories.set(
        Number.parseInt(name, 16),
        `${await this.#run(['repo-get', '--repo=1', `${catalog.archive}/${name}`])}\n`,
      );
    return histories;
  }

  historyNames({ archive }: Catalog): Promise<readonly string[]> {
    return this.#list(archive, /^[\dA-F]{8}\.history$/gm);
  }

  /** The archived segments whose names begin with these 16 digits. */
  segmentsIn({ archive }: Catalog, directory: string): Promise<readonly string[]> {
    return this.#list(archive && `${archive}/${directory}`, /^[\dA-F]{24}(?=-)/gm);
  }

  /** The name of the last archived segment, of this timeline or a lower one. */
  async lastSegment(catalog: Catalog, timeline: number): Promise<string | undefined> {
    const directories = await this.#list(catalog.archive, /^[\dA-F]{16}$/gm);
    const last = directories.findLast((name) => Number.parseInt(name.slice(0, 8), 16) <= timeline);
    return last && (await this.segmentsIn(catalog, last)).at(-1);
  }

  /** In ascending order. */
  async #list(directory: string | null, names: RegExp): Promise<readonly string[]> {
    return directory === null ? [] : ((await this.#run(['repo-ls', '--repo=1', directory])).match(names) ?? []);
  }

  async #info(...options: readonly string[]) {
    const [stanza] = infoSchema.parse(JSON.parse(await this.#run(['info', '--repo=1', '--output=json', ...options])));
    if (Object.values(STATUS).includes(stanza.status.code)) return stanza;
    const { message } = stanza.repo[0]?.status ?? stanza.status;
    const { stanza: name, config_file: file } = this.#settings;
    const config = file === undefined ? '' : ` --config=${file}`;
    throw new Error(
      `pgBackRest reports "${message.split('\n')[0]}". Check that the repository is available. To create it, run on the master, as the server's user: pgbackrest --stanza=${name}${config} stanza-create`,
    );
  }

  #command(args: readonly string[]): readonly string[] {
    const { program, config_file: file } = this.#settings;
    return [program, ...(file === undefined ? [] : [`--config=${file}`]), ...this.#commonOptions(), ...args];
  }

  #commonOptions(): readonly string[] {
    return [`--stanza=${this.#settings.stanza}`, '--log-level-stderr=error'];
  }

  async #writingCommand(args: readonly string[]): Promise<readonly string[]> {
    return (await this.#remoteCommand(args)) ?? this.#command(args);
  }

  async #remoteCommand(args: readonly string[]): Promise<readonly string[] | null> {
    // Without the name of a file, this command only logs its options.
    const { log, failure } = await this.#logOf(this.#command(['--log-level-console=info', 'archive-get']));
    const options = optionsIn(log);
    if (options.size === 0) throw new Error(failure ?? 'pgBackRest has not logged its options');
    return remoteCommand(this.#settings, options, [...this.#commonOptions(), ...args]);
  }

  async #logOf(command: readonly string[]) {
    const log: string[] = [];
    const options = { signal: this.#control.signal, onLine: (line: string) => void log.push(line) };
    return { failure: await runProgram(this.#site, command, options).then(() => null, errorMessage), log };
  }

  #run(args: readonly string[]): Promise<string> {
    return runProgram(this.#site, this.#command(['--log-level-console=off', ...args]), {
      signal: this.#control.signal,
    });
  }

  async #runWithProgress(command: readonly string[], cwd = this.#site.workDir): Promise<void> {
    const { signal, onPercent } = this.#control;
    const onLine = (line: string): void => {
      const percent = /, (\d+)[\d.]*%\)/.exec(line)?.[1];
      if (percent !== undefined) onPercent(Number(percent));
    };
    await runProgram(this.#site, command, { signal, onLine, cwd });
  }
}

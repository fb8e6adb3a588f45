// Reads a master's files over SQL during a non-exclusive base backup.

import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import { slotOf, type Site } from '../../host/site.js';
import { firstValue, literal, type Session } from '../../sql/session.js';
import { lsnOf, offsetOf } from '../../sql/timeline.js';
import { within } from '../../../../platform/timers.js';

/** A backup in progress. It is aborted when the session closes. */
export interface Backup {
  readonly timeline: number;
  /** The starting WAL offset. */
  readonly offset: number;
  readonly segmentBytes: number;
  /** The permissions of the master's directories. */
  readonly mode: number;
  readonly majorVersion: number;
}

/** A byte range of a file. The path is relative to the data directory. */
export interface Chunk {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

const QUERY_TIMEOUT_MS = 60_000;
/** Starting a backup waits for a checkpoint. */
const CHECKPOINT_MS = 3_600_000;
/** Binary `COPY` sends a 19-byte header, a 2-byte field count and a 4-byte field length. */
const LENGTH_AT = 21;
const VALUE_AT = 25;

const entriesSchema = z.array(
  z.object({ name: z.string().check(z.regex(/^(?!\.\.?$)[^/]+$/)), size: z.number(), isdir: z.boolean() }),
);

/** A directory entry on the master. */
export type Entry = z.output<typeof entriesSchema>[number];

/** Every query has a timeout. */
export class BackupSource {
  readonly #site: Site;
  readonly #session: Session;

  constructor(site: Site, session: Session) {
    this.#site = site;
    this.#session = session;
  }

  async begin(): Promise<Backup> {
    const [server = {}] = await this.#withTimeout(
      this.#session.query(`select pg_is_in_recovery() as is_standby, current_setting('data_directory_mode') as mode,
        current_setting('server_version_num')::int / 10000 as major, pg_size_bytes(current_setting('wal_segment_size')) as segment`),
    );
    if (server['is_standby'] !== 'f') throw new Error('the master has not been unfenced yet');
    const majorVersion = Number(server['major']);
    const start = majorVersion < 15 ? "pg_start_backup('quorate', true, false)" : "pg_backup_start('quorate', true)";
    const [{ lsn, file } = {}] = await this.#withTimeout(
      this.#session.query(`select lsn, pg_walfile_name(lsn) as file from ${start} as lsn`),
      CHECKPOINT_MS,
    );
    return {
      timeline: Number.parseInt(file?.slice(0, 8) ?? '', 16),
      offset: offsetOf(lsn ?? ''),
      segmentBytes: Number(server['segment']),
      mode: Number.parseInt(server['mode'] ?? '700', 8) & 0o750,
      majorVersion,
    };
  }

  /** Returns the ending WAL offset and the contents of `backup_label`. */
  async end({ majorVersion }: Backup): Promise<{ readonly offset: number; readonly label: string }> {
    const stop = majorVersion < 15 ? 'pg_stop_backup(false, false)' : 'pg_backup_stop(false)';
    const [{ lsn, labelfile } = {}] = await this.#withTimeout(
      this.#session.query(`select lsn, labelfile from ${stop}`),
    );
    return { offset: offsetOf(lsn ?? ''), label: labelfile ?? '' };
  }

  /** Follows symbolic links. Empty if the directory no longer exists. */
  list(directory: string): Promise<readonly Entry[]> {
    const query = `select coalesce(json_agg(json_build_object('name', name, 'size', size, 'isdir', isdir)), '[]')
      from pg_ls_dir(${literal(directory)}, true, false) as name, pg_stat_file(${literal(`${directory}/`)} || name, true)
      where size is not null`;
    return this.#withTimeout(this.#session.json(query, entriesSchema));
  }

  /** Returns `known` itself, without a transfer, if the master has the same bytes; null if the file is missing. */
  async read({ path, offset, length }: Chunk, known: Buffer): Promise<Buffer | null> {
    const hash = createHash('sha256').update(known).digest('hex');
    const value =
      known.length === length ? `case when sha256(bytes) <> decode('${hash}', 'hex') then bytes end` : 'bytes';
    const file = `select pg_read_binary_file(${literal(path)}, ${offset}, ${length}, true) as bytes offset 0`;
    const sent = await this.#withTimeout(
      this.#session.copyOut(
        `copy (select ${value} from (${file}) as file where bytes is not null) to stdout (format binary)`,
      ),
    );
    if (sent.length < VALUE_AT) return null;
    const sentBytes = sent.readInt32BE(LENGTH_AT);
    return sentBytes < 0 ? known : sent.subarray(VALUE_AT, VALUE_AT + sentBytes);
  }

  /** The master's WAL flush offset. */
  async flushed(): Promise<number> {
    return offsetOf(
      firstValue(await this.#withTimeout(this.#session.query('select pg_current_wal_flush_lsn()'))) ?? '',
    );
  }

  /** Advances this server's slot, so that the master can recycle earlier WAL. */
  async release(offset: number): Promise<void> {
    const lsn = literal(lsnOf(offset));
    await this.#withTimeout(
      this.#session.query(`select pg_replication_slot_advance(slot_name, ${lsn}) from pg_replication_slots
        where slot_name = '${slotOf(this.#site.server)}' and not active and restart_lsn < ${lsn}`),
    );
  }

  #withTimeout<T>(work: Promise<T>, timeoutMs = QUERY_TIMEOUT_MS): Promise<T> {
    const onTimeout = (): Promise<T> => Promise.reject(new Error('the master does not respond'));
    return within({ timers: this.#site.timers, timeoutMs, work, onTimeout });
  }
}

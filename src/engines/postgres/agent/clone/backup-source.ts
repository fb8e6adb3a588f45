import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import { slotOf, type Site } from '../../host/site.js';
import { firstValue, literal, type Session } from '../../sql/session.js';
import { lsnOf, offsetOf } from '../../sql/timeline.js';
import { within } from '../../../../platform/timers.js';

/** A backup that the master has begun. It lasts as long as the session. */
export interface Backup {
  readonly timeline: number;
  /** Where its WAL begins. */
  readonly offset: number;
  readonly segmentBytes: number;
  /** The permissions of the master's directories. */
  readonly mode: number;
  readonly majorVersion: number;
}

/** A part of a file. The path is relative to the data directory. */
export interface Piece {
  readonly path: string;
  readonly offset: number;
  readonly length: number;
}

const ANSWER_MS = 60_000;
/** A backup begins with a checkpoint. */
const CHECKPOINT_MS = 3_600_000;
/** `COPY` in binary format sends a header of 19 bytes, the number of values in 2, and the length of the value in 4. */
const LENGTH_AT = 21;
const VALUE_AT = 25;

const entriesSchema = z.array(
  z.object({ name: z.string().check(z.regex(/^(?!\.\.?$)[^/]+$/)), size: z.number(), isdir: z.boolean() }),
);

/** A file or a directory of the master. */
export type Entry = z.output<typeof entriesSchema>[number];

/** Reads the files of a master by SQL, between the start and the end of a backup. Every question has a timeout. */
export class BackupSource {
  readonly #site: Site;
  readonly #session: Session;

  constructor(site: Site, session: Session) {
    this.#site = site;
    this.#session = session;
  }

  async begin(): Promise<Backup> {
    const [server = {}] = await this.#inTime(
      this.#session.query(`select pg_is_in_recovery() as is_standby, current_setting('data_directory_mode') as mode,
        current_setting('server_version_num')::int / 10000 as major, pg_size_bytes(current_setting('wal_segment_size')) as segment`),
    );
    if (server['is_standby'] !== 'f') throw new Error('the master has not been opened yet');
    const majorVersion = Number(server['major']);
    const start = majorVersion < 15 ? "pg_start_backup('quorate', true, false)" : "pg_backup_start('quorate', true)";
    const [{ lsn, file } = {}] = await this.#inTime(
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

  /** @returns where its WAL ends, and the text of `backup_label` */
  async end({ majorVersion }: Backup): Promise<{ readonly offset: number; readonly label: string }> {
    const stop = majorVersion < 15 ? 'pg_stop_backup(false, false)' : 'pg_backup_stop(false)';
    const [{ lsn, labelfile } = {}] = await this.#inTime(this.#session.query(`select lsn, labelfile from ${stop}`));
    return { offset: offsetOf(lsn ?? ''), label: labelfile ?? '' };
  }

  /** Empty for a directory that has vanished. Links are followed. */
  list(directory: string): Promise<readonly Entry[]> {
    const query = `select coalesce(json_agg(json_build_object('name', name, 'size', size, 'isdir', isdir)), '[]')
      from pg_ls_dir(${literal(directory)}, true, false) as name, pg_stat_file(${literal(`${directory}/`)} || name, true)
      where size is not null`;
    return this.#inTime(this.#session.json(query, entriesSchema));
  }

  /** If the master has the same bytes as `known`, it does not send them, and `known` itself is returned. Null: no such file. */
  async read({ path, offset, length }: Piece, known: Buffer): Promise<Buffer | null> {
    const hash = createHash('sha256').update(known).digest('hex');
    const value =
      known.length === length ? `case when sha256(bytes) <> decode('${hash}', 'hex') then bytes end` : 'bytes';
    const file = `select pg_read_binary_file(${literal(path)}, ${offset}, ${length}, true) as bytes offset 0`;
    const sent = await this.#inTime(
      this.#session.copyOut(
        `copy (select ${value} from (${file}) as file where bytes is not null) to stdout (format binary)`,
      ),
    );
    if (sent.length < VALUE_AT) return null;
    const sentBytes = sent.readInt32BE(LENGTH_AT);
    return sentBytes < 0 ? known : sent.subarray(VALUE_AT, VALUE_AT + sentBytes);
  }

  /** How far the master has its WAL on disk. */
  async flushed(): Promise<number> {
    return offsetOf(firstValue(await this.#inTime(this.#session.query('select pg_current_wal_flush_lsn()'))) ?? '');
  }

  /** Lets the master remove the WAL before this offset, as far as this server is concerned. */
  async release(offset: number): Promise<void> {
    const lsn = literal(lsnOf(offset));
    await this.#inTime(
      this.#session.query(`select pg_replication_slot_advance(slot_name, ${lsn}) from pg_replication_slots
        where slot_name = '${slotOf(this.#site.server)}' and not active and restart_lsn < ${lsn}`),
    );
  }

  #inTime<T>(work: Promise<T>, timeoutMs = ANSWER_MS): Promise<T> {
    const onTimeout = (): Promise<T> => Promise.reject(new Error('the master does not answer'));
    return within({ timers: this.#site.timers, timeoutMs, work, onTimeout });
  }
}

// Takes a base backup that transfers only what differs from the files already on this host.

import { constants } from 'node:fs';
import { chmod, lstat, mkdir, open, readdir, rm, statfs, symlink, writeFile, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { contentOf } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { segmentName } from '../../sql/timeline.js';
import { sizeText } from '../../../../platform/values/measure-text.js';
import type { Backup, BackupSource, Entry } from './backup-source.js';
import { cloneDir, type Tablespaces } from './clone-directory.js';

export interface DeltaCopyOptions {
  readonly site: Site;
  readonly source: BackupSource;
  readonly backup: Backup;
  readonly tablespaces: Tablespaces;
  readonly onPercent: (percent: number) => void;
}

/** Excludes WAL. */
export interface TransferStats {
  fetchedBytes: number;
  reusedBytes: number;
}

/** The master recycled WAL before it could be copied. */
export class WalRemoved extends Error {}

interface File {
  readonly path: string;
  readonly size: number;
}

const CHUNK_BYTES = 1024 * 1024;
/** How often WAL is fetched, to stay ahead of the master's recycling. */
const WAL_MS = 1000;
/** Free space to leave, in WAL segments. */
const SPARE_SEGMENTS = 4;

/** What the PostgreSQL manual excludes from a base backup: the contents of these directories, and the names below. */
const EMPTY_DIRECTORY = /^pg_(?:wal|replslot|dynshmem|notify|serial|snapshots|stat_tmp|subtrans)$/;
const EXCLUDED =
  /^(?:pgsql_tmp|pg_internal\.init|\.s\.PGSQL\.|(?:postmaster\.(?:pid|opts)|backup_(?:label|manifest)|tablespace_map)$)/;

/**
 * Turns the clone directory into a base backup, whatever it contains. Each chunk is compared with the master's by
 * checksum, and fetched if it differs. A missing chunk is first looked up in the old data directory.
 */
export class DeltaCopy {
  readonly #options: DeltaCopyOptions;
  readonly #root: string;
  /** Start of the next WAL segment to copy. */
  #walOffset: number;
  #walAtMs = 0;

  constructor(options: DeltaCopyOptions) {
    const { site, backup } = options;
    this.#options = options;
    this.#root = cloneDir(site);
    this.#walOffset = backup.offset - (backup.offset % backup.segmentBytes);
  }

  /** Does not fsync the files. */
  async run(): Promise<TransferStats> {
    const { site, source, backup, onPercent } = this.#options;
    const files = await this.#matchDirectory('.');
    await this.#requireSpace(files);
    await mkdir(join(this.#root, 'pg_wal', 'archive_status'));
    const totalBytes = files.reduce((sum, { size }) => sum + size, 0);
    const stats = { fetchedBytes: 0, reusedBytes: 0 };
    for (const file of files) {
      for await (const { bytes, isFetched } of this.#copyFile(file)) {
        stats[isFetched ? 'fetchedBytes' : 'reusedBytes'] += bytes;
        onPercent(Math.floor((100 * (stats.fetchedBytes + stats.reusedBytes)) / totalBytes));
        if (site.timers.nowMs() - this.#walAtMs > WAL_MS) await this.#copyWalBefore(await source.flushed());
      }
    }
    const end = await source.end(backup);
    await this.#copyWalBefore(end.offset + backup.segmentBytes - 1);
    for (const { name, size } of await source.list('pg_wal'))
      if (name.endsWith('.history')) await this.#copyWalFile(name, size);
    await writeFile(join(this.#root, 'backup_label'), end.label);
    return stats;
  }

  /** Mirrors the master's directory tree, removes extraneous entries, and returns the master's files. */
  async #matchDirectory(path: string): Promise<readonly File[]> {
    const { backup, tablespaces } = this.#options;
    const [local, tablespace] = [join(this.#root, path), tablespaces.get(path)];
    if (tablespace !== undefined) {
      await symlink(dirname(tablespace), local);
      return this.#matchDirectory(join(path, basename(tablespace)));
    }
    await mkdir(local, { recursive: true });
    await chmod(local, backup.mode);
    const entries = new Map((await this.#entriesOf(path)).map((entry) => [entry.name, entry]));
    for (const name of await readdir(local)) {
      const found = await lstat(join(local, name));
      const isKept = !found.isSymbolicLink() && entries.get(name)?.isdir === found.isDirectory();
      if (!isKept || tablespaces.has(join(path, name))) await rm(join(local, name), { recursive: true });
    }
    const files: (readonly File[])[] = [];
    for (const { name, size, isdir } of entries.values())
      files.push(isdir ? await this.#matchDirectory(join(path, name)) : [{ path: join(path, name), size }]);
    return files.flat();
  }

  async #entriesOf(path: string): Promise<readonly Entry[]> {
    const { source, tablespaces } = this.#options;
    if (EMPTY_DIRECTORY.test(path)) return [];
    // WAL replay recreates any tablespace that was added after the backup started.
    const isCopied = (name: string) =>
      path === 'pg_tblspc' ? tablespaces.has(join(path, name)) : !EXCLUDED.test(name);
    return (await source.list(path)).filter(({ name }) => isCopied(name));
  }

  /** A full disk would also prevent the server from starting on its old data, and the monitor from saving votes. */
  async #requireSpace(files: readonly File[]): Promise<void> {
    const { site, backup } = this.#options;
    let neededBytes = SPARE_SEGMENTS * backup.segmentBytes;
    for (const { path, size } of files.filter((file) => !file.path.startsWith('pg_tblspc/')))
      neededBytes += size - ((await lstat(join(this.#root, path)).catch(() => null))?.size ?? 0);
    const { bavail, bsize } = await statfs(this.#root);
    if (neededBytes <= bavail * bsize) return;
    const orEmpty = contentOf(site) === 'nothing' ? '' : `, or empty ${site.dataDir} if you do not need its data`;
    throw new Error(
      `the file system of ${site.workDir} needs another ${sizeText(neededBytes - bavail * bsize)}: free up space${orEmpty}`,
    );
  }

  /** Yields once per chunk. WAL replay covers a file that grows, shrinks or is deleted during the copy. */
  async *#copyFile({ path, size }: File): AsyncGenerator<{ readonly bytes: number; readonly isFetched: boolean }> {
    const { site, source, backup } = this.#options;
    const target = await open(join(this.#root, path), constants.O_RDWR | constants.O_CREAT);
    const old = await open(join(site.dataDir, path)).catch(() => null);
    try {
      let offset = 0;
      while (offset < size) {
        const length = Math.min(CHUNK_BYTES, size - offset);
        const local = await readChunk(target, offset, length);
        const known = local.length === length || old === null ? local : await readChunk(old, offset, length);
        const bytes = await source.read({ path, offset, length }, known);
        if (bytes === null) return await rm(join(this.#root, path));
        if (bytes !== local) await writeChunk(target, offset, bytes);
        offset += bytes.length;
        yield { bytes: bytes.length, isFetched: bytes !== known };
        if (bytes.length < length) break;
      }
      await target.truncate(offset);
      await target.chmod(backup.mode & 0o640);
    } finally {
      await Promise.all([target.close(), old?.close()]);
    }
  }

  /** Copies the WAL segments that end at or before this offset. */
  async #copyWalBefore(offset: number): Promise<void> {
    const { site, source, backup } = this.#options;
    const { timeline, segmentBytes } = backup;
    for (; this.#walOffset + segmentBytes <= offset; this.#walOffset += segmentBytes)
      await this.#copyWalFile(segmentName(timeline, this.#walOffset, segmentBytes), segmentBytes);
    // A standby may request the last segment again.
    await source.release(Math.max(0, this.#walOffset - segmentBytes));
    this.#walAtMs = site.timers.nowMs();
  }

  async #copyWalFile(name: string, size: number): Promise<void> {
    let copiedBytes = 0;
    for await (const { bytes } of this.#copyFile({ path: join('pg_wal', name), size })) copiedBytes += bytes;
    if (copiedBytes < size) throw new WalRemoved(`the master removed WAL segment ${name} before it was copied`);
    // Archiving it is the master's job.
    await writeFile(join(this.#root, 'pg_wal', 'archive_status', `${name}.done`), '');
  }
}

/** Ignores read errors: the chunk is then fetched. */
async function readChunk(file: FileHandle, offset: number, length: number): Promise<Buffer> {
  const buffer = Buffer.allocUnsafe(length);
  const { bytesRead } = await file.read(buffer, 0, length, offset).catch(() => ({ bytesRead: 0 }));
  return buffer.subarray(0, bytesRead);
}

/** Handles short writes, which occur on a nearly full disk. */
async function writeChunk(file: FileHandle, offset: number, bytes: Buffer): Promise<void> {
  for (let done = 0; done < bytes.length; )
    done += (await file.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
}

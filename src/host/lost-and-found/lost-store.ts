// Stores diverged writes on disk, within the configured size and retention.

import { mkdir, readdir, rename, rm, statfs, open, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { errorCode } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import { nodeFileSystem } from '../../platform/files/file-system.js';
import { formatManifest, parseManifest, sizeOf, type Manifest, type ManifestFile } from './manifest.js';
import { createHash } from 'node:crypto';
import type { CopySink } from '../../engines/contract/diverged-writes.js';

export interface LostStoreOptions {
  /** The monitor's `lost-and-found` directory, created on demand. */
  readonly directory: string;
  /** Maximum total size across all groups. */
  readonly maxBytes: number;
  readonly nowUnixMs: () => number;
  /** Monotonic clock. */
  readonly nowMs: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
  /** Bytes available to an unprivileged process in the directory. */
  readonly freeBytes?: (directory: string) => Promise<number>;
}

/** Each entry is a directory GROUP/ID/ that contains `manifest.json` and the files it lists. */
export interface LostStore {
  /** Newest first. */
  list(group: string): Promise<readonly Manifest[]>;
  /** False if there is no such entry. */
  drop(group: string, id: string): Promise<boolean>;
  /**
   * Ensures space for `bytes` in addition to the current entry's `writtenBytes`, evicting precautionary copies if
   * necessary, oldest first. Resolves with null, or with the reason for failure.
   */
  ensureSpace(bytes: number, writtenBytes?: number): Promise<string | null>;
  /** May reject with a system error. Writes to the draft may also reject with NoSpaceError. */
  begin(group: string, server: string): Promise<{ readonly id: string; readonly draft: DivergenceDraft }>;
  /** Removes expired entries and, if `isStart`, those that a previous run left unfinished. */
  sweep(options: { readonly isStart: boolean }): Promise<void>;
}

/** A write was refused so that the disk stays usable for the monitor's own state. */
export class NoSpaceError extends Error {}

/** If the clock jumps forward by more than this between sweeps, expiry times are shifted with it. */
const LEAP_MS = 60_000;
const MAX_MANIFEST_BYTES = 1024 * 1024;
const UNFINISHED = '.unfinished-';
/** Free space is checked again after this many bytes. */
const CHECK_EVERY_BYTES = 8 * 1024 * 1024;

/** Performs no I/O until first used. */
export function createLostStore(options: LostStoreOptions): LostStore {
  const { directory, maxBytes, nowUnixMs, nowMs, log, freeBytes = freeBytesOf } = options;
  const aheadMs = (): number => nowUnixMs() - nowMs();
  let sweptAheadMs = aheadMs();
  const directoryOf = (group: string): string => join(directory, encodeURIComponent(group));

  const ensureSpace = async (wanted: number, written = 0): Promise<string | null> => {
    const entries = await listAll(directory);
    const free = await freeBytes(directory);
    const { reason, removable } = planEviction({ entries, wanted, written, free, directory, maxBytes });
    for (const { group, id, server } of removable) {
      await remove(directoryOf(group), id);
      log.warn({ group, id, server }, 'lost-and-found entry evicted to free space');
    }
    return reason;
  };
  const list = async (group: string): Promise<readonly Manifest[]> => {
    const entries = await listIn(directoryOf(group));
    return entries.toSorted((a, b) => (a.taken_at < b.taken_at ? 1 : -1));
  };
  const drop = async (group: string, id: string): Promise<boolean> => {
    if ((await list(group)).every((entry) => entry.id !== id)) return false;
    await remove(directoryOf(group), id);
    return true;
  };

  return {
    list,
    drop,
    ensureSpace,
    begin: async (group, server) => {
      const parent = directoryOf(group);
      await mkdir(parent, { recursive: true, mode: 0o700 });
      const id = idOf(server, nowUnixMs());
      const temporary = join(parent, `${UNFINISHED}${id}`);
      await rm(temporary, { recursive: true, force: true });
      await mkdir(temporary, { mode: 0o700 });
      let unchecked = CHECK_EVERY_BYTES;
      const requireSpace = async (bytes: number): Promise<void> => {
        unchecked += bytes;
        if (unchecked < CHECK_EVERY_BYTES) return;
        unchecked = 0;
        const reason = await ensureSpace(bytes, draft.bytes());
        if (reason !== null) throw new NoSpaceError(reason);
      };
      const draft = createDraft({ directory: temporary, destination: join(parent, id), requireSpace });
      return { id, draft };
    },
    sweep: async ({ isStart }) => {
      const leapMs = aheadMs() - sweptAheadMs;
      sweptAheadMs += leapMs;
      if (leapMs > LEAP_MS)
        for (const entry of await listAll(directory)) await postpone(directoryOf(entry.group), entry, leapMs);
      for (const name of await namesIn(directory)) {
        const parent = join(directory, name);
        const stale = (await namesIn(parent)).filter((each) => isStart && each.startsWith(UNFINISHED));
        for (const each of stale) await remove(parent, each);
        for (const entry of await listIn(parent)) {
          if (Date.parse(entry.expires_at) > nowUnixMs()) continue;
          await remove(parent, entry.id);
          log.info({ group: entry.group, id: entry.id, server: entry.server }, 'lost-and-found entry expired');
        }
      }
    },
  };
}

/** Without this, a host that booted with a stale clock would lose recent entries when the clock is corrected. */
async function postpone(parent: string, entry: Manifest, byMs: number): Promise<void> {
  const expiresAt = new Date(Date.parse(entry.expires_at) + byMs).toISOString();
  const file = new DurableFile({ fs: nodeFileSystem, file: join(parent, entry.id, 'manifest.json') });
  await file.replace(formatManifest({ ...entry, expires_at: expiresAt }));
}

/** Renames the directory first, so that a partly removed entry never appears valid. */
async function remove(parent: string, name: string): Promise<void> {
  const doomed = name.startsWith(UNFINISHED) ? name : `${UNFINISHED}${name}`;
  if (doomed !== name) await rename(join(parent, name), join(parent, doomed));
  await rm(join(parent, doomed), { recursive: true, force: true });
}

async function listAll(directory: string): Promise<readonly Manifest[]> {
  const groups = await namesIn(directory);
  const lists = await Promise.all(groups.map((name) => listIn(join(directory, name))));
  return lists.flat();
}

async function listIn(parent: string): Promise<readonly Manifest[]> {
  const names = (await namesIn(parent)).filter((name) => !name.startsWith('.')).slice(0, 2 * MAX_ENTRIES);
  const read = await Promise.all(names.map((name) => readManifest(parent, name)));
  return read.filter((entry) => entry !== null);
}

/** Null if the directory is not an entry, or is being removed. */
async function readManifest(parent: string, name: string): Promise<Manifest | null> {
  try {
    const found = parseManifest(await nodeFileSystem.readText(join(parent, name, 'manifest.json'), MAX_MANIFEST_BYTES));
    return found?.id === name ? found : null;
  } catch (error) {
    if (['ENOENT', 'ENOTDIR'].includes(errorCode(error))) return null;
    throw error;
  }
}

async function namesIn(directory: string): Promise<readonly string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return [];
    throw error;
  }
}

/** Sorts by time, and is easy to type. */
function idOf(server: string, unixMs: number): string {
  const time = new Date(unixMs).toISOString().replace(/[-:.]/g, '');
  return `${time}-${server.replace(/[^\w.]+/g, '-').replace(/^-/, '')}`;
}

async function freeBytesOf(directory: string): Promise<number> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

/** An entry being written. `commit` makes it visible atomically. */
export interface DivergenceDraft {
  open(name: string): Promise<CopySink>;
  /** Bytes written so far. */
  bytes(): number;
  /** Closed files, in order of completion. */
  files(): readonly ManifestFile[];
  commit(manifest: Manifest): Promise<void>;
  discard(): Promise<void>;
}

export interface DivergenceDraftOptions {
  /** Exists, and is empty. */
  readonly directory: string;
  /** The final path of the directory, in the same parent directory. */
  readonly destination: string;
  /** Called before each chunk; throws if it does not fit. */
  readonly requireSpace: (bytes: number) => Promise<void>;
}

/** Writes files with mode 600, and records their sizes and SHA-256 sums. */
function createDraft({ directory, destination, requireSpace }: DivergenceDraftOptions): DivergenceDraft {
  const files: ManifestFile[] = [];
  const unclosed = new Set<FileHandle>();
  let written = 0;
  return {
    files: () => files,
    bytes: () => written,
    open: async (name) => {
      const hash = createHash('sha256');
      const handle = await open(join(directory, name), 'wx', 0o600);
      unclosed.add(handle);
      let bytes = 0;
      return {
        write: async (chunk) => {
          await requireSpace(chunk.length);
          await handle.writeFile(chunk);
          hash.update(chunk);
          bytes += chunk.length;
          written += chunk.length;
        },
        close: async () => {
          await handle.sync();
          unclosed.delete(handle);
          await handle.close();
          files.push({ name, bytes, sha256: hash.digest('hex') });
        },
      };
    },
    commit: async (manifest) => {
      await nodeFileSystem.writeDurably(join(directory, 'manifest.json'), formatManifest(manifest));
      await nodeFileSystem.syncDirectory(directory);
      await rename(directory, destination);
      await nodeFileSystem.syncDirectory(join(destination, '..'));
    },
    discard: async () => {
      for (const handle of unclosed) await handle.close();
      await rm(directory, { recursive: true, force: true });
    },
  };
}

/** All sizes are in bytes. */
export interface SpaceRequest {
  readonly entries: readonly Manifest[];
  readonly wanted: number;
  /** Size of the current entry so far. */
  readonly written: number;
  /** Free space in `directory`. */
  readonly free: number;
  readonly directory: string;
  readonly maxBytes: number;
}

/** The entries to evict, or the reason why eviction would not suffice. */
export interface EvictionPlan {
  readonly reason: string | null;
  readonly removable: readonly Manifest[];
}

/** Space reserved for the state file and the log. */
const RESERVE_BYTES = 32 * 1024 * 1024;
const MAX_ENTRIES = 1000;

/** Entries up to this size may exceed `max_bytes`: so little data must not prevent a rejoin. */
const SMALL_BYTES = 8 * 1024 * 1024;

const ADVICE = 'remove entries with `ts lost drop ID` (see `ts lost list`)';

/**
 * Chooses entries to evict. Only precautionary copies qualify: they are not known to contain diverged writes, and must
 * not prevent a rejoin. Nothing is evicted unless that frees enough space.
 */
export function planEviction(request: SpaceRequest): EvictionPlan {
  const candidates = request.entries
    .filter(({ lost }) => lost.bytes === null)
    .toSorted((a, b) => (a.taken_at < b.taken_at ? -1 : 1));
  for (let count = 0; count <= candidates.length; count++) {
    const removable = candidates.slice(0, count);
    if (whyNoSpace(request, removable) === null) return { reason: null, removable };
  }
  return { reason: whyNoSpace(request, candidates), removable: [] };
}

function whyNoSpace(request: SpaceRequest, gone: readonly Manifest[]): string | null {
  const { entries, wanted, written, free, directory, maxBytes } = request;
  if (entries.length - gone.length >= MAX_ENTRIES) return `${MAX_ENTRIES} entries are already stored: ${ADVICE}`;
  const freed = bytesOf(gone);
  const held = bytesOf(entries) - freed;
  if (written + wanted > SMALL_BYTES && held + written + wanted > maxBytes) {
    const problem = `${sizeText(written + wanted)} are needed, ${sizeText(held)} are already stored, and lost_and_found.max_bytes allows ${sizeText(maxBytes)}`;
    return written + wanted > maxBytes ? `${problem}: raise it` : `${problem}: raise it, or ${ADVICE}`;
  }
  if (free + freed - RESERVE_BYTES >= wanted) return null;
  return `${sizeText(free)} are free in ${directory}, and ${sizeText(wanted + RESERVE_BYTES)} are needed: free some space, or ${ADVICE}`;
}

function bytesOf(entries: readonly Manifest[]): number {
  return entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}

function sizeText(bytes: number): string {
  return bytes < 10_000_000 ? `${Math.ceil(bytes / 1000)} KB` : `${Math.ceil(bytes / 1_000_000)} MB`;
}

import { randomUUID } from 'node:crypto';
import { dirname } from 'node:path';
import { errorCode } from '../platform/errors.js';
import type { FileSystem } from '../platform/files/file-system.js';
import { identify, isAlive, type ProcessIdentity } from '../platform/processes/process-identity.js';
import { writeError } from '../platform/files/durable-file.js';
import { lockedError } from './state-errors.js';

/** The right to write a state file. */
export interface Lock {
  /** Releases the lock; does nothing if another process holds it by now. */
  release(): Promise<void>;
}

/**
 * Takes the lock, also from a process that is gone. Null when it cannot be written, unless this is the last try.
 * @throws AppError E_STATE_LOCKED when a living process holds it; E_STATE_WRITE on the last try.
 */
export async function acquireLock(
  fs: FileSystem,
  lockFile: string,
  { isLastTry = false }: { isLastTry?: boolean } = {},
): Promise<Lock | null> {
  const own = `${JSON.stringify(await identify(process.pid))}\n`;
  const candidate = `${lockFile}.${randomUUID()}`;
  try {
    if (isLastTry) await fs.makeDirectory(dirname(lockFile));
    await fs.writeDurably(candidate, own);
  } catch (error) {
    // A full disk leaves an empty file behind.
    await fs.remove(candidate).catch((cause: unknown) => ({ cause }));
    if (isLastTry || !UNWRITABLE.has(errorCode(error))) throw writeError(lockFile, error);
    return null;
  }
  try {
    await claim(fs, lockFile, candidate);
  } finally {
    await fs.remove(candidate);
  }
  return { release: () => release(fs, lockFile, own) };
}

/** A disk that cannot be written now, but perhaps later. */
const UNWRITABLE: ReadonlySet<string> = new Set(['ENOENT', 'EROFS', 'EACCES', 'EPERM', 'ENOSPC', 'EDQUOT']);

/** How often the lock may change its holder during our attempts. */
const MAX_CLAIM_ATTEMPTS = 5;

/** A hard link is made completely or not at all, so the lock file always names its holder. */
async function claim(fs: FileSystem, lockFile: string, candidate: string): Promise<void> {
  for (let attempt = 0; attempt < MAX_CLAIM_ATTEMPTS; attempt += 1) {
    try {
      await fs.link(candidate, lockFile);
      return;
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw writeError(lockFile, error);
    }
    const content = await readLock(fs, lockFile);
    if (content === null) continue;
    const holder = parseHolder(content);
    if (holder !== null && (await isAlive(holder))) throw lockedError(lockFile, `process ${holder.pid}`);
    if (await takeOver(fs, { lockFile, candidate, seen: content })) return;
  }
  throw lockedError(lockFile, 'processes that start at the same time');
}

/**
 * Replaces the stale lock with ours. Only the holder of the marker may do this, and only after reading the lock again,
 * so that a new lock of another process is never removed.
 */
async function takeOver(
  fs: FileSystem,
  { lockFile, candidate, seen }: { lockFile: string; candidate: string; seen: string },
): Promise<boolean> {
  const marker = `${lockFile}.takeover`;
  try {
    await fs.link(candidate, marker);
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw writeError(marker, error);
    await removeDeadMarker(fs, lockFile, marker);
    return false;
  }
  try {
    if ((await readLock(fs, lockFile)) !== seen) return false;
    await fs.rename(candidate, lockFile);
    return true;
  } catch (error) {
    throw writeError(lockFile, error);
  } finally {
    await fs.remove(marker);
  }
}

/** A process that died while it took over has left its marker. */
async function removeDeadMarker(fs: FileSystem, lockFile: string, marker: string): Promise<void> {
  const content = await readLock(fs, marker);
  if (content === null) return;
  const holder = parseHolder(content);
  if (holder !== null && (await isAlive(holder))) throw lockedError(lockFile, `process ${holder.pid}`);
  await fs.remove(marker);
}

async function release(fs: FileSystem, lockFile: string, own: string): Promise<void> {
  try {
    if ((await readLock(fs, lockFile)) === own) await fs.remove(lockFile);
  } catch {
    // A lock that cannot be removed does no harm: the next process sees that its holder is gone.
  }
}

async function readLock(fs: FileSystem, file: string): Promise<string | null> {
  try {
    return await fs.readText(file, 4096);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return null;
    throw writeError(file, error);
  }
}

/**
 * The process that holds a lock, from the text of the lock file. Null for a text that no monitor wrote: then it is
 * unknown whether the holder still runs.
 */
export function parseHolder(content: string): ProcessIdentity | null {
  const parts = /^\{"pid":(\d{1,10}),"started":"([^"]*)"\}\n$/.exec(content);
  return parts?.[1] === undefined ? null : { pid: Number(parts[1]), started: parts[2] ?? '' };
}

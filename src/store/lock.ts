// The lock file that gives one process exclusive use of the state file.

import { randomUUID } from 'node:crypto';
import { dirname } from 'node:path';
import { errorCode } from '../platform/errors.js';
import type { FileSystem } from '../platform/files/file-system.js';
import { identify, isAlive, type ProcessIdentity } from '../platform/processes/process-identity.js';
import { writeError } from '../platform/files/durable-file.js';
import { lockedError } from './state-errors.js';

export interface Lock {
  /** Does nothing if another process now holds the lock. */
  release(): Promise<void>;
}

/**
 * Takes over a stale lock. Null if the lock cannot be written, unless `isLastTry`.
 * @throws AppError E_STATE_LOCKED if a running process holds it; E_STATE_WRITE on the last try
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

/** Errors that may be temporary. */
const UNWRITABLE: ReadonlySet<string> = new Set(['ENOENT', 'EROFS', 'EACCES', 'EPERM', 'ENOSPC', 'EDQUOT']);

/** The lock may change hands between attempts. */
const MAX_CLAIM_ATTEMPTS = 5;

/** Creating a hard link is atomic, so the lock file always names its holder. */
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
  throw lockedError(lockFile, 'processes starting concurrently');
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

/** A process that dies during a takeover leaves its marker behind. */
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

/** Null if no monitor wrote this content, in which case the holder is unknown. */
export function parseHolder(content: string): ProcessIdentity | null {
  const parts = /^\{"pid":(\d{1,10}),"started":"([^"]*)"\}\n$/.exec(content);
  return parts?.[1] === undefined ? null : { pid: Number(parts[1]), started: parts[2] ?? '' };
}

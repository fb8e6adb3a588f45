// Checks for free disk space before and during large writes.

import { lstat, readdir, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { pause, type Timers } from '../timers.js';
import { sizeText } from '../values/measure-text.js';

/** Left to the servers and the monitor, which may share the file system. */
const RESERVE_BYTES = 256_000_000;

export class NoSpace extends Error {}

export async function requireSpace(directory: string, bytes: number): Promise<void> {
  const { bavail, bsize } = await statfs(directory);
  if (bavail * bsize >= bytes + RESERVE_BYTES) return;
  throw new NoSpace(
    `too little disk space in ${directory}: ${sizeText(bavail * bsize)} free, ${sizeText(bytes + RESERVE_BYTES)} needed`,
  );
}

const CHECK_INTERVAL_MS = 100;

/** For work of unknown size. Its signal aborts before the disk is full, and this then rejects with that reason. */
export async function whileSpaceLasts<T>(
  { directory, signal, timers }: { readonly directory: string; readonly signal: AbortSignal; readonly timers: Timers },
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const [full, finished] = [new AbortController(), new AbortController()];
  const watch = async (): Promise<void> => {
    for (; !finished.signal.aborted; await pause(timers, CHECK_INTERVAL_MS)) await requireSpace(directory, 0);
  };
  watch().catch((error: unknown) => full.abort(error));
  try {
    return await work(AbortSignal.any([signal, full.signal]));
  } catch (error) {
    full.signal.throwIfAborted();
    throw error;
  } finally {
    finished.abort();
  }
}

/** The regular files below a directory, by relative path, with their sizes. */
export async function filesIn(directory: string): Promise<ReadonlyMap<string, number>> {
  const sizes = new Map<string, number>();
  for (const name of (await readdir(directory)).filter((each) => each !== 'lost+found').toSorted()) {
    const found = await lstat(join(directory, name));
    if (found.isFile()) sizes.set(name, found.size);
    if (found.isDirectory())
      for (const [inner, bytes] of await filesIn(join(directory, name))) sizes.set(join(name, inner), bytes);
  }
  return sizes;
}

// Persists the events of all groups as JSON lines, oldest first.

import { errorCode } from '../../platform/errors.js';
import { DurableFile } from '../../platform/files/durable-file.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { parseJson } from '../../platform/json.js';
import type { Log } from '../../platform/log.js';
import { createMutex } from '../../platform/mutex.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { mapInSlices, type Timers } from '../../platform/timers.js';
import { entrySchema, type Entry } from './event-list.js';

export interface EventFile {
  /** As read when the file was opened. */
  readonly entries: readonly Entry[];
  /**
   * Appends in the background. If that fails, the events remain in memory and on the peers. `all` returns the retained
   * entries; the file is compacted to them once it has twice as many lines.
   */
  append(entries: readonly Entry[], all: () => readonly Entry[]): void;
  /** Waits for pending writes. */
  close(): Promise<void>;
}

export interface EventFileOptions {
  readonly file: string;
  readonly log: Pick<Log, 'warn'>;
  readonly timers: Timers;
  readonly fs: FileSystem;
}

const READ_LIMIT_BYTES = 256 * 1024 * 1024;
/** A smaller file is never compacted. */
const MIN_LINES = 2000;

/**
 * Voting does not depend on this file, so no error prevents startup. A corrupt file is renamed, and its valid lines are
 * carried over to a new one.
 */
export async function openEventFile(options: EventFileOptions): Promise<EventFile> {
  const { file, log, timers, fs } = options;
  const { entries, isIntact } = await readEntries(fs, file, log);
  const durable = new DurableFile({ fs, file });
  const limitedLog = new RateLimitedLog({ log, timers });
  const withLock = createMutex();
  let lines = isIntact ? entries.length : Number.POSITIVE_INFINITY;
  /** The number of retained entries when they were last listed. Listing them for every append would be expensive. */
  let retained = 0;
  const textOf = async (some: readonly Entry[]): Promise<string> =>
    (await mapInSlices(timers, some, (entry) => `${JSON.stringify(entry)}\n`)).join('');

  const write = async (added: readonly Entry[], list: () => readonly Entry[]): Promise<void> => {
    const isLong = (): boolean => lines + added.length > Math.max(MIN_LINES, 2 * retained);
    const all = isLong() ? list() : null;
    retained = all?.length ?? retained;
    try {
      if (all !== null && isLong()) {
        await durable.prepare();
        await durable.replace(await textOf(all));
        lines = all.length;
      } else {
        await fs.append(file, await textOf(added));
        lines += added.length;
      }
    } catch (err) {
      // Force a full rewrite with the next events.
      lines = Number.POSITIVE_INFINITY;
      limitedLog.warnOnceAMinute('write', { file, err }, 'cannot write the event history');
    }
  };
  return {
    entries,
    append: (added, all) => void withLock(() => write(added, all)),
    close: () => withLock(() => Promise.resolve()),
  };
}

interface ReadFile {
  readonly entries: readonly Entry[];
  /** False if the file must be rewritten before appending. */
  readonly isIntact: boolean;
}

async function readEntries(fs: FileSystem, file: string, log: Pick<Log, 'warn'>): Promise<ReadFile> {
  let text: string;
  try {
    text = await fs.readText(file, READ_LIMIT_BYTES);
  } catch (err) {
    const isMissing = errorCode(err) === 'ENOENT';
    if (!isMissing) await quarantine(fs, file, log, err);
    return { entries: [], isIntact: false };
  }
  // A crash can truncate the last line.
  const lines = text.split('\n');
  const rest = lines.pop();
  const entries = lines.map(parseEntry).filter((entry) => entry !== null);
  const isReadable = entries.length === lines.length;
  if (!isReadable) await quarantine(fs, file, log, new Error(`${lines.length - entries.length} lines are corrupt`));
  return { entries, isIntact: isReadable && rest === '' };
}

async function quarantine(fs: FileSystem, file: string, log: Pick<Log, 'warn'>, err: unknown): Promise<void> {
  const kept = `${file}.damaged`;
  const moved = await fs.rename(file, kept).then(
    () => kept,
    () => null,
  );
  log.warn({ file, kept: moved, err }, 'cannot read the event history');
}

function parseEntry(line: string): Entry | null {
  return entrySchema.safeParse(parseJson(line)).data ?? null;
}

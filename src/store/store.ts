import { nodeFileSystem, type FileSystem } from '../platform/files/file-system.js';
import { CoalescingWriter } from '../platform/files/coalescing-writer.js';
import { acquireLock } from './lock.js';
import { unreadableError } from './state-errors.js';
import type { DurableRecords } from './state-format.js';
import { readState } from './state-reader.js';
import { createStateWriter } from './state-writer.js';

/** The state file of a monitor. Only one process uses it at a time. */
export interface Store {
  /** 40 hex digits: the run ID in the Sentinel protocol. It never changes. */
  readonly runId: string;
  /** No state was found: this monitor has promised nothing yet. */
  readonly isNew: boolean;
  /** As read when the store was opened. */
  readonly records: DurableRecords;
  /**
   * Replaces all records on disk. Resolves when this or a later state is safely on disk, rejects with E_STATE_WRITE (or
   * E_STATE_LOCKED) when it is not.
   */
  write(records: DurableRecords): Promise<void>;
  /** Waits for the running write, and releases the file. */
  close(): Promise<void>;
}

export interface StoreOptions {
  readonly file: string;
  readonly lockFile: string;
  readonly newRunId: () => string;
  readonly fs?: FileSystem;
}

/**
 * Reads the state and takes the lock. Nothing but the lock is written. If the lock cannot be written yet (no directory,
 * a disk that is full or read-only), the first write takes it, and tells the reason if that fails again.
 * @throws AppError E_STATE_LOCKED, E_STATE_UNREADABLE, E_STATE_FOREIGN
 */
export async function openStore({ file, lockFile, newRunId, fs = nodeFileSystem }: StoreOptions): Promise<Store> {
  let lock = await acquireLock(fs, lockFile);
  const read = await readState(fs, file).catch(async (error: unknown) => {
    await lock?.release();
    throw error;
  });
  const runId = read?.runId ?? newRunId();
  const writer = createStateWriter({ fs, file, runId, read });
  const latest = new CoalescingWriter(async (records: DurableRecords) => {
    if (lock === null) {
      await writer.prepare();
      lock = await acquireLock(fs, lockFile, { isLastTry: true });
      if (read === null) await refuseStateOfAnother(fs, file);
    }
    await writer.write(records);
  });
  return {
    runId,
    isNew: read === null,
    records: read?.records ?? new Map(),
    write: (records) => latest.write(records),
    close: async () => {
      await latest.close();
      await writer.close();
      await lock?.release();
    },
  };
}

/** Between opening without a lock and the first write, another process may have begun a state here. */
async function refuseStateOfAnother(fs: FileSystem, file: string): Promise<void> {
  const other = await readState(fs, file);
  if (other !== null) throw unreadableError(file, 'another process began it after this one had started');
}

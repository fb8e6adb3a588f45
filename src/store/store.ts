// A monitor's persistent state: locked against other processes, with coalesced durable writes.

import type { FileSystem } from '../platform/files/file-system.js';
import { CoalescingWriter } from '../platform/files/coalescing-writer.js';
import { acquireLock } from './lock.js';
import { unreadableError } from './state-errors.js';
import type { DurableRecords } from './state-format.js';
import { readState } from './state-reader.js';
import { createStateWriter } from './state-writer.js';

export interface Store {
  /** 40 hex digits: the run ID in the Sentinel protocol. It never changes. */
  readonly runId: string;
  /** No state was found: this monitor has promised nothing yet. */
  readonly isNew: boolean;
  /** As read when the store was opened. */
  readonly records: DurableRecords;
  /**
   * Replaces all records. Resolves once this or a later state is durable; rejects with E_STATE_WRITE or E_STATE_LOCKED.
   * The map is read when its turn comes, so a caller may keep changing it. All calls that wait share one flush.
   */
  write(records: DurableRecords): Promise<void>;
  /** Waits for any write in progress, and releases the lock. */
  close(): Promise<void>;
}

export interface StoreOptions {
  readonly file: string;
  readonly lockFile: string;
  readonly newRunId: () => string;
  readonly fs: FileSystem;
}

/**
 * Acquires the lock and reads the state. If the lock cannot be written yet (missing directory, full or read-only disk),
 * the first write retries and reports any failure.
 * @throws AppError E_STATE_LOCKED, E_STATE_UNREADABLE, E_STATE_FOREIGN, E_STATE_LEVEL
 */
export async function openStore({ file, lockFile, newRunId, fs }: StoreOptions): Promise<Store> {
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
    await writer.write(new Map(records));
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

/** Another process may have created the state between an unlocked open and the first write. */
async function refuseStateOfAnother(fs: FileSystem, file: string): Promise<void> {
  const other = await readState(fs, file);
  if (other !== null) throw unreadableError(file, 'another process created it after this one started');
}

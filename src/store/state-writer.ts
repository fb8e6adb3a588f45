// Appends changed records to the journal, and replaces the state file when the journal is full.

import type { DurableRecord } from '../../sentinel/index.js';
import { DurableFile } from '../platform/files/durable-file.js';
import type { FileSystem } from '../platform/files/file-system.js';
import { createJournal, formatEntry } from './journal.js';
import { formatState, type DurableRecords, type StoredState } from './state-format.js';
import { journalOf } from './state-reader.js';

export interface StateWriterOptions {
  readonly fs: FileSystem;
  readonly file: string;
  readonly runId: string;
  /** The state found at startup, if any. */
  readonly read: StoredState | null;
}

export interface StateWriter {
  /** Creates the directory if necessary. */
  prepare(): Promise<void>;
  /** Resolves once the records are durable. Calls must not overlap. */
  write(records: DurableRecords): Promise<void>;
  close(): Promise<void>;
}

/** The first write always replaces the state file, which thereby absorbs the previous run's journal. */
export function createStateWriter({ fs, file, runId, read }: StateWriterOptions): StateWriter {
  const stateFile = new DurableFile({ fs, file });
  const journal = createJournal({ fs, file: journalOf(file) });
  let written: ReadonlyMap<string, DurableRecord> | null = null;
  let sequence = read?.sequence ?? 0;

  /** Writes to the journal, which is faster. False: the state file must be replaced instead. */
  const append = async (next: number, records: DurableRecords): Promise<boolean> => {
    if (written === null) return false;
    const before = written;
    const changed = new Map([...records].filter(([group, record]) => before.get(group) !== record));
    return journal.append(formatEntry(runId, { sequence: next, records: changed })).catch(() => false);
  };
  return {
    prepare: () => stateFile.prepare(),
    write: async (records) => {
      const next = sequence + 1;
      if (!(await append(next, records))) {
        await stateFile.prepare();
        // The journal of a state file that was moved away must not be read as the continuation of a new one.
        if (written === null && read === null) await fs.remove(journalOf(file));
        await stateFile.replace(formatState({ runId, sequence: next, records }));
        journal.rewind();
      }
      sequence = next;
      written = new Map(records);
    },
    close: () => journal.close(),
  };
}

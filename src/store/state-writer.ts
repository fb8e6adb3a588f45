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
  /** What was found at the start; null where there was no state. */
  readonly read: StoredState | null;
}

/** Puts records on disk: changes go to the journal. When it is full, the whole state file is replaced. */
export interface StateWriter {
  /** Makes the directory if it is missing. */
  prepare(): Promise<void>;
  /** Resolves when the records are safely on disk. Must not be called again before that. */
  write(records: DurableRecords): Promise<void>;
  close(): Promise<void>;
}

/**
 * The first call replaces the state file, and nothing is written before it. So the file always includes
 * the journal of an earlier run.
 */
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

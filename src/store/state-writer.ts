// Appends changed records to the journal, and replaces the state file when the journal is full or the feature level
// has changed.

import { dirname, join } from 'node:path';
import type { DurableRecord } from '../../sentinel/index.js';
import { DurableFile } from '../platform/files/durable-file.js';
import type { FileSystem } from '../platform/files/file-system.js';
import { createJournal, formatEntry } from './journal.js';
import { formatState, levelOf, requiredLevelOf, type DurableRecords, type StoredState } from './state-format.js';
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
  /** Resolves once the records are durable. Calls must not overlap, and the map must not change afterwards. */
  write(records: DurableRecords): Promise<void>;
  close(): Promise<void>;
}

/** The first write always replaces the state file, which thereby absorbs the previous run's journal. */
export function createStateWriter({ fs, file, runId, read }: StateWriterOptions): StateWriter {
  const stateFile = new DurableFile({ fs, file });
  const journal = createJournal({ fs, file: journalOf(file) });
  const publishLevel = createLevelFile(fs, join(dirname(file), 'feature-level'));
  let written: ReadonlyMap<string, DurableRecord> | null = null;
  let sequence = read?.sequence ?? 0;

  /** Writes to the journal, which is faster. False: the state file must be replaced instead. */
  const append = async (next: number, records: DurableRecords): Promise<boolean> => {
    if (written === null || levelOf(written) !== levelOf(records)) return false;
    const changed = new Map<string, DurableRecord>();
    for (const [group, record] of records) if (written.get(group) !== record) changed.set(group, record);
    return journal.append(formatEntry(runId, { sequence: next, records: changed })).catch(() => false);
  };
  return {
    prepare: () => stateFile.prepare(),
    write: async (records) => {
      const next = sequence + 1;
      // First, so that a crash cannot leave a state which needs a higher level than the package manager sees.
      await publishLevel(requiredLevelOf(records));
      if (!(await append(next, records))) {
        await stateFile.prepare();
        // The journal of a state file that was moved away must not be read as the continuation of a new one.
        if (written === null && read === null) await fs.remove(journalOf(file));
        await stateFile.replace(formatState({ runId, sequence: next, records }));
        await journal.rewind(records.size);
      }
      sequence = next;
      written = records;
    },
    close: () => journal.close(),
  };
}

/** Keeps the level in a file of its own, as a plain number. The package refuses to install a build that lacks it. */
function createLevelFile(fs: FileSystem, file: string): (level: number) => Promise<void> {
  const durable = new DurableFile({ fs, file });
  let content: string | null = null;
  return async (level) => {
    content ??= await fs.readText(file, MAX_LEVEL_BYTES).catch(() => null);
    if (content === `${level}\n`) return;
    content = null;
    await durable.prepare();
    await durable.replace(`${level}\n`);
  };
}

const MAX_LEVEL_BYTES = 32;

// Reads the state file and replays its journal.

import { errorCode, errorMessage } from '../platform/errors.js';
import type { FileSystem } from '../platform/files/file-system.js';
import { LEVELS } from '../platform/version.js';
import { parseJournal } from './journal.js';
import { levelError, unreadableError } from './state-errors.js';
import { parseState, requiredLevelOf, type StoredState } from './state-format.js';

export function journalOf(file: string): string {
  return `${file}.journal`;
}

const MAX_FILE_BYTES = 64 * 1024 * 1024;

/**
 * Reads a state file and its journal. Null if there is no state file, even if there is a journal.
 * @throws AppError E_STATE_UNREADABLE, E_STATE_FOREIGN, E_STATE_LEVEL
 */
export async function readState(fs: FileSystem, file: string): Promise<StoredState | null> {
  const text = await read(fs, file);
  return text === null ? null : stateIn({ text, journal: (await read(fs, journalOf(file))) ?? '' }, file);
}

/** Like `readState`, for contents that are already in memory. */
export function stateIn({ text, journal }: { text: string; journal: string }, file: string): StoredState {
  const { runId, sequence, records } = parseState(text, file);
  const entries = parseJournal(journal, { runId, since: sequence });
  if (entries === null) throw unreadableError(file, `its journal ${journalOf(file)} has a corrupt entry`);
  if (entries.length > 0 && entries[0]?.sequence !== sequence + 1) {
    throw unreadableError(file, 'it is older than its journal: an old copy was probably restored');
  }
  const latest = new Map([...records, ...entries.flatMap((entry) => [...entry.records])]);
  if (requiredLevelOf(latest) > LEVELS.newest) throw levelError(file, requiredLevelOf(latest));
  return { runId, sequence: entries.at(-1)?.sequence ?? sequence, records: latest };
}

async function read(fs: FileSystem, file: string): Promise<string | null> {
  try {
    return await fs.readText(file, MAX_FILE_BYTES);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return null;
    throw unreadableError(file, errorMessage(error), error);
  }
}

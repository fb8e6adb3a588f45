import type { FileSystem, OpenFile } from '../platform/files/file-system.js';
import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import type { DurableRecords } from './state-format.js';
import { groupsSchema } from './state-schema.js';

/** A file of fixed size that is written from its beginning to its end, again and again: an entry costs one flush. */
export interface Journal {
  /** Resolves when the entry is on disk. False: no room, or the file was removed; nothing was written. */
  append(entry: string): Promise<boolean>;
  /** The next entry goes to the beginning of the file. The old entries there are in the state file by now. */
  rewind(): void;
  close(): Promise<void>;
}

export interface JournalOptions {
  readonly fs: FileSystem;
  readonly file: string;
}

/** Large enough for some ten minutes of notes, in bytes. */
const SIZE_BYTES = 1024 * 1024;

/** Opens no file before the first entry. The room is taken at once, so that a disk that fills up later does no harm. */
export function createJournal({ fs, file }: JournalOptions): Journal {
  let open: OpenFile | null = null;
  let end = 0;
  return {
    append: async (entry) => {
      const bytes = Buffer.from(entry);
      if (end + bytes.length > SIZE_BYTES) return false;
      if (open !== null && !(await open.isInPlace())) {
        await open.close();
        open = null;
        return false;
      }
      open ??= await fs.openSized(file, SIZE_BYTES);
      await open.writeDurably(bytes, end);
      end += bytes.length;
      return true;
    },
    rewind: () => {
      end = 0;
    },
    close: async () => {
      await open?.close();
      open = null;
    },
  };
}

/** One write since the state file was last replaced. It is one line of the journal. */
export interface JournalEntry {
  /** Grows with every write, across the state file and its journal. */
  readonly sequence: number;
  /** The groups that changed. */
  readonly records: DurableRecords;
}

/** One line: a checksum, then JSON. The run ID shows to which state file the journal belongs. */
export function formatEntry(runId: string, { sequence, records }: JournalEntry): string {
  const text = JSON.stringify({ run_id: runId, sequence, groups: Object.fromEntries(records) });
  return `${checksumOf(text)} ${text}\n`;
}

/**
 * Reads the entries that continue the state file, which holds everything up to `since`. After the last one there may be
 * an incomplete write from a power cut, which was never confirmed, or older entries that are not overwritten yet. Null
 * if an entry is damaged and a later one proves that it was complete: then a promise may be missing.
 */
export function parseJournal(
  text: string,
  { runId, since }: { runId: string; since: number },
): readonly JournalEntry[] | null {
  const entries: JournalEntry[] = [];
  let isOver = false;
  for (const line of text.split('\n')) {
    const entry = parseEntry(line, runId);
    const isNext = entry !== null && entry.sequence > (entries.at(-1)?.sequence ?? since);
    if (isNext && isOver) return null;
    if (isNext) entries.push(entry);
    else isOver = true;
  }
  return entries;
}

const CHECKSUM_LENGTH = 16;

function parseEntry(line: string, runId: string): JournalEntry | null {
  const text = line.slice(CHECKSUM_LENGTH + 1);
  if (line.slice(0, CHECKSUM_LENGTH + 1) !== `${checksumOf(text)} `) return null;
  const parsed = entrySchema.safeParse(JSON.parse(text));
  if (!parsed.success || parsed.data.run_id !== runId) return null;
  return { sequence: parsed.data.sequence, records: new Map(parsed.data.groups) };
}

const entrySchema = z.strictObject({
  run_id: z.string(),
  sequence: z.int().check(z.nonnegative()),
  groups: groupsSchema,
});

function checksumOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, CHECKSUM_LENGTH);
}

// The journal of changes since the state file was last replaced. It has a fixed size and is overwritten in place, so an
// entry costs one flush.

import type { FileSystem, OpenFile } from '../platform/files/file-system.js';
import { createHash } from 'node:crypto';
import * as z from 'zod/mini';
import type { DurableRecords } from './state-format.js';
import { groupsSchema } from './state-schema.js';

export interface Journal {
  /** Resolves once the entry is durable. False if the file is full or was removed, and so lacks the entry. */
  append(entry: string): Promise<boolean>;
  /** Restarts at offset 0. Call once the state file contains all entries. The file grows with the number of groups. */
  rewind(groups: number): Promise<void>;
  close(): Promise<void>;
}

export interface JournalOptions {
  readonly fs: FileSystem;
  readonly file: string;
}

/** The size is a multiple of this, and holds the entries of a failover of all groups. */
const UNIT = { bytes: 1024 * 1024, groups: 256 };

/** Opens and preallocates the file on the first append, so that the disk filling up later does no harm. */
export function createJournal({ fs, file }: JournalOptions): Journal {
  let open: OpenFile | null = null;
  let end = 0;
  let size = UNIT.bytes;
  const close = async (): Promise<void> => {
    const closing = open?.close();
    open = null;
    await closing;
  };
  return {
    append: async (entry) => {
      const bytes = Buffer.from(entry);
      if (end + bytes.length > size) return false;
      open ??= await fs.openSized(file, size);
      // At the same time, because a vote waits for both, and a write to a removed file does no harm.
      const [isInPlace] = await Promise.all([open.isInPlace(), open.writeDurably(bytes, end)]);
      if (isInPlace) end += bytes.length;
      else await close();
      return isInPlace;
    },
    rewind: async (groups) => {
      end = 0;
      const needed = Math.floor(groups / UNIT.groups) * UNIT.bytes;
      if (needed <= size) return;
      size = needed;
      // The state file is durable, whatever happens to the old handle.
      await close().catch(() => undefined);
    },
    close,
  };
}

export interface JournalEntry {
  /** Increases with every write, across the state file and its journal. */
  readonly sequence: number;
  /** The groups that changed. */
  readonly records: DurableRecords;
}

/** One line: a checksum, then JSON. The run ID ties the journal to its state file. */
export function formatEntry(runId: string, { sequence, records }: JournalEntry): string {
  const text = JSON.stringify({ run_id: runId, sequence, groups: Object.fromEntries(records) });
  return `${checksumOf(text)} ${text}\n`;
}

/**
 * Returns the entries after sequence `since`. They may be followed by stale entries, or by a torn write that was never
 * acknowledged. Null if a corrupt entry precedes a newer valid one, because a promise may then be missing.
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

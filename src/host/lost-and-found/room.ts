import { sizeOf, type Manifest } from './manifest.js';

/** The stored histories, and the room that is needed; all sizes in bytes. */
export interface RoomQuestion {
  readonly entries: readonly Manifest[];
  readonly wanted: number;
  /** Bytes of the current history that are on disk already. */
  readonly written: number;
  /** Free bytes on the disk of this directory. */
  readonly free: number;
  readonly directory: string;
  readonly maxBytes: number;
}

/** The histories to remove, and the reason why even that is not enough; null when it is. */
export interface RoomPlan {
  readonly reason: string | null;
  readonly removable: readonly Manifest[];
}

/** Room that stays free for the state file and the log, in bytes. */
const RESERVE_BYTES = 32 * 1024 * 1024;
/** How many histories are kept at most. */
export const MAX_ENTRIES = 1000;

/** A history up to this size is saved even beyond `max_bytes`: so few bytes must not keep a server away. */
const SMALL_BYTES = 8 * 1024 * 1024;

const ADVICE = 'remove some that `ts lost list` shows with `ts lost drop`';

/**
 * Decides which copies are removed to make room. Only precautionary copies can go: nobody knows whether they hold lost
 * data, and they must not keep a server away. Data known to be lost elsewhere are never removed. If removing would not
 * make enough room, nothing is removed.
 */
export function planRoom(question: RoomQuestion): RoomPlan {
  const candidates = question.entries
    .filter(({ lost }) => lost.bytes === null)
    .toSorted((a, b) => (a.taken_at < b.taken_at ? -1 : 1));
  for (let count = 0; count <= candidates.length; count++) {
    const removable = candidates.slice(0, count);
    if (whyNoRoom(question, removable) === null) return { reason: null, removable };
  }
  return { reason: whyNoRoom(question, candidates), removable: [] };
}

function whyNoRoom(question: RoomQuestion, gone: readonly Manifest[]): string | null {
  const { entries, wanted, written, free, directory, maxBytes } = question;
  if (entries.length - gone.length >= MAX_ENTRIES) return `${MAX_ENTRIES} histories are kept already: ${ADVICE}`;
  const freed = bytesOf(gone);
  const held = bytesOf(entries) - freed;
  if (written + wanted > SMALL_BYTES && held + written + wanted > maxBytes) {
    return `${shown(held)} are kept already, and lost_and_found.max_bytes allows ${shown(maxBytes)}: raise it, or ${ADVICE}`;
  }
  if (free + freed - RESERVE_BYTES >= wanted) return null;
  return `${shown(free)} are free below ${directory}, and ${shown(wanted + RESERVE_BYTES)} are needed: make room, or ${ADVICE}`;
}

function bytesOf(entries: readonly Manifest[]): number {
  return entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
}

function shown(bytes: number): string {
  return bytes < 10_000_000 ? `${Math.ceil(bytes / 1000)} KB` : `${Math.ceil(bytes / 1_000_000)} MB`;
}

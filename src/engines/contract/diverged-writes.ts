import type { Fork, Position, ServerId } from '../../../sentinel/index.js';

/** What to copy from a server, and where the copy goes. */
export interface CopyRequest {
  /** The master that the server will follow. */
  readonly master: ServerId;
  /** Where a position leaves the history of the new master; null when nobody can tell. */
  readonly forkOf: (position: Position) => Fork | null;
  /** False: copy only the stream after the fork. If the server cannot send that alone, the answer is `large`. */
  readonly mayCopyAll: boolean;
  /** Called with the approximate size before a copy of all data starts. Resolves with a reason against it, or null. */
  readonly admit: (aboutBytes: number) => Promise<string | null>;
  /** Starts one file of the copy. Its errors are thrown, and end the copy. */
  readonly open: (name: string) => Promise<CopySink>;
  /** Whether the server is on this host, so that its own files can be copied, too. */
  readonly isOnThisHost: boolean;
  readonly onProgress: (percent: number | null) => void;
}

/** Where the bytes of one file go. */
export interface CopySink {
  write(bytes: Buffer): Promise<void>;
  /** Resolves when all of them are on disk. */
  close(): Promise<void>;
}

/** The result of a copy. */
export type CopyResult =
  | { readonly kind: 'copied'; readonly found: CopiedWrites }
  /** Nothing would be lost; `why` says how that is known. */
  | { readonly kind: 'nothing'; readonly why: string; readonly position: Position | null }
  /** Only a copy of all data would help, and that was not allowed. `isUnderway`: another client is making one. */
  | { readonly kind: 'large'; readonly isUnderway: boolean }
  /** The rest of a sentence that begins with the address of the server. */
  | { readonly kind: 'failed'; readonly reason: string };

/** What is known of a copied history. */
export interface CopiedWrites {
  readonly position: Position | null;
  /** Where the server left the master's history; null when no common history is known. */
  readonly fork: Fork | null;
  /** Number of writes after the fork; null when the server does not have them any more. */
  readonly writes: number | null;
  /** What else could not be copied, in words; empty when nothing is missing. */
  readonly remarks: readonly string[];
  /** Absent where the engine has no tables. */
  readonly tables?: readonly LostTable[] | undefined;
}

/** What only this server has of one table. */
export interface LostTable {
  readonly database: string;
  /** With its schema. */
  readonly table: string;
  /** Rows that were inserted or updated. They are in the files. */
  readonly rows: number;
  /** Rows that were deleted. The master still has them. */
  readonly deleted: number;
  /** The names of the files with the rows. */
  readonly csv: string;
  readonly sql: string;
}

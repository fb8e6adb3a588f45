// The contract for saving a former master's diverged writes before it rejoins.

import type { Fork, Position, ServerId } from '../../../sentinel/index.js';

export interface CopyRequest {
  /** The master that the server will follow. */
  readonly master: ServerId;
  /** Where a position diverges from the new master's lineage; null if unknown. */
  readonly forkOf: (position: Position) => Fork | null;
  /** If false, only the stream after the fork is copied. If that is unavailable, the result is `large`. */
  readonly mayCopyAll: boolean;
  /** Called with the estimated size before a full copy. Resolves with a reason to refuse it, or null. */
  readonly admit: (aboutBytes: number) => Promise<string | null>;
  /** Creates one output file. Its errors are thrown and abort the copy. */
  readonly open: (name: string) => Promise<CopySink>;
  /** If so, the server's files can be copied as well. */
  readonly isOnThisHost: boolean;
  readonly onProgress: (percent: number | null) => void;
}

/** One output file. */
export interface CopySink {
  write(bytes: Buffer): Promise<void>;
  /** Resolves when the file is on disk. */
  close(): Promise<void>;
}

export type CopyResult =
  | { readonly kind: 'copied'; readonly found: CopiedWrites }
  /** Nothing would be lost; `why` gives the evidence. */
  | { readonly kind: 'nothing'; readonly why: string; readonly position: Position | null }
  /** A full copy is needed but was not allowed. `isUnderway`: another client is making one. */
  | { readonly kind: 'large'; readonly isUnderway: boolean }
  /** `reason` completes a sentence that starts with the server's address. */
  | { readonly kind: 'failed'; readonly reason: string };

export interface CopiedWrites {
  readonly position: Position | null;
  /** Where the server diverged from the master; null if they have no known common lineage. */
  readonly fork: Fork | null;
  /** The number of writes after the fork; null if the server no longer has that stream. */
  readonly writes: number | null;
  /** Describes anything that could not be copied. */
  readonly remarks: readonly string[];
  /** Absent where the engine has no tables. */
  readonly tables?: readonly LostTable[] | undefined;
}

/** The diverged rows of one database table. */
export interface LostTable {
  readonly database: string;
  /** Schema-qualified. */
  readonly table: string;
  /** Rows that were inserted or updated. They are in the files. */
  readonly rows: number;
  /** Rows that were deleted. The master still has them. */
  readonly deleted: number;
  /** Names of the files that contain the rows. */
  readonly csv: string;
  readonly sql: string;
}

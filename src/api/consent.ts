// How an operator accepts the consequences of a change.

import { createHash } from 'node:crypto';

export interface Consent {
  /** Accepts a change that would stop writes or end a guarantee. */
  readonly isForced: boolean;
  /**
   * Confirms a change that weakens durability, fencing or backups, or that discards data. A string is the `questionDigest`
   * of an earlier refusal, and confirms only what that refusal listed.
   */
  readonly confirmation: boolean | string;
  readonly isDryRun: boolean;
  /** Throws AppError E_UNAUTHORIZED unless the operator has the role admin. Absent if that is known. */
  readonly requireAdmin?: () => void;
}

/** The SHA-256 of the message of an E_UNCONFIRMED error, in hex. */
export function questionDigest(message: string): string {
  return createHash('sha256').update(message).digest('hex');
}

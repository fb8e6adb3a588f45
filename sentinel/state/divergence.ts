/** What happened to writes that the master of the group state does not have. */
export interface Divergence {
  /** The server process that holds them: another process may hold something else. */
  readonly instance: string;
  readonly state: 'underway' | 'kept' | 'failed' | 'givenUp';
  readonly sinceMs: number;
  /** How much has been kept so far; null when that is unknown. */
  readonly percent: number | null;
  /** Why the lineage could not be kept; empty unless that failed. */
  readonly reason: string;
}

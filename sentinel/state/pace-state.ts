// Latency measurements and backoff state. members/pace.ts derives timeouts from them, so that a slow disk or network
// extends a timeout instead of exceeding it.

export interface Pace {
  /**
   * The sequence number of the last heartbeat. It starts at the Unix time in ms, so that a late reply to an earlier run
   * cannot match; no run sends more than one per ms.
   */
  seq: number;
  /** Since when a write has made no progress; the time of the latest step while the disk is idle. */
  writingSinceMs: number;
  /** How long the disk needed for the latest record, and when that was written. */
  diskMs: number;
  writtenAtMs: number;
  /** A moment within the latest suspension of this process. */
  suspendedAtMs: number;
  /** When the scheduling delay became excessive; null if it is not. */
  lateSinceMs: number | null;
  /** Consecutive failed attempts to lead, the time of the last, and the end of the backoff. */
  failures: number;
  failedAtMs: number;
  backoffUntilMs: number;
}

/** Disks and network are assumed to be fast until measured. */
export function newPace(nowUnixMs: number): Pace {
  return {
    seq: Math.round(nowUnixMs),
    writingSinceMs: 0,
    diskMs: 0,
    writtenAtMs: 0,
    suspendedAtMs: Number.NEGATIVE_INFINITY,
    lateSinceMs: null,
    failures: 0,
    failedAtMs: 0,
    backoffUntilMs: 0,
  };
}

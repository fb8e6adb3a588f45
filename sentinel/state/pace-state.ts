// Latency measurements and backoff state. members/pace.ts derives timeouts from them, so that a slow disk or network
// extends a timeout instead of exceeding it.

import type { Recent } from './recent.js';
import type { DurableRecord } from '../model/record.js';

export interface Pace {
  /**
   * Number of the last heartbeat. It starts with the Unix time in ms, so that a late response to an earlier run matches
   * no heartbeat of this run: no run sends more than one per ms.
   */
  seq: number;
  /** When the recent heartbeats were sent, by number: the response to one tells the round-trip time. */
  readonly sentAtMs: Map<number, number>;
  /** The latest record that is being written, and since when the disk has not answered; null if there is none. */
  writing: { readonly record: DurableRecord; readonly sinceMs: number } | null;
  /** How long the disk needed for the latest record, and when that was written. */
  diskMs: number;
  writtenAtMs: number;
  /** When the next step is due, and how late the latest steps came. */
  dueAtMs: number;
  late: Recent;
  /** Since when this monitor cannot keep up; null while it can. */
  lateSinceMs: number | null;
  /**
   * How many attempts to lead failed in a row, when the last one failed, and until when this monitor makes no other.
   */
  failures: number;
  failedAtMs: number;
  backoffUntilMs: number;
}

/** Disks and network are assumed to be fast until measured. */
export function newPace(nowUnixMs: number): Pace {
  return {
    seq: Math.round(nowUnixMs),
    sentAtMs: new Map(),
    writing: null,
    diskMs: 0,
    writtenAtMs: 0,
    dueAtMs: Number.POSITIVE_INFINITY,
    late: [],
    lateSinceMs: null,
    failures: 0,
    failedAtMs: 0,
    backoffUntilMs: 0,
  };
}

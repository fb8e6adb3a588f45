// Spreads the audits of all groups over time, so that their cost does not grow with the number of servers.

/** Unused turns are saved for this long, so that a few servers never wait. */
const SAVED_MS = 10_000;

/** One per monitor. */
export class AuditPace {
  readonly #latestMs = { routine: Number.NEGATIVE_INFINITY, urgent: Number.NEGATIVE_INFINITY };
  readonly #intervalMs: number;

  constructor(intervalMs = 500) {
    this.#intervalMs = intervalMs;
  }

  /** The time from which one more audit may start. Urgent and routine audits do not wait for each other. */
  reserve(nowMs: number, isUrgent: boolean): number {
    const lane = isUrgent ? 'urgent' : 'routine';
    this.#latestMs[lane] = Math.max(this.#latestMs[lane], nowMs - SAVED_MS) + this.#intervalMs;
    return this.#latestMs[lane];
  }
}

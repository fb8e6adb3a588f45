// Rate limiting for warnings that a client, a faulty peer or a full disk could trigger thousands of times. Warnings
// with the same key are duplicates. The number of keys is capped, which bounds both memory and log volume.

import type { Log } from './log.js';
import type { Cancel, Timers } from './timers.js';

const MINUTE_MS = 60_000;
const MAX_KEYS = 256;
const MAX_COUNTED_KEYS = 64;

/** Suppressed duplicates that await their summary line. */
interface Tally {
  times: number;
  fields: object;
  readonly cancel: Cancel;
}

export class RateLimitedLog {
  readonly #log: Pick<Log, 'warn'>;
  readonly #timers: Timers;
  readonly #mutedUntilMs = new Map<string, number>();
  readonly #tallies = new Map<string, Tally>();
  /** Keys that arrived while `#tallies` was full. They get a summary only. */
  readonly #overflow = new Map<string, Tally>();

  constructor({ log, timers }: { readonly log: Pick<Log, 'warn'>; readonly timers: Timers }) {
    this.#log = log;
    this.#timers = timers;
  }

  warnOnce(key: string, fields: object, text: string): void {
    if (this.#tryMute(key, Number.POSITIVE_INFINITY)) this.#log.warn(fields, text);
  }

  warnOnceAMinute(key: string, fields: object, text: string): void {
    if (this.#tryMute(key, MINUTE_MS)) this.#log.warn(fields, text);
  }

  /**
   * Logs the first warning immediately, then one summary a minute with the latest fields and the count as `times`.
   * This starts a timer, so the owner must call `close`.
   */
  warnCounted(key: string, fields: object, text: string): void {
    const tally = this.#tallies.get(key) ?? this.#overflow.get(key);
    if (tally !== undefined) {
      tally.times += 1;
      tally.fields = fields;
      return;
    }
    const cancel = this.#timers.after(MINUTE_MS, () => this.#summarize(key, text));
    if (this.#tallies.size < MAX_COUNTED_KEYS) {
      this.#log.warn(fields, text);
      this.#tallies.set(key, { times: 0, fields, cancel });
    } else {
      if (this.#overflow.size >= MAX_COUNTED_KEYS) evictRarest(this.#overflow);
      this.#overflow.set(key, { times: 1, fields, cancel });
    }
  }

  close(): void {
    for (const tallies of [this.#tallies, this.#overflow]) {
      for (const { cancel } of tallies.values()) cancel();
      tallies.clear();
    }
  }

  /** Returns false if the key is already muted or there is no room for it. */
  #tryMute(key: string, forMs: number): boolean {
    const muted = this.#mutedUntilMs;
    const nowMs = this.#timers.nowMs();
    if (nowMs < (muted.get(key) ?? nowMs)) return false;
    for (const [other, untilMs] of muted) if (untilMs <= nowMs) muted.delete(other);
    if (muted.size >= MAX_KEYS) return false;
    muted.set(key, nowMs + forMs);
    return true;
  }

  #summarize(key: string, text: string): void {
    const { times = 0, fields } = this.#tallies.get(key) ?? this.#overflow.get(key) ?? {};
    this.#tallies.delete(key);
    if (this.#overflow.delete(key)) this.#log.warn({ ...fields, times }, text);
    else if (times > 0) this.warnCounted(key, { ...fields, times }, text);
  }
}

/** Evicting by frequency keeps persistent offenders visible. */
function evictRarest(tallies: Map<string, Tally>): void {
  const [key, { cancel }] = [...tallies].reduce((rarest, entry) => (entry[1].times < rarest[1].times ? entry : rarest));
  cancel();
  tallies.delete(key);
}

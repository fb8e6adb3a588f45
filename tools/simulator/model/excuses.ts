// The cases in which a checker tolerates a violation of its rule, and how they are counted.

/** Each is named `rule/reason`, and is explained in docs/internals/simulator.md. */
export const EXCUSES = [
  'one-writer/forced-takeover',
  'writes-under-lease/forced-takeover',
  'writes-under-lease/watchdog-bypassed',
  'epochs/state-lost',
  'votes/state-lost',
  'group-state/state-lost',
  'high-water-mark/on-no-server',
  'high-water-mark/never-acknowledged',
  'high-water-mark/seen-only-by-local-monitor',
  'high-water-mark/other-lineage',
  'best-successor/local-monitor-absent',
  'best-successor/not-known-yet',
  'best-successor/other-lineage',
  'best-successor/awaits-rejoin',
  'needless-failover/after-switchover',
  'needless-failover/looks-empty',
  'acknowledged-writes/restarted-empty',
  'confirm-delay/restarted',
  'confirm-delay/crash-loop',
  'recovery/extended-timeout',
] as const;

export type Excuse = (typeof EXCUSES)[number];

/** How often an excuse was used, and how long its longest case lasted. */
export interface ExcuseCount {
  readonly cases: number;
  readonly longestMs: number;
}

/** Only the excuses that were used. */
export type Excused = Readonly<Partial<Record<Excuse, ExcuseCount>>>;

/** An excuse that is used again within this time belongs to the same case. */
const SAME_CASE_MS = 300;

/** Counts the excused cases of one world. */
export class ExcuseCounter {
  readonly #counts = new Map<Excuse, { cases: number; longestMs: number; beganMs: number; lastMs: number }>();

  note(excuse: Excuse, now: number): void {
    const count = this.#counts.get(excuse) ?? { cases: 1, longestMs: 0, beganMs: now, lastMs: now };
    this.#counts.set(excuse, count);
    if (now - count.lastMs > SAME_CASE_MS) Object.assign(count, { cases: count.cases + 1, beganMs: now });
    count.lastMs = now;
    count.longestMs = Math.max(count.longestMs, Math.round(now - count.beganMs));
  }

  get counts(): Excused {
    return Object.fromEntries(
      [...this.#counts].map(([excuse, { cases, longestMs }]) => [excuse, { cases, longestMs }]),
    );
  }
}

/** The result is in the order of `EXCUSES`. */
export function addExcused(a: Excused, b: Excused): Excused {
  const sums = EXCUSES.filter((excuse) => excuse in a || excuse in b).map((excuse) => {
    const cases = (a[excuse]?.cases ?? 0) + (b[excuse]?.cases ?? 0);
    return [excuse, { cases, longestMs: Math.max(a[excuse]?.longestMs ?? 0, b[excuse]?.longestMs ?? 0) }] as const;
  });
  return Object.fromEntries(sums);
}

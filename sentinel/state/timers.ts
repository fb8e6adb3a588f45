// The timers of a group. A rule that finds that its time has not come starts its timer by asking. Each step begins
// without timers, so no rule cancels one, and the next tick is due when the first of them expires.

/**
 * What a running timer means for sleep. `work` keeps the group awake. `background` gives a sleeping group a full step.
 * `routine` is started again by the short step of a sleeping group, if it still matters then.
 */
const TIMERS = {
  tick: 'routine',
  sleep: 'routine',
  heartbeat: 'routine',
  presence: 'routine',
  probe: 'routine',
  response: 'routine',
  lease: 'routine',
  promise: 'routine',
  backoff: 'background',
  contact: 'background',
  pause: 'background',
  stability: 'background',
  memory: 'background',
  verdict: 'work',
  fence: 'work',
  virtualAddress: 'work',
  longerLease: 'work',
  abstention: 'work',
  standDown: 'work',
  election: 'work',
  task: 'work',
  action: 'work',
  amendment: 'work',
  join: 'work',
  request: 'work',
  correction: 'work',
  announcement: 'work',
} as const;

/** Before any time. */
export const NEVER = Number.NEGATIVE_INFINITY;

type Timer = keyof typeof TIMERS;

export interface Clock {
  readonly now: number;
  /** When the first running timer of each kind expires, in monotonic ms. */
  readonly timers: Map<(typeof TIMERS)[Timer], number>;
}

/** Whether `atMs` has come, or is at most `slackMs` away. Otherwise the timer expires then. */
export function isDue(clock: Clock, timer: Timer, atMs: number, slackMs = 0): boolean {
  if (clock.now >= atMs - slackMs) return true;
  startTimer(clock, timer, atMs);
  return false;
}

/** Whether more than `ms` have passed since `sinceMs`. Otherwise the timer expires then. Null: it has not begun. */
export function hasLasted(clock: Clock, timer: Timer, sinceMs: number | null, ms: number): boolean {
  if (sinceMs === null) return false;
  if (clock.now - sinceMs > ms) return true;
  startTimer(clock, timer, sinceMs + ms + 1);
  return false;
}

/** The earliest time counts. Without one, a timer of work merely keeps the group awake, so that it ticks regularly. */
export function startTimer({ now, timers }: Clock, timer: Timer, atMs = Number.POSITIVE_INFINITY): void {
  if (atMs > now && atMs <= (timers.get(TIMERS[timer]) ?? atMs)) timers.set(TIMERS[timer], atMs);
}

/** Minimum interval between ticks. */
const SHORTEST_MS = 2;

/** When the next `tick` is due, on the clock of `now`. */
export function deadline({ now, timers }: Clock): number {
  return Math.max(now + SHORTEST_MS, timers.size === 0 ? now : Math.min(...timers.values()));
}

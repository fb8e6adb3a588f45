// Scheduled jobs that run once in the whole group. The group's checkpoint records each run before it starts.

import { createHash, randomUUID } from 'node:crypto';
import type { Member } from './member.js';

/** Returns the first slot after a time, both in whole ms of Unix time; Infinity if there is none. */
export type NextSlot = (afterUnixMs: number) => number;

export interface Schedule {
  readonly next: NextSlot;
  /** Identifies `next`, as a cron expression does. When it changes, the past slots of the new one are not made up. */
  readonly expression?: string | undefined;
  /** `slotUnixMs` is when the job was due. The next run waits for this one. A run that fails is not repeated. */
  readonly job: (slotUnixMs: number, token: number) => Promise<void> | void;
  /** A slot that is later than this is skipped, unless it is the latest. Default: 10 minutes. */
  readonly catchUpMs?: number | undefined;
  /** Whether to repeat a run whose leader was lost before it recorded the end. Default: false. */
  readonly reruns?: boolean | undefined;
  /** Receives a line for the log when a run is delayed, skipped, interrupted or has failed. */
  readonly onNotice: (text: string) => void;
}

type Leader = Pick<Member, 'token' | 'readCheckpoint' | 'replaceCheckpoint'>;

/**
 * Starts the job for each slot in turn while the member leads, continuing where the former leader stopped. A group can
 * have one schedule.
 * @returns a function that cancels the schedule
 */
export function schedule(member: Leader, options: Schedule): () => void {
  const scheduler = new Scheduler(member, options);
  return () => scheduler.close();
}

/** Slots at the multiples of a period. */
export function every(periodMs: number): NextSlot {
  return (afterUnixMs) => afterUnixMs - (afterUnixMs % periodMs) + periodMs;
}

/** A promotion and a change of the clock are noticed within this time. */
const POLL_MS = 250;
const RETRY_MS = 1000;
const CATCH_UP_MS = 600_000;
/** A recorded slot that lies further ahead comes from a wrong clock, and must not block the job until then. */
const MAX_SKEW_MS = 3 * 3_600_000;
/** The checkpoint has a slot, this word or the ID of the scheduler that has claimed it, and the expression's hash. */
const ENDED = 'ended';

class Scheduler {
  readonly #member: Leader;
  readonly #options: Schedule;
  readonly #id = randomUUID();
  readonly #hash: string;
  readonly #sinceUnixMs = Date.now();
  #checkpoint: string | null = null;
  /** Nothing is to be done under this token between these times. */
  #idle: { readonly token: number; readonly fromUnixMs: number; readonly untilUnixMs: number } | null = null;
  /** The last run that started here. */
  #started: { readonly slot: number; isFinished: boolean } | null = null;
  #lastNotice = '';
  #timer: NodeJS.Timeout | null = setTimeout(() => void this.#tick(), 0);

  constructor(member: Leader, options: Schedule) {
    this.#member = member;
    this.#options = options;
    const { expression = '' } = options;
    this.#hash = createHash('sha256').update(expression).digest('hex').slice(0, 12);
  }

  close(): void {
    clearTimeout(this.#timer ?? undefined);
    this.#timer = null;
  }

  async #tick(): Promise<void> {
    const waitMs = await this.#step().catch((error: unknown) => {
      this.#notice(`waiting to record a run: ${messageOf(error)}`);
      return RETRY_MS;
    });
    if (this.#timer !== null) this.#timer = setTimeout(() => void this.#tick(), waitMs);
  }

  /** Returns the time until the next step. */
  async #step(): Promise<number> {
    const [{ token }, idle, now] = [this.#member, this.#idle, Date.now()];
    if (token === null) return POLL_MS;
    if (idle?.token === token && idle.fromUnixMs <= now && now < idle.untilUnixMs)
      return Math.min(POLL_MS, idle.untilUnixMs - now);
    this.#checkpoint = await this.#member.readCheckpoint();
    const [time = '', owner, hash = ''] = this.#checkpoint?.split(' ') ?? [];
    const last = Date.parse(time);
    const since = Math.min(now, this.#sinceUnixMs);
    if (Number.isNaN(last)) await this.#record(since, ENDED);
    else if (last > now + MAX_SKEW_MS) {
      await this.#record(now, ENDED);
      this.#notice(`the last run is dated ${time}: check the clocks. The schedule continues from now`);
    } else if (owner !== ENDED) await this.#resolve(last, owner === this.#id, hash, token);
    else if (hash === this.#hash) await this.#advance(last, now, token);
    else {
      // A standby may have had the new schedule for days, while the leader followed the old one.
      const from = Math.max(last, since, now - CATCH_UP_MS);
      await this.#record(from, ENDED);
      this.#notice(`the schedule has changed, and applies from ${iso(from)}`);
    }
    return 0;
  }

  async #advance(last: number, now: number, token: number): Promise<void> {
    const { next, catchUpMs = CATCH_UP_MS } = this.#options;
    const first = next(last);
    if (first > now) {
      this.#idle = { token, fromUnixMs: now, untilUnixMs: first };
      return;
    }
    const recent = next(Math.max(last, now - catchUpMs));
    const slot = recent <= now ? recent : latestSlot(next, last, now);
    await this.#record(slot, this.#id);
    if (slot > first)
      this.#notice(`the runs from ${iso(first)} until before ${iso(slot)} are too late, and are skipped`);
    await this.#run(slot, token);
  }

  /** Handles a slot that is claimed, but whose end is not recorded. It stays a slot of the schedule with that hash. */
  async #resolve(slot: number, isOwn: boolean, hash: string, token: number): Promise<void> {
    const started = this.#started?.slot === slot ? this.#started : null;
    if (started?.isFinished === true) return this.#record(slot, ENDED, hash);
    const isUnused = isOwn && started === null;
    const runs = isUnused || this.#options.reruns === true;
    // An own claim is written again, because it may not have reached a majority.
    await this.#record(slot, runs ? this.#id : ENDED, hash);
    if (!isUnused) this.#notice(`the run of ${iso(slot)} may not have finished, and is ${runs ? '' : 'not '}repeated`);
    if (runs) await this.#run(slot, token);
  }

  async #run(slot: number, token: number): Promise<void> {
    if (this.#member.token !== token || this.#timer === null) return;
    const started = (this.#started = { slot, isFinished: false as boolean });
    try {
      await this.#options.job(slot, token);
    } catch (error) {
      this.#notice(`the run of ${iso(slot)} failed: ${messageOf(error)}`);
    }
    started.isFinished = this.#member.token === token;
  }

  async #record(slot: number, owner: string, hash = this.#hash): Promise<void> {
    await this.#member.replaceCheckpoint(this.#checkpoint, `${iso(slot)} ${owner} ${hash}`);
    this.#lastNotice = '';
  }

  #notice(text: string): void {
    if (text !== this.#lastNotice) this.#options.onNotice(text);
    this.#lastNotice = text;
  }
}

/** Bisects, because there may be millions of slots between the two times. There must be at least one. */
function latestSlot(next: NextSlot, afterUnixMs: number, untilUnixMs: number): number {
  let [low, high] = [afterUnixMs, untilUnixMs];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (next(middle) <= untilUnixMs) low = middle;
    else high = middle;
  }
  return next(low);
}

function iso(unixMs: number): string {
  return new Date(unixMs).toISOString();
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

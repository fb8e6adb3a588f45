// A guard is the watchdog that needs no privileges: a process beside the monitor that stops a server's writes before its
// lease ends. It asks the server to refuse them, and suspends a server that does not confirm that in time.

import * as z from 'zod/mini';
import { hostNowMs } from '../../platform/processes/uptime.js';
import { afterPoll, within, type Cancel, type Timers } from '../../platform/timers.js';

/** The monitor's end of the guard of one server. */
export interface Guard {
  /**
   * Replaces the deadline; null disarms the guard. Resolves with null once the guard is bound to that, and otherwise with
   * the reason. `onLost` is called if the guard exits before the next call. Never rejects.
   */
  arm(deadline: Deadline | null, onLost: (reason: string) => void): Promise<string | null>;
  /**
   * Starts a guard that does not know the server yet, and changes no deadline. Resolves with null once the guard would
   * answer `arm` promptly, and otherwise with the reason. Never rejects.
   */
  start?(): Promise<string | null>;
}

/** On the `hostNowMs` clock, so that a delayed request cannot extend a lease. */
export const deadlineSchema = z.object({ askAtMs: z.number(), suspendAtMs: z.number() });

export type Deadline = z.output<typeof deadlineSchema>;

/** Less than the fifth of a lease at which the monitor fences, so that a guard acts only if the monitor has not. */
const LEAD_FRACTION = 1 / 8;
const MAX_LEAD_MS = 2000;
/** The part of the lead that is kept for the suspension. */
const SUSPEND_FRACTION = 1 / 4;

/** How long before the end of a lease a guard acts, if `leftMs` was left at the renewal. */
export function leadOf(leftMs: number): number {
  return Math.min(MAX_LEAD_MS, LEAD_FRACTION * Math.max(0, leftMs));
}

/** The deadline for a lease that ends at `untilMs` on the clock of `timers`. */
export function deadlineOf(untilMs: number, timers: Timers): Deadline {
  // In this order, a pause between the two readings makes the deadline earlier.
  const hostMs = hostNowMs();
  const leftMs = untilMs - timers.nowMs();
  const leadMs = leadOf(leftMs);
  return { askAtMs: hostMs + leftMs - leadMs, suspendAtMs: hostMs + leftMs - SUSPEND_FRACTION * leadMs };
}

/** How `quorate-fence` makes a server refuse writes. Each command is an array of RESP, with a reply of one line. */
export const refusalSchema = z.object({
  /** The server's PID as it last reported it; 0 if it has not. */
  processId: z.number(),
  /** An IP address of this host. */
  address: z.string(),
  port: z.number(),
  tls: z.nullable(
    z.object({
      ca: z.nullable(z.string()),
      cert: z.nullable(z.string()),
      key: z.nullable(z.string()),
      rejectUnauthorized: z.boolean(),
      /** The name or address that the certificate must list. */
      name: z.string(),
    }),
  ),
  /** The server refuses writes once it has answered OK to all that are essential. */
  commands: z.array(z.object({ words: z.array(z.string()), isEssential: z.boolean() })),
});

export type Refusal = z.output<typeof refusalSchema>;

export interface CountdownOptions {
  readonly timers: Timers;
  /** Whether the server has confirmed that it refuses writes. Never rejects. */
  readonly ask: (timeoutMs: number) => Promise<boolean>;
  /** Whether the server is suspended or gone. Never rejects. */
  readonly suspend: () => Promise<boolean>;
  /** Called when the writes have stopped. */
  readonly onExpired: (method: 'refuse' | 'suspend') => void;
}

/** Timers stand still while the host sleeps, and a lease does not. */
const LONGEST_WAIT_MS = 500;
/** Even a guard that is late gives the server this long, because a suspension is much harder to undo. */
const SHORTEST_ASK_MS = 10;
const RETRY_MS = 250;

/** The guard's end: the deadline of one server. */
export class Countdown {
  readonly #options: CountdownOptions;
  /** On the clock of `timers`. Null once the guard is disarmed, or has stopped the writes. */
  #deadline: Deadline | null = null;
  #hasExpired = false;
  #cancel: Cancel | null = null;

  constructor(options: CountdownOptions) {
    this.#options = options;
  }

  /** Whether the guard has yet to stop the writes. */
  get isRunning(): boolean {
    return this.#deadline !== null;
  }

  /** Whether the guard has begun to stop the writes under the latest deadline, or is due to. */
  get hasExpired(): boolean {
    return this.#hasExpired || this.#options.timers.nowMs() >= (this.#deadline?.askAtMs ?? Number.POSITIVE_INFINITY);
  }

  /** A deadline that has passed takes effect at once. Null disarms the guard. */
  set(deadline: Deadline | null): void {
    const offsetMs = this.#options.timers.nowMs() - hostNowMs();
    this.#cancel?.();
    this.#hasExpired = false;
    this.#deadline = deadline && { askAtMs: deadline.askAtMs + offsetMs, suspendAtMs: deadline.suspendAtMs + offsetMs };
    if (this.#deadline !== null) this.#wait(this.#deadline);
  }

  #wait(deadline: Deadline): void {
    const { timers } = this.#options;
    const leftMs = deadline.askAtMs - timers.nowMs();
    // If this process was the slow one, a renewal may be waiting in its socket.
    if (leftMs <= 0) afterPoll(() => void this.#expire(deadline));
    else this.#cancel = timers.after(Math.min(LONGEST_WAIT_MS, leftMs), () => this.#wait(deadline));
  }

  /** Ends at the next step if the deadline is replaced. */
  async #expire(deadline: Deadline): Promise<void> {
    const { timers, ask, suspend, onExpired } = this.#options;
    const isCurrent = (): boolean => this.#deadline === deadline;
    if (!isCurrent()) return;
    this.#hasExpired = true;
    const timeoutMs = Math.max(SHORTEST_ASK_MS, deadline.suspendAtMs - timers.nowMs());
    const isRefusing = await within({ timers, timeoutMs, work: ask(timeoutMs), onTimeout: () => false });
    const hasStopped = isRefusing || (isCurrent() && (await suspend()));
    if (!isCurrent()) return;
    if (!hasStopped) return void (this.#cancel = timers.after(RETRY_MS, () => void this.#expire(this.#retry())));
    this.#deadline = null;
    onExpired(isRefusing ? 'refuse' : 'suspend');
  }

  /** A server that cannot be suspended gets more time to respond. */
  #retry(): Deadline {
    const nowMs = this.#options.timers.nowMs();
    return (this.#deadline = { askAtMs: nowMs, suspendAtMs: nowMs + RETRY_MS });
  }
}

export const TOO_LATE = 'the lease was about to end when its renewal arrived';

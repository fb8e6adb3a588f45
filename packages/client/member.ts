import { randomUUID } from 'node:crypto';
import { uptime } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, Refusal, fieldOf } from './connection.js';

/** How a program takes part in its group. */
export interface MemberOptions {
  /** The socket of the group on this host: `/run/quorate-members/GROUP/socket`; or a function that finds it. */
  readonly socket: string | (() => string);
  /** No other program, in any group, may have this name. */
  readonly name?: string | undefined;
  /** What the program is for. All members of a group must have the same role. */
  readonly role?: string | undefined;
  /** A hash of its configuration. The table says so when the members have different ones. */
  readonly fingerprint?: string | undefined;
  /** Begin the work of the leader, and return at once. Send the token with everything that you write. */
  readonly onLeader?: (token: number) => void;
  /** End that work. In a switchover the next leader waits for this, at most until the lease ends. */
  readonly onStandby?: () => Promise<void> | void;
  /** The monitor has answered: the lease may be longer now. */
  readonly onAnswer?: () => void;
  /** The monitor does not answer. The member goes on trying, and leads until its lease ends. */
  readonly onProblem?: (error: unknown) => void;
  /** Whether it serves in its present role. Until then its status is `not ready`. Default: always. */
  readonly isReady?: (() => boolean) | undefined;
  /** The process group that does the work, if it could outlive this process. */
  readonly processGroup?: () => number | undefined;
}

const RETRY_MS = 50;

/** One program of a group with `engine: app`. At most one member of the group has a token at any time. */
export class Member {
  /** Resolves after `leave`. Rejects with a `Refusal` of the monitor, or with the error of a callback. */
  readonly ended: Promise<void>;
  readonly #options: MemberOptions;
  readonly #connection: Connection;
  readonly #instance = randomUUID();
  #term: { readonly token: number; readonly sinceMs: number } | null = null;
  #untilMs = 0;
  #expiry: NodeJS.Timeout | undefined;
  #stopping: Promise<void> = Promise.resolve();
  #isLeaving = false;

  /** Joins the group. */
  constructor(options: MemberOptions) {
    this.#options = options;
    this.#connection = new Connection(options.socket);
    this.ended = this.#live();
  }

  /** The fencing token while this program leads; otherwise null. Read it right before each piece of work. */
  get token(): number | null {
    return this.leftMs > 0 ? (this.#term?.token ?? null) : null;
  }

  /** For how much longer no other program can lead, in ms. */
  get leftMs(): number {
    return Math.max(0, this.#untilMs - nowMs());
  }

  /** Since when it leads, as Unix time in ms by the present setting of the clock; null if it does not. */
  get sinceUnixMs(): number | null {
    return this.token === null || this.#term === null ? null : Math.round(Date.now() - nowMs() + this.#term.sinceMs);
  }

  /** Ends the work, and then lets another program lead at once. */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    await this.#close();
    await this.ended;
  }

  async #live(): Promise<void> {
    try {
      await this.#run();
    } finally {
      await this.#close();
    }
  }

  async #run(): Promise<void> {
    // The callbacks may use the member, so they run after the constructor.
    await this.#stopping;
    while (!this.#isLeaving) {
      const sentAtMs = nowMs();
      const answer = await this.#ask();
      await this.#stopping;
      if (answer === null) await sleep(RETRY_MS);
      else if (!this.#isLeaving) await this.#obey(answer, sentAtMs);
    }
  }

  /** Null if the monitor does not answer. */
  #ask(): Promise<unknown> {
    const { name, role, fingerprint, processGroup, isReady, onProblem } = this.#options;
    const statement = { instance: this.#instance, token: this.token, name, role, fingerprint, ready: isReady?.() };
    return this.#connection.ask({ ...statement, process_group: processGroup?.() }).catch((error: unknown) => {
      if (error instanceof Refusal) throw error;
      if (!this.#isLeaving) onProblem?.(error);
      return null;
    });
  }

  async #obey(answer: unknown, sentAtMs: number): Promise<void> {
    const [token, validMs] = [fieldOf(answer, 'token'), fieldOf(answer, 'valid_ms')];
    if (token !== this.token) await this.#stop();
    if (typeof token === 'number' && typeof validMs === 'number' && !this.#isLeaving) {
      this.#untilMs = Math.max(this.#untilMs, sentAtMs + validMs);
      clearTimeout(this.#expiry);
      // The loop gets an error of the callback, too.
      this.#expiry = setTimeout(() => void this.#stop().catch(() => undefined), this.leftMs);
      if (this.#term === null && this.leftMs > 0) {
        this.#term = { token, sinceMs: nowMs() };
        this.#options.onLeader?.(token);
      }
    }
    this.#options.onAnswer?.();
  }

  #stop(): Promise<void> {
    clearTimeout(this.#expiry);
    if (this.#term === null) return this.#stopping;
    this.#term = null;
    const stop = async (): Promise<void> => {
      await this.#options.onStandby?.();
      this.#untilMs = 0;
    };
    return (this.#stopping = stop());
  }

  async #close(): Promise<void> {
    await this.#stop().finally(() => this.#connection.close());
  }
}

/** The time since the boot. Unlike the timers of Node it goes on while the host is suspended. It is exact to 10 ms. */
function nowMs(): number {
  return uptime() * 1000;
}

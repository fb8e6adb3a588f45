// The client side of the lease protocol (docs/reference/app.md).

import { randomUUID } from 'node:crypto';
import { uptime } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection, Refusal, fieldOf } from './connection.js';

export interface MemberOptions {
  /** The group's socket, `/run/quorate-members/GROUP/socket`, or a function that returns its path. */
  readonly socket: string | (() => string);
  /** Must be unique across all groups. */
  readonly name?: string | undefined;
  /** What the program is for. All members of a group must have the same role. */
  readonly role?: string | undefined;
  /** A hash of each configuration file, by its name. `ts show server` names those that differ between members. */
  readonly fingerprint?: Readonly<Record<string, string>> | undefined;
  /** Start the leader's work and return immediately. Send the token with every write. */
  readonly onLeader?: (token: number) => void;
  /** Stop that work. In a switchover the next leader waits for this, at most until the lease expires. */
  readonly onStandby?: () => Promise<void> | void;
  /** Called after each response from the monitor, which may have extended the lease. */
  readonly onResponse?: () => void;
  /** Called when the monitor is unreachable. The member keeps retrying, and leads until its lease expires. */
  readonly onProblem?: (error: unknown) => void;
  /** Whether the program is serving in its current role. If not, its status is `not ready`. Default: true. */
  readonly isReady?: (() => boolean) | undefined;
  /** The process group that does the work, if it could outlive this process. */
  readonly processGroup?: () => number | undefined;
}

const RETRY_MS = 50;

/** One program of a group with `engine: app`. At most one member of the group has a token at any time. */
export class Member {
  /** Resolves after `leave`. Rejects with a `Refusal` from the monitor, or with an error thrown by a callback. */
  readonly ended: Promise<void>;
  readonly #options: MemberOptions;
  readonly #connection: Connection;
  /** The first connection is always waiting for the lease. */
  readonly #requests: Connection;
  readonly #instance = randomUUID();
  #term: { readonly token: number } | null = null;
  #untilMs = 0;
  #expiry: NodeJS.Timeout | undefined;
  #stopping: Promise<void> = Promise.resolve();
  #isLeaving = false;

  /** Joins the group. */
  constructor(options: MemberOptions) {
    this.#options = options;
    this.#connection = new Connection(options.socket);
    this.#requests = new Connection(options.socket);
    this.ended = this.#runUntilClosed();
  }

  /** The fencing token while this program leads, otherwise null. Read it immediately before each unit of work. */
  get token(): number | null {
    return this.leftMs > 0 ? (this.#term?.token ?? null) : null;
  }

  /** The remaining time during which no other program can lead. */
  get leftMs(): number {
    return Math.max(0, this.#untilMs - nowMs());
  }

  /** The text that a leader last left in the group state. It is certain only once `replaceCheckpoint` confirms it. */
  async readCheckpoint(): Promise<string | null> {
    const checkpoint = fieldOf(await this.#requests.send({}, '/checkpoint'), 'checkpoint');
    return typeof checkpoint === 'string' ? checkpoint : null;
  }

  /**
   * Resolves once a majority has stored the text, of at most 200 characters. Rejects unless this program leads and the
   * checkpoint is the expected one. A request that fails for another reason may still take effect.
   */
  async replaceCheckpoint(expected: string | null, checkpoint: string): Promise<void> {
    await this.#requests.send({ token: this.token, expected, checkpoint }, '/checkpoint');
  }

  /** Stops the work, then releases the lease so that another program can lead immediately. */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    await this.#close();
    await this.ended;
  }

  async #runUntilClosed(): Promise<void> {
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
      const reply = await this.#poll();
      await this.#stopping;
      if (reply === null) await sleep(RETRY_MS);
      else if (!this.#isLeaving) await this.#apply(reply, sentAtMs);
    }
  }

  /** Resolves with null if the monitor is unreachable. */
  #poll(): Promise<unknown> {
    const { name, role, fingerprint, processGroup, isReady, onProblem } = this.#options;
    const heartbeat = { instance: this.#instance, token: this.token, name, role, fingerprint, ready: isReady?.() };
    return this.#connection.send({ ...heartbeat, process_group: processGroup?.() }).catch((error: unknown) => {
      if (error instanceof Refusal) throw error;
      if (!this.#isLeaving) onProblem?.(error);
      return null;
    });
  }

  async #apply(reply: unknown, sentAtMs: number): Promise<void> {
    const [token, validMs] = [fieldOf(reply, 'token'), fieldOf(reply, 'valid_ms')];
    if (token !== this.token) await this.#stop();
    if (typeof token === 'number' && typeof validMs === 'number' && !this.#isLeaving) {
      this.#untilMs = Math.max(this.#untilMs, sentAtMs + validMs);
      clearTimeout(this.#expiry);
      // An error from the callback also reaches the polling loop.
      this.#expiry = setTimeout(() => void this.#stop().catch(() => undefined), this.leftMs);
      if (this.#term === null && this.leftMs > 0) {
        this.#term = { token };
        this.#options.onLeader?.(token);
      }
    }
    this.#options.onResponse?.();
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
    await this.#stop().finally(() => [this.#connection, this.#requests].forEach((each) => each.close()));
  }
}

/** Time since boot, accurate to 10 ms. Unlike Node's timers, it advances while the host is suspended. */
function nowMs(): number {
  return uptime() * 1000;
}

import { getSystemErrorName } from 'node:util';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { NETLINK, errorNumberOf, type NetlinkMessage } from './netlink.js';
import { createMutex } from '../../../platform/mutex.js';
import { ROUTE_TOLD } from './route-message.js';
import type { WireChannel } from './wire-frames.js';

/** The result of a request. The reason is written for an operator. */
export type KernelResult<T> =
  | { readonly isDone: true; readonly value: T }
  | { readonly isDone: false; readonly reason: string };

/** Where requests go: addresses and routes (R), connections (D). */
export type KernelChannel = Extract<WireChannel, 'R' | 'D'>;

/** Makes a request with a sequence number, which its answers repeat. */
export type MakeRequest = (sequence: number) => Buffer;

/** What the kernel answered. */
export type Answers = KernelResult<readonly NetlinkMessage[]>;

export interface NetlinkRequestsOptions {
  readonly timers: Timers;
  /** False when the request cannot be sent. */
  readonly send: (channel: KernelChannel, bytes: Buffer) => boolean;
}

interface Pending {
  readonly parts: NetlinkMessage[];
  readonly end: (result: Answers) => void;
  readonly cancel: Cancel;
}

/** Most messages that are kept for one answer, and most requests that may be under way. */
const MAX_PARTS = 100_000;
const MAX_PENDING = 10_000;

/** Netlink requests and their answers. Each ends within its limit. A failure is an error name or a sentence. */
export class NetlinkRequests {
  readonly #options: NetlinkRequestsOptions;
  readonly #pending = new Map<number, Pending>();
  /** A socket answers one list request at a time. The kernel refuses a second one with EBUSY. */
  readonly #lists = createMutex();
  readonly #unsent = new Map<MakeRequest, Promise<Answers>>();
  #sequence = 0;

  constructor(options: NetlinkRequestsOptions) {
    this.#options = options;
  }

  /** Sends at once. The kernel handles requests in the order in which they are sent. */
  ask(channel: KernelChannel, timeoutMs: number, make: MakeRequest): Promise<Answers> {
    const { timers, send } = this.#options;
    return new Promise((resolve) => {
      this.#sequence = (this.#sequence % 0x7fff_ffff) + 1;
      const own = this.#sequence;
      const end: Pending['end'] = (result) => {
        this.#pending.get(own)?.cancel();
        this.#pending.delete(own);
        resolve(result);
      };
      const reason = `the kernel did not answer within ${Math.round(timeoutMs)} ms`;
      const cancel = timers.after(timeoutMs, () => end({ isDone: false, reason }));
      this.#pending.set(own, { parts: [], end, cancel });
      if (this.#pending.size > MAX_PENDING) return end({ isDone: false, reason: 'too many requests' });
      if (!send(channel, make(own)))
        end({ isDone: false, reason: 'netlink is not available: quorate-wire does not run' });
    });
  }

  /** Asks for a list when earlier lists have ended. Callers that ask for the same list before that share the answer. */
  askForList(timeoutMs: number, make: MakeRequest): Promise<Answers> {
    const { timers } = this.#options;
    const known = this.#unsent.get(make);
    if (known !== undefined) return known;
    const endMs = timers.nowMs() + timeoutMs;
    const next = this.#lists(async () => {
      await Promise.resolve();
      this.#unsent.delete(make);
      return this.ask('R', Math.max(0, endMs - timers.nowMs()), make);
    });
    this.#unsent.set(make, next);
    return next;
  }

  /** An answer, or part of one. */
  take(message: NetlinkMessage): void {
    const waiting = this.#pending.get(message.sequence);
    if (waiting === undefined) return;
    if (message.type === NETLINK.done) return waiting.end({ isDone: true, value: waiting.parts });
    if (message.type !== NETLINK.error) {
      const isAnswer = message.isPart || message.type === ROUTE_TOLD;
      if (isAnswer && waiting.parts.length < MAX_PARTS) waiting.parts.push(message);
      return;
    }
    const error = errorNumberOf(message);
    if (error === 0) waiting.end({ isDone: true, value: waiting.parts });
    else waiting.end({ isDone: false, reason: getSystemErrorName(-error) });
  }
}

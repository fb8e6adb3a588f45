// `address_mode: hooks`: moves addresses with the operator's commands, for networks that ignore announcements.

import type { VirtualAddressResult } from '../../../sentinel/index.js';
import { within, pause, type Cancel, type Timers } from '../../platform/timers.js';
import { failed, type VirtualAddressFinding, type VirtualAddressMover, type VirtualAddressReport } from './mover.js';
import { createMutex } from '../../platform/mutex.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import { virtualAddressText, type VirtualAddress } from '../../config/config.js';

export interface HooksMoverOptions {
  readonly addresses: readonly VirtualAddress[];
  /** Quorate appends two arguments to each command: the address with its prefix, and the interface. */
  readonly hooks: { readonly [K in Hook]: readonly string[] };
  readonly run: RunCommand;
  readonly timers: Timers;
  readonly onFinding: (finding: VirtualAddressFinding) => void;
}

type Hook = 'claim' | 'release' | 'verify';

/** Generous, because hooks typically call a cloud API. */
const HOOK_TIMEOUT_MS = 10_000;
/** Cloud APIs throttle callers that retry too quickly. */
const RETRY_MS = 1000;
/** Maximum backoff between release attempts. */
const MAX_RETRY_MS = 30_000;
const VERIFY_EVERY_MS = 10_000;
/** Shorter than the monitor's shutdown timeout. */
const CLOSE_TIMEOUT_MS = 3000;
const DONE = { isDone: true } as const;

/**
 * This mode has no watchdog, so the `claim` hook must take the address from whichever host has it, as cloud APIs do.
 * For the same reason, a release is awaited only until the lease expires.
 */
export class HooksMover implements VirtualAddressMover {
  readonly #options: HooksMoverOptions;
  /** Serializes claims and releases. */
  readonly #inOrder = createMutex();
  /** The current claim or release. A new request aborts its commands. */
  #request = new AbortController();
  #untilMs = Number.NEGATIVE_INFINITY;
  #cancelExpiry: Cancel = () => undefined;
  #heldSinceMs: number | null = null;
  #verifiedAtMs = Number.NEGATIVE_INFINITY;
  /** No claim is tried before this time. */
  #nextClaimMs = Number.NEGATIVE_INFINITY;
  #claiming: Promise<VirtualAddressResult> | null = null;
  #releasing: Promise<VirtualAddressResult> | null = null;
  #problem: string | null = null;
  #isClosed = false;

  constructor(options: HooksMoverOptions) {
    this.#options = options;
  }

  start(): Promise<void> {
    return Promise.resolve();
  }

  prepare(): void {
    // No hook may run before the lease is held.
  }

  claim(untilMs: number): Promise<VirtualAddressResult> {
    const { timers } = this.#options;
    const nowMs = timers.nowMs();
    if (untilMs <= nowMs) return Promise.resolve(failed('the lease has expired'));
    if (this.#releasing !== null) this.#supersede();
    this.#cancelExpiry();
    this.#untilMs = untilMs;
    this.#cancelExpiry = timers.after(untilMs - nowMs, () => void this.#startRelease());
    if (this.#claiming !== null) return this.#claiming;
    if (this.#heldSinceMs !== null && nowMs - this.#verifiedAtMs < VERIFY_EVERY_MS) return Promise.resolve(DONE);
    if (nowMs < this.#nextClaimMs) return Promise.resolve(failed(this.#problem ?? 'waiting to retry'));
    const signal = this.#request.signal;
    const work = this.#inOrder(() => (this.#heldSinceMs === null ? this.#takeOver(signal) : this.#confirm(signal)));
    this.#claiming = work;
    void work.finally(() => {
      if (this.#claiming === work) this.#claiming = null;
    });
    return work;
  }

  /** Stops waiting when the lease expires, since the next holder may then take the addresses. */
  release(timeoutMs: number): Promise<VirtualAddressResult> {
    const { timers } = this.#options;
    const work = this.#releasing ?? this.#startRelease();
    const restMs = Math.max(timeoutMs, this.#untilMs - timers.nowMs());
    return within<VirtualAddressResult>({ timers, timeoutMs: restMs, work, onTimeout: () => DONE });
  }

  report(): Promise<readonly VirtualAddressReport[]> {
    return Promise.all(this.#options.addresses.map((wanted) => this.#reportOf(wanted)));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    const isIdle = this.#heldSinceMs === null && this.#claiming === null;
    const work = this.#releasing ?? (isIdle ? Promise.resolve(DONE) : this.#startRelease());
    this.#cancelExpiry();
    const { timers } = this.#options;
    await within<VirtualAddressResult>({ timers, timeoutMs: CLOSE_TIMEOUT_MS, work, onTimeout: () => DONE });
  }

  #supersede(): AbortSignal {
    this.#request.abort();
    this.#request = new AbortController();
    this.#claiming = null;
    this.#releasing = null;
    return this.#request.signal;
  }

  async #takeOver(signal: AbortSignal): Promise<VirtualAddressResult> {
    const { timers } = this.#options;
    const claimed = await this.#runAll('claim', signal);
    const result = claimed.isDone ? await this.#runAll('verify', signal) : claimed;
    if (signal.aborted) return failed('cancelled by a release');
    if (result.isDone) this.#heldSinceMs = this.#verifiedAtMs = timers.nowMs();
    else this.#nextClaimMs = timers.nowMs() + RETRY_MS;
    return result;
  }

  /** Checks held addresses: another program, or a late command of another host, may have moved them. */
  async #confirm(signal: AbortSignal): Promise<VirtualAddressResult> {
    const { timers, onFinding } = this.#options;
    const found = await this.#runAll('verify', signal);
    if (found.isDone) this.#verifiedAtMs = timers.nowMs();
    if (found.isDone || signal.aborted) return found;
    this.#heldSinceMs = null;
    const result = await this.#takeOver(signal);
    if (result.isDone) onFinding({ kind: 'repaired', text: `${found.reason}; claimed again` });
    return result;
  }

  /** Retries until the release succeeds or a claim supersedes it. Returns the result of the first attempt. */
  #startRelease(): Promise<VirtualAddressResult> {
    const signal = this.#supersede();
    this.#cancelExpiry();
    this.#heldSinceMs = null;
    this.#nextClaimMs = Number.NEGATIVE_INFINITY;
    const first = this.#inOrder(() => this.#runAll('release', signal));
    const work = this.#repeat(first, signal);
    this.#releasing = work;
    void work.finally(() => {
      if (this.#releasing === work) this.#releasing = null;
    });
    return first;
  }

  async #repeat(first: Promise<VirtualAddressResult>, signal: AbortSignal): Promise<VirtualAddressResult> {
    let result = await first;
    for (let waitMs = RETRY_MS; !result.isDone && !signal.aborted && !this.#isClosed; waitMs *= 2) {
      await pause(this.#options.timers, Math.min(waitMs, MAX_RETRY_MS));
      if (!signal.aborted) result = await this.#inOrder(() => this.#runAll('release', signal));
    }
    return result;
  }

  async #runAll(hook: Hook, signal: AbortSignal): Promise<VirtualAddressResult> {
    const reasons = await Promise.all(this.#options.addresses.map((wanted) => this.#run(hook, wanted, signal)));
    const failures = reasons.filter((reason) => reason !== null);
    const problem = failures.length === 0 ? null : `${hook}: ${failures.join('; ')}`;
    if (!signal.aborted) this.#problem = problem;
    return problem === null ? DONE : failed(problem);
  }

  #run(hook: Hook, wanted: VirtualAddress, signal?: AbortSignal): Promise<string | null> {
    const { hooks, run } = this.#options;
    return run([...hooks[hook], virtualAddressText(wanted), wanted.interfaceName], HOOK_TIMEOUT_MS, signal);
  }

  async #reportOf(wanted: VirtualAddress): Promise<VirtualAddressReport> {
    const { timers } = this.#options;
    const away = await this.#run('verify', wanted);
    return {
      address: virtualAddressText(wanted),
      interfaceName: wanted.interfaceName,
      isHere: away === null,
      heldForMs: this.#heldSinceMs === null ? null : Math.round(timers.nowMs() - this.#heldSinceMs),
      kernelSeconds: null,
      seenAt: null,
      problem: this.#problem,
    };
  }
}

// `address_mode: keepalived`: controls keepalived through the number in its track file.

import type { VirtualAddressResult } from '../../../../sentinel/index.js';
import { within, pause, type Cancel, type Timers } from '../../../platform/timers.js';
import type { TrackFileWatchdog, TrackFile } from './track-file.js';
import type { KeepalivedCheck } from './keepalived-check.js';
import { failed, type VirtualAddressFinding, type VirtualAddressMover, type VirtualAddressReport } from '../mover.js';
import { virtualAddressText, type VirtualAddress } from '../../../config/config.js';

export interface KeepalivedMoverOptions {
  readonly addresses: readonly VirtualAddress[];
  readonly trackFile: TrackFile;
  readonly watchdog: TrackFileWatchdog;
  /** VRRP advertisement interval. */
  readonly advertMs: number;
  /** Whether this host currently has the address; null if the kernel cannot be queried. */
  readonly isHere: (address: string) => boolean | null;
  /** Checks keepalived and its configuration file. */
  readonly checker: KeepalivedCheck;
  readonly timers: Timers;
  readonly onFinding: (finding: VirtualAddressFinding) => void;
}

const POLL_MS = 10;
/** Extra time for keepalived, beyond the adverts that it waits for. */
const GRACE_MS = 1500;
const CLOSE_TIMEOUT_MS = 1000;
/** The watchdog fires this long after the monitor would act, so that keepalived sees only one change. */
const WATCHDOG_LAG_MS = 40;

/**
 * keepalived adds the addresses after just over three missed advertisements, and removes them immediately. Its
 * permission is revoked when the lease expires, by the watchdog if necessary.
 */
export class KeepalivedMover implements VirtualAddressMover {
  readonly hasWatchdog = true;
  readonly #options: KeepalivedMoverOptions;
  #heldSinceMs: number | null = null;
  #problem: string | null = null;
  #cancelExpiry: Cancel = () => undefined;
  #claiming: Promise<VirtualAddressResult> | null = null;
  /** Sequence number of the latest request, which cancels all earlier ones. */
  #request = 0;
  /** Whether this run has written the file. Replacing a previous run's file stops that run's watchdog removing it. */
  #isOwn = false;
  /** Serializes writes to the track file. */
  #written: Promise<string | null> = Promise.resolve(null);

  constructor(options: KeepalivedMoverOptions) {
    this.#options = options;
  }

  /** Preserves a previous run's permission until the core decides, because the lease may still be valid. */
  async start(): Promise<void> {
    const { trackFile, onFinding, checker } = this.#options;
    const failure = (await trackFile.read()) === null ? await trackFile.write(false) : null;
    if (failure !== null) onFinding({ kind: 'problem', text: failure });
    await checker.start();
  }

  prepare(): void {
    // There is nothing to prepare: only keepalived uses the network.
  }

  claim(untilMs: number): Promise<VirtualAddressResult> {
    const { timers } = this.#options;
    const leftMs = untilMs - timers.nowMs();
    if (leftMs <= 0) return Promise.resolve(failed('the lease has expired'));
    this.#cancelExpiry();
    this.#cancelExpiry = timers.after(leftMs, () => void this.#startRelease());
    const armed = this.#options.watchdog.arm(leftMs + WATCHDOG_LAG_MS);
    if (this.#claiming !== null) return this.#claiming;
    const work = this.#takeOver(armed);
    this.#claiming = work;
    void work.finally(() => {
      if (this.#claiming === work) this.#claiming = null;
    });
    return work;
  }

  async release(timeoutMs: number): Promise<VirtualAddressResult> {
    const { request, written } = this.#startRelease();
    const failure = await this.#within(timeoutMs, written);
    // Unless the file was written, keepalived could still add the addresses later.
    if (failure !== null) return this.#end(failure);
    const areGone = await this.#await(timeoutMs, request, () => this.#present().length === 0);
    if (areGone) return this.#end(null);
    const left = this.#present().map(virtualAddressText).join(', ');
    return this.#end(`keepalived did not remove ${left}: check that it is running on this host`);
  }

  report(): Promise<readonly VirtualAddressReport[]> {
    const { addresses, isHere, timers, checker } = this.#options;
    const heldForMs = this.#heldSinceMs === null ? null : Math.round(timers.nowMs() - this.#heldSinceMs);
    const reports = addresses.map((wanted) => ({
      address: virtualAddressText(wanted),
      interfaceName: wanted.interfaceName,
      isHere: isHere(wanted.address) === true,
      heldForMs,
      kernelSeconds: null,
      seenAt: null,
      problem: this.#problem ?? checker.problem(),
    }));
    return Promise.resolve(reports);
  }

  async close(): Promise<void> {
    const { watchdog, checker } = this.#options;
    checker.close();
    await this.#within(CLOSE_TIMEOUT_MS, this.#startRelease().written);
    await watchdog.close();
  }

  /** Grants permission only once the watchdog is armed. A renewal rewrites the file if another program changed it. */
  async #takeOver(armed: Promise<string | null>): Promise<VirtualAddressResult> {
    const { advertMs, timers } = this.#options;
    const request = ++this.#request;
    const armFailure = await armed;
    if (request !== this.#request) return failed('cancelled by a release');
    if (armFailure !== null) return this.#end(armFailure);
    const failure = await this.#within(GRACE_MS, this.#write(true));
    if (request !== this.#request) return failed('cancelled by a release');
    if (failure !== null) return this.#end(failure);
    const areHere = await this.#await(5 * advertMs + GRACE_MS, request, () => this.#missing().length === 0);
    if (request !== this.#request) return failed('cancelled by a release');
    if (areHere) {
      this.#heldSinceMs ??= timers.nowMs();
      return this.#end(null);
    }
    this.#heldSinceMs = null;
    const text = this.#missing().map(virtualAddressText).join(', ');
    return this.#end(`keepalived did not add ${text}: check that it is running on this host, and see its log`);
  }

  #startRelease(): { readonly request: number; readonly written: Promise<string | null> } {
    this.#cancelExpiry();
    this.#claiming = null;
    this.#heldSinceMs = null;
    const request = ++this.#request;
    return { request, written: this.#write(false) };
  }

  #write(mayHold: boolean): Promise<string | null> {
    this.#written = this.#written.then(() => this.#put(mayHold));
    return this.#written;
  }

  async #put(mayHold: boolean): Promise<string | null> {
    const { trackFile } = this.#options;
    if ((await trackFile.read()) === mayHold && (this.#isOwn || !mayHold)) return null;
    const failure = await trackFile.write(mayHold);
    this.#isOwn ||= failure === null;
    return failure;
  }

  /** Disk writes can hang indefinitely. */
  #within(timeoutMs: number, written: Promise<string | null>): Promise<string | null> {
    const onTimeout = (): string => 'timed out writing the track file: check its disk';
    return within({ timers: this.#options.timers, timeoutMs, work: written, onTimeout });
  }

  /** If the kernel cannot be queried, an address counts as both present and missing. */
  #present(): readonly VirtualAddress[] {
    return this.#options.addresses.filter(({ address }) => this.#options.isHere(address) !== false);
  }

  #missing(): readonly VirtualAddress[] {
    return this.#options.addresses.filter(({ address }) => this.#options.isHere(address) !== true);
  }

  /** Polls until the condition holds, the request is superseded, or the timeout expires. */
  async #await(timeoutMs: number, request: number, condition: () => boolean): Promise<boolean> {
    const { timers } = this.#options;
    const endMs = timers.nowMs() + timeoutMs;
    while (request === this.#request && !condition() && timers.nowMs() < endMs) {
      await pause(timers, POLL_MS);
    }
    return condition();
  }

  #end(reason: string | null): VirtualAddressResult {
    this.#problem = reason;
    return reason === null ? { isDone: true } : failed(reason);
  }
}

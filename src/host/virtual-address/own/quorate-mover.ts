// `address_mode: quorate`: adds addresses to the kernel with a limited lifetime, and announces them on the link.

import type { VirtualAddressResult } from '../../../../sentinel/index.js';
import type { Resolving } from '../../../platform/endpoint/resolver.js';
import type { Log } from '../../../platform/log.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { openNetworkLink, type NetworkLink } from './network-interface.js';
import { failed, type VirtualAddressFinding, type VirtualAddressMover } from '../mover.js';
import { AddressAssignment, type FailureReason } from './address-assignment.js';
import { virtualAddressText, type VirtualAddress } from '../../../config/config.js';

export interface QuorateMoverOptions extends Resolving {
  readonly addresses: readonly VirtualAddress[];
  /** The hosts of the group's servers and monitors, without ports. */
  readonly hosts: readonly string[];
  /** Whether to take the addresses from machines outside the group too. */
  readonly overridesConflicts: boolean;
  /** The network routes the address here, so it may be in any subnet, and a gateway may respond for it. */
  readonly isRouted?: boolean;
  readonly timers: Timers;
  readonly log: Log;
  readonly onFinding: (finding: VirtualAddressFinding) => void;
  /** Reports a local problem, even while the addresses are elsewhere; null when it is resolved. */
  readonly onWarning: (text: string | null) => void;
  /** Overridden in tests. */
  readonly open?: (interfaceName: string) => NetworkLink;
}

/** For inspections and reports. */
const READ_TIMEOUT_MS = 500;
const CLOSE_TIMEOUT_MS = 1000;
const INSPECT_MS = 5000;
/**
 * The watchdog fires this long after a normal release would start, because only a release resets connections. The delay
 * is within the time reserved for fencing.
 */
const GRACE_MS = 40;

export class QuorateMover implements VirtualAddressMover {
  readonly hasWatchdog = true;
  readonly #options: QuorateMoverOptions;
  readonly #links: readonly NetworkLink[];
  readonly #assignments: readonly AddressAssignment[];
  /** Sequence number of the latest request, which cancels all earlier claims. */
  #request = 0;
  #claiming: Promise<VirtualAddressResult> | null = null;
  #untilMs = Number.NEGATIVE_INFINITY;
  #warning: string | null = null;
  #cancelInspection: Cancel = () => undefined;

  constructor(options: QuorateMoverOptions) {
    this.#options = options;
    const { addresses, timers, log } = options;
    const open = options.open ?? ((interfaceName) => openNetworkLink({ interfaceName, timers, log }));
    this.#links = [...new Set(addresses.map(({ interfaceName }) => interfaceName))].map(open);
    this.#assignments = addresses.flatMap((wanted) => {
      const link = this.#links.find(({ interfaceName }) => interfaceName === wanted.interfaceName);
      const onUsabilityChange = () => void this.#inspect();
      return link === undefined ? [] : [new AddressAssignment({ ...options, wanted, link, onUsabilityChange })];
    });
  }

  async start(): Promise<void> {
    const { timers } = this.#options;
    await this.#inspect();
    const again = (): void => {
      void this.#inspect();
      this.#cancelInspection = timers.after(INSPECT_MS, again);
    };
    this.#cancelInspection = timers.after(INSPECT_MS, again);
  }

  prepare(): void {
    for (const assignment of this.#assignments) assignment.probe();
  }

  claim(untilMs: number, timeoutMs: number): Promise<VirtualAddressResult> {
    if (untilMs <= this.#options.timers.nowMs()) return Promise.resolve(failed('the lease has expired'));
    this.#untilMs = untilMs;
    if (this.#claiming !== null) return this.#claimAfter(this.#claiming, timeoutMs);
    const work = this.#claimAll(timeoutMs);
    this.#claiming = work;
    void work.finally(() => {
      if (this.#claiming === work) this.#claiming = null;
    });
    return work;
  }

  async release(timeoutMs: number): Promise<VirtualAddressResult> {
    this.#request += 1;
    this.#claiming = null;
    for (const assignment of this.#assignments) assignment.abandon();
    const failures = await Promise.all(this.#assignments.map((assignment) => assignment.remove(timeoutMs)));
    const result = this.#resultOf(failures);
    // After a failed release, leave the watchdog armed as a second attempt.
    if (result.isDone) this.#arm();
    return result;
  }

  report() {
    return Promise.all(this.#assignments.map((assignment) => assignment.report(READ_TIMEOUT_MS)));
  }

  async close(): Promise<void> {
    const { log } = this.#options;
    this.#cancelInspection();
    const result = await this.release(CLOSE_TIMEOUT_MS);
    if (!result.isDone)
      log.warn({ reason: result.reason }, 'cannot remove the virtual addresses: they remain until they expire');
    for (const assignment of this.#assignments) assignment.close();
    await Promise.all(this.#links.map((link) => link.close()));
  }

  /** The claim in progress gives the kernel an earlier deadline, and the next renewal may come only after that. */
  async #claimAfter(current: Promise<VirtualAddressResult>, timeoutMs: number): Promise<VirtualAddressResult> {
    const request = this.#request;
    const result = await current;
    return request === this.#request ? this.claim(this.#untilMs, timeoutMs) : result;
  }

  async #claimAll(timeoutMs: number): Promise<VirtualAddressResult> {
    const request = ++this.#request;
    const isWanted = () => request === this.#request;
    const untilMs = this.#untilMs;
    const onHolding = (): void => this.#arm();
    const claims = this.#assignments.map((assignment) =>
      assignment.held === null
        ? assignment.claim({ untilMs, timeoutMs, isWanted, onHolding })
        : assignment.renew(untilMs, timeoutMs),
    );
    this.#arm();
    const failures = await Promise.all(claims);
    if (!isWanted()) return failed('cancelled by a release');
    this.#arm();
    return this.#resultOf(failures);
  }

  async #inspect(): Promise<void> {
    const text = textOf(
      this.#assignments,
      await Promise.all(this.#assignments.map((assignment) => assignment.inspect(READ_TIMEOUT_MS))),
    );
    if (text === this.#warning) return;
    this.#warning = text;
    this.#options.onWarning(text);
  }

  /** Arms the watchdog to remove the held addresses when the lease expires. */
  #arm(): void {
    const afterMs = this.#untilMs - this.#options.timers.nowMs() + GRACE_MS;
    for (const link of this.#links) {
      const assignments = this.#assignments.filter(({ wanted }) => wanted.interfaceName === link.interfaceName);
      const bindings = assignments.map(({ held }) => held).filter((binding) => binding !== null);
      link.arm(bindings, afterMs);
    }
  }

  #resultOf(failures: readonly FailureReason[]): VirtualAddressResult {
    const text = textOf(this.#assignments, failures);
    return text === null ? { isDone: true } : failed(text);
  }
}

/** Joins the failures into one message; null if there are none. */
function textOf(assignments: readonly AddressAssignment[], failures: readonly FailureReason[]): string | null {
  const texts = failures.flatMap((failure, index) => {
    const wanted = assignments[index]?.wanted;
    return failure === null || wanted === undefined ? [] : [`${virtualAddressText(wanted)}: ${failure}`];
  });
  return texts.length === 0 ? null : texts.join('; ');
}

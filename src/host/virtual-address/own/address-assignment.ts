// Claims, renews and releases one virtual address on this host.

import type { AddressChange, Binding, KernelAddress } from '../netlink/address-message.js';
import { Announcer } from './announcer.js';
import { interfaceProblemOf } from '../../../platform/endpoint/link-state.js';
import { problemOf } from './address-problems.js';
import { announcementsOf, introductionOf } from './frames.js';
import { macText, macBytes } from '../../../platform/endpoint/ip-bytes.js';
import type { VirtualAddressReport } from '../mover.js';
import type { AssignmentOptions } from './assignment-options.js';
import { ConflictDetector } from './conflict-detector.js';
import { virtualAddressText, type VirtualAddress } from '../../../config/config.js';
import type { NetworkLink } from './network-interface.js';

/** Null on success. */
export type FailureReason = string | null;

/** Indexes of the announcements that are also sent to the gateway. */
const GATEWAY_ANNOUNCEMENTS: ReadonlySet<number> = new Set([0, 3, 6]);
const GATEWAY_TIMEOUT_MS = 500;
/** Timeout for repairing an external change. */
const REPAIR_TIMEOUT_MS = 500;
/** Minimum interval between findings of the same kind. */
const QUIET_MS = 10_000;
/** The watchdog may act on a claim that had less than this left, before it hears of the renewal or the release. */
const LATE_MS = 100;
/** How long its removal may then take to be reported. */
const WATCHDOG_REPORT_MS = 1000;

export class AddressAssignment {
  readonly wanted: VirtualAddress;
  readonly #options: AssignmentOptions;
  readonly #announcer: Announcer;
  readonly #detector: ConflictDetector;
  readonly #stopWatching: () => void;
  #repairedAtMs = Number.NEGATIVE_INFINITY;
  #lateAtMs = Number.NEGATIVE_INFINITY;
  #held: { readonly binding: Binding; readonly mac: Buffer; readonly sinceMs: number; untilMs: number } | null = null;
  /** When the lifetime in the kernel ends, unless it is renewed. That is up to a second before the lease does. */
  #assignedUntilMs = Number.NEGATIVE_INFINITY;
  #problem: string | null = null;
  /** Whether the interface was missing, down or without carrier at the last renewal. */
  #isUnusable = false;

  constructor(options: AssignmentOptions) {
    this.#options = options;
    this.wanted = options.wanted;
    this.#announcer = new Announcer({ timers: options.timers, announce: (index) => this.#announce(index) });
    const isHeld = () => this.#isClaimValid();
    this.#detector = new ConflictDetector({ ...options, isHeld, onPeer: () => this.#announcer.start() });
    this.#stopWatching = options.link.watch((change) => this.#onChange(change));
  }

  /** The binding that the watchdog must remove when the lease expires. */
  get held(): Binding | null {
    return this.#held?.binding ?? null;
  }

  /** Starts probing for another holder. */
  probe(): void {
    this.#detector.probe();
  }

  /** Adds the address to the interface, unless `isWanted` becomes false first. */
  async claim({ untilMs, timeoutMs, isWanted, onHolding }: ClaimOptions): Promise<FailureReason> {
    const { link, timers } = this.#options;
    const bindings = await link.kernel.list(timeoutMs);
    if (!bindings.isDone) return this.#fail(bindings.reason);
    const mine = bindings.value.filter(({ address }) => address === this.wanted.address);
    const unusable = interfaceProblemOf(this.wanted, link.readState());
    if (unusable !== null) return this.#fail(unusable);
    const problem =
      mine.length > 0 ? await this.#clearIfClosed(mine, timeoutMs) : await this.#detector.findConflict(timeoutMs);
    if (problem !== null) return this.#fail(problem);
    const state = link.readState();
    const obstacle = interfaceProblemOf(this.wanted, state);
    if (state === null || obstacle !== null) return this.#fail(obstacle ?? 'the interface no longer exists');
    if (!isWanted()) return 'cancelled by a release';
    const binding = { address: this.wanted.address, prefix: this.wanted.prefix, interfaceIndex: state.index };
    this.#held = { binding, mac: state.mac, sinceMs: timers.nowMs(), untilMs };
    onHolding();
    const failure = await this.#put(timeoutMs);
    if (failure !== null) return this.#fail(failure);
    await this.#removeAll(
      mine.filter((other) => !isSame(other, binding)),
      timeoutMs,
    );
    const outcome = await link.kernel.list(timeoutMs);
    if (!isWanted()) return 'cancelled by a release';
    if (!outcome.isDone || !outcome.value.some((each) => isSame(each, binding)))
      return this.#fail('removed by another program');
    this.#problem = null;
    this.#announcer.start();
    return null;
  }

  /** Extends the address's lifetime, restoring it if it was removed. */
  async renew(untilMs: number, timeoutMs: number): Promise<FailureReason> {
    const { link } = this.#options;
    if (this.#held === null) return 'it is not held';
    const state = link.readState();
    const obstacle = interfaceProblemOf(this.wanted, state);
    const isBack = obstacle === null && this.#isUnusable;
    const hasChanged = this.#isUnusable !== (obstacle !== null);
    this.#isUnusable = obstacle !== null;
    if (hasChanged) this.#options.onUsabilityChange();
    if (obstacle !== null) this.#problem = obstacle;
    if (state?.index !== this.#held.binding.interfaceIndex) return this.#fail(obstacle ?? 'the interface was replaced');
    this.#noteIfLate();
    this.#held.untilMs = untilMs;
    const failure = await this.#put(timeoutMs);
    if (failure !== null) this.#problem = failure;
    else if (obstacle === null) this.#problem = null;
    // Other hosts may have learnt another MAC address for it meanwhile.
    if (isBack) this.#announcer.start();
    return failure;
  }

  /** Stops announcements and renewals. */
  abandon(): void {
    this.#announcer.stop();
    this.#noteIfLate();
    this.#held = null;
  }

  /** Stops new connections, resets existing ones while clients are still reachable, and removes every binding. */
  async remove(timeoutMs: number): Promise<FailureReason> {
    const { link } = this.#options;
    const { kernel } = link;
    const before = await kernel.list(timeoutMs);
    if (!before.isDone) return link.isWithout(this.wanted.address) ? null : before.reason;
    const bindings = before.value.filter(({ address }) => address === this.wanted.address);
    // The kernel handles requests in order, so they can be pipelined.
    const closing = bindings.map(() => kernel.close(this.wanted.address, timeoutMs));
    const resetting = kernel.resetConnections(this.wanted.address, timeoutMs);
    const removing = this.#removeAll(bindings, timeoutMs);
    const listing = kernel.list(timeoutMs);
    const reset = await resetting;
    if (!reset.isDone) this.#problem = `its connections could not be reset: ${reset.reason}`;
    await Promise.all(closing);
    const failure = await removing;
    if (failure !== null) return failure;
    const after = await listing;
    if (!after.isDone) return after.reason;
    return after.value.some(({ address }) => address === this.wanted.address) ? 'still present after removal' : null;
  }

  /**
   * Removes permanent bindings of the address; the others expire anyway.
   * @returns why the address would not work on this host, or null
   */
  async inspect(timeoutMs: number): Promise<FailureReason> {
    const { link } = this.#options;
    // An empty frame makes `quorate-wire` retry, in case the problem has been fixed.
    if (link.problem() !== null) link.sendFrame(Buffer.alloc(0));
    const list = await link.kernel.list(timeoutMs);
    if (!list.isDone) return list.reason;
    const permanent = list.value.filter((each) => each.address === this.wanted.address && each.validSeconds === null);
    if (permanent.length > 0) await this.#fixPermanent(permanent, timeoutMs);
    return problemOf(this.#options, list.value);
  }

  async report(timeoutMs: number): Promise<VirtualAddressReport> {
    const { link, timers } = this.#options;
    const list = await link.kernel.list(timeoutMs);
    const all = list.isDone ? list.value : [];
    const problem = list.isDone ? problemOf(this.#options, all) : list.reason;
    const here = all.find(({ address }) => address === this.wanted.address) ?? null;
    const other = here === null ? await this.#detector.findHolder(timeoutMs) : null;
    const state = link.readState();
    return {
      address: virtualAddressText(this.wanted),
      interfaceName: this.wanted.interfaceName,
      isHere: here !== null,
      heldForMs: this.#held === null ? null : Math.round(timers.nowMs() - this.#held.sinceMs),
      kernelSeconds: here?.validSeconds ?? null,
      seenAt: here !== null && state !== null ? macText(state.mac) : other,
      problem: this.#problem ?? problem ?? this.#detector.conflict(),
    };
  }

  close(): void {
    this.abandon();
    this.#detector.close();
    this.#stopWatching();
  }

  /** The kernel counts whole seconds. Rounding down makes the address expire first, unless under a second is left. */
  async #put(timeoutMs: number): Promise<FailureReason> {
    const { link, timers } = this.#options;
    if (this.#held === null) return 'cancelled by a release';
    const nowMs = timers.nowMs();
    const leftMs = this.#held.untilMs - nowMs;
    if (leftMs <= 0) return 'the lease has expired';
    const seconds = Math.max(1, Math.floor(leftMs / 1000));
    const added = await link.kernel.add(this.#held.binding, seconds, timeoutMs);
    if (!added.isDone) return added.reason;
    this.#assignedUntilMs = nowMs + 1000 * seconds;
    return null;
  }

  async #removeAll(bindings: readonly KernelAddress[], timeoutMs: number): Promise<FailureReason> {
    const { kernel } = this.#options.link;
    const results = await Promise.all(bindings.map((binding) => kernel.remove(binding, timeoutMs)));
    const failed = results.find(({ isDone }) => !isDone);
    return failed === undefined || failed.isDone ? null : failed.reason;
  }

  /** Handles a change by another program or by the kernel. */
  #onChange(change: AddressChange): void {
    const { address, isRemoved, validSeconds } = change;
    if (address !== this.wanted.address) return;
    const held = this.#held;
    if (!isRemoved && validSeconds === null) void this.#fixPermanent([change], REPAIR_TIMEOUT_MS);
    else if (isRemoved && held !== null && isSame(change, held.binding)) void this.#restore(validSeconds === 0);
  }

  /** No binding may be permanent: the held one gets a lifetime, and the others are removed. */
  async #fixPermanent(bindings: readonly KernelAddress[], timeoutMs: number): Promise<void> {
    const held = this.#held?.binding ?? null;
    const own = bindings.find((binding) => held !== null && isSame(binding, held));
    if (own !== undefined) await this.#put(timeoutMs);
    const others = bindings.filter((binding) => binding !== own);
    if (others.length === 0) return;
    const failure = await this.#removeAll(others, timeoutMs);
    const where = others.map((binding) => `${binding.address}/${binding.prefix}`).join(', ');
    const then = failure === null ? 'removed' : `it cannot be removed: ${failure}`;
    this.#reportRepair(
      `was statically configured on this host (${where}): ${then}; remove it from the network configuration, or it will return`,
    );
  }

  /** If a renewal is late, the address can expire up to a second before the lease does. */
  async #restore(hasExpired: boolean): Promise<void> {
    const { link, timers } = this.#options;
    // An interface loses its IPv6 addresses when it goes down. They are restored once it is up.
    if (interfaceProblemOf(this.wanted, link.readState()) !== null || !this.#isClaimValid()) return;
    const isByWatchdog = timers.nowMs() - this.#lateAtMs < WATCHDOG_REPORT_MS;
    const failure = await this.#put(REPAIR_TIMEOUT_MS);
    if (failure === null && this.#held !== null) this.#announcer.start();
    if (hasExpired || isByWatchdog) return;
    const then = failure === null ? 'restored' : `it could not be restored: ${failure}`;
    this.#reportRepair(`was removed from this host by another program: ${then}; identify that program`);
  }

  /** A monitor that was stopped may read frames and changes before it has noticed that its claim has expired. */
  #isClaimValid(): boolean {
    return this.#held !== null && this.#options.timers.nowMs() < this.#held.untilMs;
  }

  #noteIfLate(): void {
    const nowMs = this.#options.timers.nowMs();
    if (this.#held !== null && this.#held.untilMs - nowMs < LATE_MS) this.#lateAtMs = nowMs;
  }

  #reportRepair(text: string): void {
    const { timers, onFinding } = this.#options;
    if (timers.nowMs() - this.#repairedAtMs < QUIET_MS) return;
    this.#repairedAtMs = timers.nowMs();
    onFinding({ kind: 'repaired', text: `${virtualAddressText(this.wanted)} ${text}` });
  }

  #announce(index: number): boolean {
    const { link, timers } = this.#options;
    const { address } = this.wanted;
    const held = this.#held;
    const isHeld = () => held === this.#held && this.#isClaimValid();
    if (held === null || !isHeld()) return false;
    if (timers.nowMs() >= this.#assignedUntilMs) return true;
    const { mac, binding } = held;
    for (const frame of announcementsOf(address, mac)) link.sendFrame(frame);
    const { interfaceIndex } = binding;
    const timeoutMs = GATEWAY_TIMEOUT_MS;
    if (GATEWAY_ANNOUNCEMENTS.has(index))
      void introduceToGateway({ link, address, mac, interfaceIndex, isHeld, timeoutMs });
    return true;
  }

  /** An interrupted release leaves the address without its local route. Remove it so that it can be added again. */
  async #clearIfClosed(bindings: readonly KernelAddress[], timeoutMs: number): Promise<FailureReason> {
    const route = await this.#options.link.kernel.route(this.wanted.address, null, timeoutMs);
    if (!route.isDone) return route.reason;
    return route.value?.isLocal === true ? null : this.#removeAll(bindings, timeoutMs);
  }

  #fail(reason: string): string {
    this.abandon();
    this.#problem = reason;
    return reason;
  }
}

export interface ClaimOptions {
  readonly untilMs: number;
  readonly timeoutMs: number;
  readonly isWanted: () => boolean;
  /** Called just before the address is added, so that the watchdog can be armed. */
  readonly onHolding: () => void;
}

function isSame(a: Binding, b: Binding): boolean {
  return a.address === b.address && a.prefix === b.prefix && a.interfaceIndex === b.interfaceIndex;
}

export interface GatewayOptions {
  readonly link: NetworkLink;
  readonly address: string;
  readonly interfaceIndex: number;
  readonly mac: Buffer;
  /** Rechecked just before sending, because only the holder may announce an address. */
  readonly isHeld: () => boolean;
  readonly timeoutMs: number;
}

/** Documentation addresses (RFC 5737, RFC 3849), which always resolve to the default route. */
const FAR_AWAY = { ipv4: '192.0.2.1', ipv6: '2001:db8::1' } as const;

/** Sends the default gateway a request from the virtual address, because some gateways ignore announcements. */
async function introduceToGateway(options: GatewayOptions): Promise<void> {
  const { link, address, interfaceIndex, mac, isHeld, timeoutMs } = options;
  const farAway = address.includes(':') ? FAR_AWAY.ipv6 : FAR_AWAY.ipv4;
  const route = await link.kernel.route(farAway, interfaceIndex, timeoutMs);
  const gateway = route.isDone ? (route.value?.gateway ?? null) : null;
  if (gateway === null) return;
  const entries = await link.kernel.neighbours(timeoutMs);
  const known = entries.isDone ? entries.value.find((each) => each.address === gateway) : undefined;
  const gatewayMac = known === undefined ? null : macBytes(known.mac);
  if (isHeld()) link.sendFrame(introductionOf({ address, mac, gateway, gatewayMac }));
}

// Detects other holders of an address by probing and listening on the link.

import { pause } from '../../../platform/timers.js';
import { linkProblemOf } from './address-problems.js';
import { macText } from '../../../platform/endpoint/ip-bytes.js';
import { addressesOf } from '../../../platform/endpoint/resolver.js';
import { holderIn, probeOf, type Holder } from './frames.js';
import type { AssignmentOptions } from './assignment-options.js';
import { virtualAddressText } from '../../../config/config.js';

export interface ConflictDetectorOptions extends AssignmentOptions {
  /** Another holder is reported as a conflict only while this is true. */
  readonly isHeld: () => boolean;
  /** Called when another machine's announcement should be countered. */
  readonly onPeer: () => void;
}

/** How long to wait for a reply to a probe. It normally takes under 1 ms. */
const PROBE_MS = 15;
/** Number of probes in that time. */
const PROBES = 3;
/** Reports wait longer, because no failover depends on them and a busy host may read the reply late. */
const REPORT_WAIT_MS = 150;
/** A probe older than this is repeated. */
const FRESH_MS = 500;
/** Minimum interval between conflict findings. */
const QUIET_MS = 10_000;
/** How long a conflict is shown. */
const RECENT_MS = 60_000;
const LOOKUP_TIMEOUT_MS = 1000;

export class ConflictDetector {
  readonly #options: ConflictDetectorOptions;
  readonly #stopListening: () => void;
  #probedAtMs = Number.NEGATIVE_INFINITY;
  /** Resolves when the replies to the latest probe have been read. */
  #probing = Promise.resolve();
  #holder: Holder | null = null;
  /** The MAC address that was last found to belong to a host of the group. */
  #peer = { mac: '', atMs: Number.NEGATIVE_INFINITY };
  #reported: { readonly text: string; readonly atMs: number } = { text: '', atMs: Number.NEGATIVE_INFINITY };

  constructor(options: ConflictDetectorOptions) {
    this.#options = options;
    this.#stopListening =
      options.isRouted === true ? () => undefined : options.link.listen((frame) => this.#onFrame(frame));
  }

  probe(): void {
    const { link, timers, wanted } = this.#options;
    const state = link.readState();
    if (state === null || timers.nowMs() - this.#probedAtMs < FRESH_MS) return;
    this.#probedAtMs = timers.nowMs();
    this.#holder = null;
    this.#probing = this.#sendProbes(probeOf(wanted.address, state.mac));
    // Identify the responder now, ahead of the claim.
    void this.#probing.then(() => this.#lookUp());
  }

  /**
   * Waits for the probe to finish. A holder within the group is ignored, because its epoch has been superseded.
   * @returns why the address cannot be claimed, or null
   */
  async findConflict(timeoutMs: number): Promise<string | null> {
    const { link, overridesConflicts } = this.#options;
    const linkProblem = linkProblemOf(link);
    if (linkProblem !== null) return linkProblem;
    await this.#probed();
    const seen = this.#holder;
    if (seen === null || overridesConflicts || (await this.#isOurs(seen.mac, timeoutMs))) return null;
    return `in use by another machine: ${seen.mac} on ${link.interfaceName} sent ${seen.evidence}; find it by its MAC address and remove the address there (or see address_conflict)`;
  }

  /** The MAC address that responds for the address, or else the one in the neighbour table, or null. */
  async findHolder(timeoutMs: number): Promise<string | null> {
    const { link, timers, wanted } = this.#options;
    await this.#probed();
    const untilMs = timers.nowMs() + REPORT_WAIT_MS;
    while (this.#holder === null && timers.nowMs() < untilMs) await pause(timers, PROBE_MS);
    if (this.#holder !== null) return this.#holder.mac;
    const entries = await link.kernel.neighbours(timeoutMs);
    const known = entries.isDone ? entries.value : [];
    return known.find(({ address }) => address === wanted.address)?.mac ?? null;
  }

  /** The latest conflict, if it is recent. */
  conflict(): string | null {
    const { text, atMs } = this.#reported;
    return text !== '' && this.#options.timers.nowMs() - atMs < RECENT_MS ? text : null;
  }

  close(): void {
    this.#stopListening();
  }

  /** Starts a probe unless a recent one exists, and waits for replies. */
  #probed(): Promise<void> {
    this.probe();
    return this.#probing;
  }

  /**
   * On a busy host, `quorate-wire` may send the probe or relay the reply after `PROBE_MS`. The program works in order,
   * so its answer to a netlink request shows that it has done either.
   */
  async #sendProbes(frame: Buffer): Promise<void> {
    const { link, timers } = this.#options;
    link.sendFrame(frame);
    await link.kernel.list(LOOKUP_TIMEOUT_MS);
    for (let n = 1; n < PROBES; n++) timers.after((n * PROBE_MS) / PROBES, () => void link.sendFrame(frame));
    await pause(timers, PROBE_MS);
    await link.kernel.list(LOOKUP_TIMEOUT_MS);
  }

  async #lookUp(): Promise<void> {
    if (this.#holder !== null) await this.#isOurs(this.#holder.mac, LOOKUP_TIMEOUT_MS);
  }

  async #isOurs(mac: string, timeoutMs: number): Promise<boolean> {
    const { link, hosts, timers } = this.#options;
    if (mac === this.#peer.mac && timers.nowMs() - this.#peer.atMs < FRESH_MS) return true;
    const entries = await link.kernel.neighbours(timeoutMs);
    const members = hosts.flatMap((host) => addressesOf(host, this.#options.resolver));
    const isOurs = entries.isDone && entries.value.some((each) => each.mac === mac && members.includes(each.address));
    if (isOurs) this.#peer = { mac, atMs: timers.nowMs() };
    return isOurs;
  }

  #onFrame(frame: Buffer): void {
    const { link, timers, wanted, isHeld } = this.#options;
    const seen = holderIn(frame, wanted.address);
    if (seen === null) return;
    const own = link.readState()?.mac;
    if (own === undefined || seen.mac === macText(own)) return;
    this.#holder = seen;
    if (!isHeld() || timers.nowMs() - this.#reported.atMs < QUIET_MS) return;
    // Linux answers a probe for an address on every interface that is in the same network.
    if (link.isLocalMac(seen.mac)) return;
    this.#reported = { text: '', atMs: timers.nowMs() };
    void this.#report(seen);
  }

  /** Reports the conflict. Announces the address again if the other holder is in the group, or may be overridden. */
  async #report({ mac, evidence }: Holder): Promise<void> {
    const { link, wanted, onFinding, isHeld, onPeer, overridesConflicts } = this.#options;
    const isOurs = await this.#isOurs(mac, LOOKUP_TIMEOUT_MS);
    const who = isOurs ? `a host of this group (${mac})` : `another machine (${mac})`;
    const isCountered = isOurs || overridesConflicts;
    const then = isCountered ? 'this host announced it again' : 'remove it there: this host does not contest it';
    const text = `is claimed by ${who} on ${link.interfaceName}, which sent ${evidence}; ${then}`;
    this.#reported = { ...this.#reported, text: `it ${text}` };
    onFinding({ kind: 'conflict', text: `${virtualAddressText(wanted)} ${text}` });
    if (isCountered && isHeld()) onPeer();
  }
}

// The simulated network: latency, loss, duplicates, partitions and firewalls.

import type { SeededRandom } from './seeded-random.js';

/** Hosts are identified by the last octet of their address. */
export class Network {
  delayMs = 1;
  /** The maximum random delay added to a message. */
  jitterMs = 0;
  lossPerMille = 0;
  /** How many messages per thousand arrive twice in a row. */
  duplicatePerMille = 0;
  readonly #cuts = new Set<number>();
  /** Links between monitors that are down although their hosts are connected. */
  readonly #broken = new Set<number>();
  /** Hosts whose server is reachable only locally. */
  readonly #closedPorts = new Set<number>();
  /** The subset of those whose existing replication connections still work. */
  readonly #refusingPorts = new Set<number>();
  /** Hosts whose server is blocked by the watchdog. `heal` does not affect them. */
  readonly #blockedPorts = new Set<number>();
  /** Additional delay, by direction. */
  readonly #extraMs = new Map<number, number>();
  readonly #arrivals = new Map<number, number>();
  readonly #random: SeededRandom;
  readonly #hosts: readonly number[];

  constructor(hosts: readonly number[], random: SeededRandom) {
    this.#hosts = hosts;
    this.#random = random;
  }

  /** Cuts a host off from the given hosts in both directions. Links go silent but are not closed. */
  cut(n: number, from: readonly number[] = this.#hosts): void {
    for (const other of from) {
      this.cutOneWay(n, other);
      this.cutOneWay(other, n);
    }
  }

  cutOneWay(from: number, to: number): void {
    if (from !== to) this.#cuts.add(linkKey(from, to));
  }

  /** Separates these hosts from the rest. */
  partition(side: readonly number[]): void {
    const rest = this.#hosts.filter((host) => !side.includes(host));
    for (const n of side) this.cut(n, rest);
  }

  /** Breaks the link between two monitors. Messages in flight are lost. */
  breakLink(a: number, b: number): void {
    this.#broken.add(linkKey(a, b)).add(linkKey(b, a));
  }

  /** Firewalls a host's monitor. Its server stays reachable. */
  closeMonitorPort(n: number): void {
    for (const other of this.#hosts) if (other !== n) this.breakLink(n, other);
  }

  repairLink(a: number, b: number): void {
    this.#broken.delete(linkKey(a, b));
    this.#broken.delete(linkKey(b, a));
  }

  /** Delays every message in this direction by `ms`. */
  slowDown(from: number, to: number, ms: number): void {
    this.#extraMs.set(linkKey(from, to), ms);
  }

  /** Whether a message from one monitor reaches the other. */
  carries(from: number, to: number): boolean {
    return !this.isCut(from, to) && !this.#broken.has(linkKey(from, to));
  }

  /** Firewalls a host's server from other hosts. Its monitor stays reachable. */
  closePort(n: number): void {
    this.#closedPorts.add(n);
  }

  /** The server refuses new connections from other hosts, but its replicas stay connected. */
  refuseConnections(n: number): void {
    this.closePort(n);
    this.#refusingPorts.add(n);
  }

  blockPort(n: number, isBlocked: boolean): void {
    if (isBlocked) this.#blockedPorts.add(n);
    else this.#blockedPorts.delete(n);
  }

  /** Whether the network carries a server's stream to a replica. `isLinked` means that it is already connected. */
  streams(replica: number, server: number, isLinked: boolean): boolean {
    return (
      this.reaches(replica, server) || (isLinked && this.#refusingPorts.has(server) && this.isOpen(replica, server))
    );
  }

  heal(): void {
    this.#refusingPorts.clear();
    this.#cuts.clear();
    this.#closedPorts.clear();
    this.#broken.clear();
    this.#extraMs.clear();
    Object.assign(this, { delayMs: 1, jitterMs: 0, lossPerMille: 0, duplicatePerMille: 0 });
  }

  /** Whether packets in this direction are dropped. */
  isCut(from: number, to: number): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(linkKey(from, to));
  }

  /** Whether packets pass in both directions. */
  isOpen(a: number, b: number): boolean {
    return !this.isCut(a, b) && !this.isCut(b, a);
  }

  /** Whether a request reaches the server. */
  admits(from: number, server: number): boolean {
    return (
      !this.isCut(from, server) &&
      (from === server || !(this.#closedPorts.has(server) || this.#blockedPorts.has(server)))
    );
  }

  /** Whether a request reaches the server and the response gets back. */
  reaches(from: number, server: number): boolean {
    return this.admits(from, server) && !this.isCut(server, from);
  }

  /** When a message sent now arrives; null if it is lost. Each link delivers in order. */
  arrivalMs(from: number, to: number, now: number): number | null {
    if (this.lossPerMille > 0 && this.#random.chance(this.lossPerMille)) return null;
    const link = linkKey(from, to);
    const atMs = Math.max(this.#arrivals.get(link) ?? 0, now + this.latencyMs() + (this.#extraMs.get(link) ?? 0));
    this.#arrivals.set(link, atMs);
    return atMs;
  }

  isDuplicated(): boolean {
    return this.duplicatePerMille > 0 && this.#random.chance(this.duplicatePerMille);
  }

  /** Draws the one-way latency of a message. */
  latencyMs(): number {
    return this.delayMs + (this.jitterMs > 0 ? this.#random.roll(this.jitterMs) : 0);
  }
}

function linkKey(from: number, to: number): number {
  return from * 64 + to;
}

import type { SeededRandom } from './seeded-random.js';

/** The network between the hosts. A host is named by the last part of its address. */
export class Network {
  delayMs = 1;
  /** The most that is added at random to the time of a message. */
  jitterMs = 0;
  lossPerMille = 0;
  /** How many of a thousand messages arrive twice, one right after the other. */
  doublePerMille = 0;
  readonly #cuts = new Set<number>();
  /** Links that are down although messages could pass. */
  readonly #broken = new Set<number>();
  /** Hosts with a server that can be reached only from the same host. */
  readonly #closedPorts = new Set<number>();
  /** Those of them whose replicas keep the connections that they have. */
  readonly #jammedPorts = new Set<number>();
  /** Hosts whose watchdog has stopped the traffic of their server. A repair of the network does not end that. */
  readonly #stoppedPorts = new Set<number>();
  /** Extra time for a message, by its direction. */
  readonly #extraMs = new Map<number, number>();
  readonly #arrivals = new Map<number, number>();
  readonly #random: SeededRandom;
  readonly #hosts: readonly number[];

  constructor(hosts: readonly number[], random: SeededRandom) {
    this.#hosts = hosts;
    this.#random = random;
  }

  /**
   * Cuts a host off from the others, or from some of them, in both directions. The links are not closed: they are only
   * silent.
   */
  cut(n: number, from: readonly number[] = this.#hosts): void {
    for (const other of from) {
      this.cutOneWay(n, other);
      this.cutOneWay(other, n);
    }
  }

  cutOneWay(from: number, to: number): void {
    if (from !== to) this.#cuts.add(wayOf(from, to));
  }

  /** Divides the hosts into two parts: these, and the rest. */
  part(side: readonly number[]): void {
    const rest = this.#hosts.filter((host) => !side.includes(host));
    for (const n of side) this.cut(n, rest);
  }

  /** Ends the link between two monitors. The messages on it are lost. */
  breakLink(a: number, b: number): void {
    this.#broken.add(wayOf(a, b)).add(wayOf(b, a));
  }

  /** A firewall closes the port of a host's monitor. The server can still be reached. */
  closeMonitorPort(n: number): void {
    for (const other of this.#hosts) if (other !== n) this.breakLink(n, other);
  }

  repairLink(a: number, b: number): void {
    this.#broken.delete(wayOf(a, b));
    this.#broken.delete(wayOf(b, a));
  }

  /** Every message from one monitor to the other takes `ms` longer. */
  slowDown(from: number, to: number, ms: number): void {
    this.#extraMs.set(wayOf(from, to), ms);
  }

  /** Whether a message from one monitor reaches the other. */
  carries(from: number, to: number): boolean {
    return !this.isCut(from, to) && !this.#broken.has(wayOf(from, to));
  }

  /** A firewall closes the port of a host's server for other hosts. The monitor can still be reached. */
  closePort(n: number): void {
    this.#closedPorts.add(n);
  }

  /** A server accepts no new connection from other hosts. Its replicas stay connected. */
  jamPort(n: number): void {
    this.closePort(n);
    this.#jammedPorts.add(n);
  }

  stopPort(n: number, isStopped: boolean): void {
    if (isStopped) this.#stoppedPorts.add(n);
    else this.#stoppedPorts.delete(n);
  }

  /** Whether a replica receives the stream of a server. `isLinked`: it has a connection already. */
  streams(replica: number, server: number, isLinked: boolean): boolean {
    if (this.#stoppedPorts.has(server)) return false;
    return this.reaches(replica, server) || (isLinked && this.#jammedPorts.has(server) && this.isOpen(replica, server));
  }

  heal(): void {
    this.#jammedPorts.clear();
    this.#cuts.clear();
    this.#closedPorts.clear();
    this.#broken.clear();
    this.#extraMs.clear();
    Object.assign(this, { delayMs: 1, jitterMs: 0, lossPerMille: 0, doublePerMille: 0 });
  }

  /** Whether no packet gets from one host to the other. */
  isCut(from: number, to: number): boolean {
    return this.#cuts.size > 0 && this.#cuts.has(wayOf(from, to));
  }

  /** Whether packets pass in both directions. */
  isOpen(a: number, b: number): boolean {
    return !this.isCut(a, b) && !this.isCut(b, a);
  }

  /** Whether a request reaches the server of a host. */
  admits(from: number, server: number): boolean {
    return (
      !this.isCut(from, server) &&
      (from === server || !(this.#closedPorts.has(server) || this.#stoppedPorts.has(server)))
    );
  }

  /** Whether a request reaches the server, and its answer comes back. */
  reaches(from: number, server: number): boolean {
    return this.admits(from, server) && !this.isCut(server, from);
  }

  /** When a message that is sent now arrives; null when it is lost. Messages on one link keep their order. */
  arrivalMs(from: number, to: number, now: number): number | null {
    if (this.lossPerMille > 0 && this.#random.chance(this.lossPerMille)) return null;
    const way = wayOf(from, to);
    const atMs = Math.max(this.#arrivals.get(way) ?? 0, now + this.passageMs() + (this.#extraMs.get(way) ?? 0));
    this.#arrivals.set(way, atMs);
    return atMs;
  }

  isDoubled(): boolean {
    return this.doublePerMille > 0 && this.#random.chance(this.doublePerMille);
  }

  /** How long a message takes in one direction at this moment. */
  passageMs(): number {
    return this.delayMs + (this.jitterMs > 0 ? this.#random.roll(this.jitterMs) : 0);
  }
}

function wayOf(from: number, to: number): number {
  return from * 64 + to;
}

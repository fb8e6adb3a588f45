// Recognizes the master that a replica follows. Servers may replicate through another port than the monitors use, as with
// TLS beside a plain port, or through another network.

import { serverId, type ServerId } from '../../../../sentinel/index.js';
import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Timers } from '../../../platform/timers.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
import type { ReplicationReport } from './report.js';

/** What the servers of one group know about each other. */
export type Routes = Map<ServerId, Route>;

export interface RouteOptions {
  readonly server: ServerId;
  readonly routes: Routes;
  /** The member that has this address and port in the configuration; unchanged if it is none. */
  readonly memberAt: (id: ServerId) => ServerId;
  /** Whether the monitors use TLS. */
  readonly isTls: boolean;
  /** `otherPort`: its TLS port if the monitors use the plain one, and conversely; 0 if it has none. */
  readonly listeners: { readonly otherPort: number };
  readonly timers: Timers;
}

/** An address that is not the master's own, through which a replica has received its stream. */
interface Detour {
  readonly address: ServerId;
  readonly master: ServerId;
}

/** A link that is down for this long, although the master responds, has failed. */
const BROKEN_MS = 10_000;
/** For this long after a report, a master counts as responding. */
const RESPONDING_MS = 3000;

/** How one server replicates, and how it can be replicated from. */
export class Route {
  readonly #options: RouteOptions;
  #latest = { lineage: '', isMaster: false, atMs: Number.NEGATIVE_INFINITY };
  /** The detour that counts as following its master. */
  #accepted: Detour | null = null;
  /** The detour that worked last, to which a failed correction returns. */
  #fallback: (Detour & { readonly lineage: string }) | null = null;
  /** The last address that was a member's. If it no longer is, that host has moved, and the address is no detour. */
  #membersAddress: ServerId | null = null;
  #link: { readonly address: ServerId; brokenSinceMs: number | null } | null = null;

  constructor(options: RouteOptions) {
    this.#options = options;
    options.routes.set(options.server, this);
  }

  /** The member that this server means by `address:port`; unchanged if it is none. */
  memberAt(id: ServerId): ServerId {
    if (id === this.#accepted?.address) return this.#accepted.master;
    const failed = this.#failedCorrection();
    // So that the core asks for another correction, which `undo` then turns into the way back.
    if (failed !== null && id === this.#link?.address) return failed.address;
    return this.#ownerOf(id) ?? this.#options.memberAt(id);
  }

  /** Call with every report, before its addresses are translated. */
  note({ role, position, upstream }: ReplicationReport): void {
    const { server, routes, timers } = this.#options;
    // The same server may have been attached a second time, and closed.
    if (!routes.has(server)) routes.set(server, this);
    const lineage = position?.lineage ?? '';
    this.#latest = { lineage, isMaster: role === 'master', atMs: timers.nowMs() };
    const address = upstream?.master ?? null;
    if (address !== this.#link?.address) this.#link = address && { address, brokenSinceMs: null };
    if (address !== this.#accepted?.address) this.#accepted = null;
    if (upstream === null || this.#link === null) return void (this.#fallback = null);
    const owner = this.#ownerOf(upstream.master);
    if (owner !== null) this.#membersAddress = upstream.master;
    if (owner !== null && routes.get(owner)?.isMaster === true) this.#accepted = null;
    if (upstream.isLinked) this.#noteLinked(upstream.master, owner, lineage);
    const master = routes.get(this.#accepted?.master ?? owner ?? upstream.master);
    const isBroken = !upstream.isLinked && !upstream.isSyncing && master?.isResponding === true;
    this.#link.brokenSinceMs = isBroken ? (this.#link.brokenSinceMs ?? timers.nowMs()) : null;
    if (this.#hasFailed()) this.#accepted = null;
  }

  /** The port of the master that speaks the protocol with which this server replicates. */
  async portOf(master: ServerId, link: RedisLink): Promise<number> {
    const { routes, isTls } = this.#options;
    const otherPort = routes.get(master)?.otherPort ?? 0;
    const setting = otherPort === 0 ? null : settingOf(await link.call('CONFIG', 'GET', 'tls-replication'));
    return setting === (isTls ? 'no' : 'yes') ? otherPort : splitAddress(master).port;
  }

  /** If pointing this server at the master has broken its replication: the address that worked, which is accepted now. */
  undo(master: ServerId): ServerId | null {
    const failed = this.#failedCorrection();
    if (failed?.master !== master) return null;
    this.#accepted = failed;
    this.#fallback = null;
    return failed.address;
  }

  get otherPort(): number {
    return this.#options.listeners.otherPort;
  }

  get lineage(): string {
    return this.#latest.lineage;
  }

  get isMaster(): boolean {
    return this.#latest.isMaster;
  }

  get isResponding(): boolean {
    return this.isMaster && this.#options.timers.nowMs() - this.#latest.atMs < RESPONDING_MS;
  }

  /**
   * A linked replica with a master's replication ID has that master's stream. If it gets it from another member, it is
   * still corrected, because the master does not count it.
   */
  #noteLinked(address: ServerId, owner: ServerId | null, lineage: string): void {
    const { routes } = this.#options;
    const [master] = [...routes].find(([, route]) => route.isMaster && route.lineage === lineage) ?? [];
    const isDetour = master !== undefined && master !== owner && (owner !== null || address !== this.#membersAddress);
    this.#fallback = isDetour ? { address, master, lineage } : null;
    if (isDetour && owner === null) this.#accepted ??= { address, master };
    if (master === undefined && this.#accepted !== null && routes.get(this.#accepted.master)?.lineage !== lineage)
      this.#accepted = null;
  }

  #ownerOf(id: ServerId): ServerId | null {
    const { routes, memberAt } = this.#options;
    const member = memberAt(id);
    if (routes.has(member)) return member;
    const { host, port } = splitAddress(id);
    const isOwner = ([server, { otherPort }]: readonly [ServerId, Route]) =>
      otherPort === port && memberAt(serverId(joinAddress(host, splitAddress(server).port))) === server;
    return [...routes].find(isOwner)?.[0] ?? null;
  }

  #hasFailed(): boolean {
    const sinceMs = this.#link?.brokenSinceMs ?? null;
    return sinceMs !== null && this.#options.timers.nowMs() - sinceMs >= BROKEN_MS;
  }

  /** The detour that worked before this server was pointed at the same master directly, in vain. */
  #failedCorrection(): Detour | null {
    const [fallback, link] = [this.#fallback, this.#link];
    if (fallback === null || link === null || !this.#hasFailed()) return null;
    const isSameMaster = this.#options.routes.get(fallback.master)?.lineage === fallback.lineage;
    return isSameMaster && this.#ownerOf(link.address) === fallback.master ? fallback : null;
  }
}

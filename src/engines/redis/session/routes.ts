// Recognizes the master that a replica follows. Servers may replicate through another port than the monitors use, as with
// TLS beside a plain port, or through another network.

import { serverId, type ServerId, type ServerReport } from '../../../../sentinel/index.js';
import { canonicalHost, joinAddress, readAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Timers } from '../../../platform/timers.js';
import { parseWhole } from '../connection/info.js';
import type { RedisLink } from '../connection/link.js';
import { isForbidding, settingOf, textOf } from '../connection/reply.js';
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
  /** Whether the server is on this monitor's host, whose watchdogs must cover its ports. */
  readonly isLocal: boolean;
  readonly timers: Timers;
  /** Called when the server is seen to accept clients on a Unix socket or a second port. */
  readonly onOtherListener: () => void;
}

/** An address that is not the master's own, through which a replica has received its stream. */
interface Detour {
  readonly address: ServerId;
  readonly master: ServerId;
}

/** How one process was listening at its first probe. */
interface Listeners {
  readonly instance: string;
  readonly port: number | null;
  readonly hasSocket: boolean;
  readonly forwardedTo: string | null;
}

/** A link that is down for this long, although the master responds, has failed. */
const BROKEN_MS = 10_000;
/** For this long after a report, a master counts as responding. */
const RESPONDING_MS = 3000;
/** How long a reading of the ports is used. For a local server that is less than the time between two reports. */
const PORTS_FRESH_MS = { local: 500, remote: 60_000 };

/** How one server replicates, and how it can be replicated from. */
export class Route {
  /** A Unix socket, a second port or a forwarded one, which the packet filter does not cover. */
  hasOtherListener = false;
  /** The port to which `CONFIG SET` has moved the running server, out of reach of its watchdog; otherwise null. */
  movedToPort: number | null = null;
  readonly #options: RouteOptions;
  #first: Listeners | null = null;
  #latest = { lineage: '', isMaster: false, atMs: Number.NEGATIVE_INFINITY };
  /** Its TLS port if the monitors use the plain one, and conversely. 0 if it has none. */
  #otherPort = { port: 0, atMs: Number.NEGATIVE_INFINITY };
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

  /** Call with every probe. */
  async readListeners(link: RedisLink, instance: string): Promise<void> {
    const { server, isTls, isLocal, timers, onOtherListener } = this.#options;
    const first = this.#first?.instance === instance ? this.#first : null;
    const freshMs = PORTS_FRESH_MS[isLocal ? 'local' : 'remote'];
    if (first !== null && this.movedToPort === null && timers.nowMs() - this.#otherPort.atMs < freshMs) return;
    const [own, other, hasSocket, forwardedTo] = await Promise.all([
      link.call('CONFIG', 'GET', isTls ? 'tls-port' : 'port'),
      link.call('CONFIG', 'GET', isTls ? 'port' : 'tls-port'),
      first?.hasSocket ?? link.call('CONFIG', 'GET', 'unixsocket').then((reply) => (settingOf(reply) ?? '') !== ''),
      first === null && isLocal ? readForwarding(link, splitAddress(server).port) : null,
    ]);
    if (other.kind === 'error' && !isForbidding(other)) return;
    const port = parseWhole(settingOf(own) ?? undefined);
    this.#first = first ?? { instance, port, hasSocket, forwardedTo };
    this.movedToPort = port === this.#first.port ? null : port;
    this.#otherPort = { port: parseWhole(settingOf(other) ?? undefined) ?? 0, atMs: timers.nowMs() };
    this.hasOtherListener = this.otherPort !== 0 || hasSocket || this.forwardedTo !== null;
    if (this.hasOtherListener) onOtherListener();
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

  /** The address at which a local server really listens, if its port is forwarded, as into a container; otherwise null. */
  get forwardedTo(): string | null {
    return this.#first?.forwardedTo ?? null;
  }

  /** For the server's report. Undefined if the server is where the watchdogs look for it. */
  get watchdog(): ServerReport['watchdog'] {
    if (this.movedToPort !== null) return 'lost';
    return this.forwardedTo === null ? undefined : 'bypassed';
  }

  get otherPort(): number {
    return this.#otherPort.port;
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

/** The server's own end of this connection, if that is not the address to which the monitor has connected. */
async function readForwarding(link: RedisLink, port: number): Promise<string | null> {
  const own = readAddress(/\bladdr=(\S+)/.exec(textOf(await link.call('CLIENT', 'INFO')))?.[1] ?? '');
  const isDirect =
    own === null || (own.port === port && canonicalHost(own.host) === canonicalHost(link.address() ?? ''));
  return isDirect ? null : joinAddress(own.host, own.port);
}

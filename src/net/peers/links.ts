// Maintains the links to all other monitors. Each pair shares one connection, dialled by the monitor with the lower ID.

import type { Socket } from 'node:net';
import { hostOf, monitorId, type Message, type MonitorId } from '../../../sentinel/index.js';
import { readAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import { addressesOf } from '../../platform/endpoint/resolver.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import { mismatchText } from '../../texts/level-text.js';
import { plainAddress } from '../client-limits/sender.js';
import type { StartTls } from '../tls/psk.js';
import { createConnections, type Established, type PeerConnections } from './handshake/connections.js';
import { connectToPeer, type ConnectorOptions } from './connector.js';
import { Dialler } from './dialler.js';
import { createAdmission, type Admission } from './handshake/admission.js';
import { clusterLevel, commonProtocol, type Greeting, type Identity, type Protocols } from './handshake/greeting.js';
import { PeerLink } from './link.js';
import type { Machines } from './machines.js';
import { encodeMessage, encodeTopicMessage, type TopicMessage } from './message-codec.js';
import { UNREACHABLE_HINT, createPeer, linkStateOf, type LinkFailure, type LinkState, type Peer } from './peer.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import {
  REFUSAL_HINTS,
  REFUSAL_TEXTS,
  logRefusal,
  type RefusalReason,
  type RefusedHandshake,
} from './handshake/refusal.js';
import type { RemovalNotices } from './removal-notices.js';
import { createRenewal, type Renewal } from './renewal.js';

/** From the peer's greeting. */
export type PeerInfo = Pick<Greeting, 'runId' | 'name' | 'version' | 'protocols'>;

export interface PeerLinksOptions extends ConnectorOptions {
  readonly self: Identity;
  /** Call `noteLevel` when the level has changed. */
  readonly protocols: () => Protocols;
  readonly machines?: Pick<Machines, 'refusalOf' | 'noteLinked' | 'noteLost'>;
  readonly notices?: Pick<RemovalNotices, 'keys' | 'receive'>;
  /** Replaces the usual advice for a refused link. */
  readonly hints?: Partial<typeof REFUSAL_HINTS>;
  /** Secrets that all monitors share, the preferred one first; empty when none is configured. */
  readonly secrets: () => readonly string[];
  readonly startTls: StartTls;
  readonly timers: Timers;
  readonly log: Pick<Log, 'warn'>;
  /** In [0, 1), for reconnect jitter. */
  readonly random: () => number;
  /** A link is dropped after this time without input; 3 s by default, and longer on a slow network. */
  readonly idleTimeoutMs?: number;
  /** Configured and persisted peers. Handshake slots are reserved for their hosts even before they are added. */
  readonly expected: Iterable<MonitorId>;
  /** The message has passed schema validation only. */
  readonly onMessage: (from: MonitorId, group: string, message: Message) => void;
  readonly onTopicMessage: (from: MonitorId, message: TopicMessage) => void;
  /** Called again when a new connection to the same process replaces the old one. */
  readonly onLinked: (peer: MonitorId, info: PeerInfo) => void;
  /** Called as soon as the connection is lost; always after `onLinked` for the same link. */
  readonly onUnlinked: (peer: MonitorId, reason: string, isClosed: boolean) => void;
  /** An unknown monitor has connected with a valid secret. It gets no link. */
  readonly onContacted?: (peer: MonitorId) => void;
  /** A process on the peer's host has refused a link, or was refused, for a reason that will last. */
  readonly onRefused?: (peer: MonitorId) => void;
  /** Two processes with the same ID are connecting alternately. `names` describes both. */
  readonly onDuplicate: (peer: MonitorId, names: readonly string[]) => void;
}

const DEFAULT_IDLE_TIMEOUT_MS = 3000;
/** Doubles after each timeout. */
const HANDSHAKE_TIMEOUT_MS = { min: 2000, max: 60_000 };
const TOO_MANY_HANDSHAKES = 'too many pending link handshakes';
/** Number of processes that are remembered for one identity. */
const MAX_PROCESSES = 8;
/** A handshake takes four round trips. Its timeout is at least this multiple of the connect time. */
const TRIPS = 8;
/** The refusals that starting a monitor or opening a port would not end. */
const LASTING: readonly RefusalReason[] = [
  'other-protocol',
  'secret-missing-here',
  'secret-missing-there',
  'wrong-secret',
  'replaced-here',
  'replaced-there',
  'removed-here',
];
/** A running dialler tries again well within this time. */
const REFUSAL_MS = 5000;
const ASK_BACK_MS = 500;

export class PeerLinks {
  readonly #options: PeerLinksOptions;
  readonly #limitedLog: RateLimitedLog;
  /** Separate, so that unauthenticated clients cannot crowd out messages about peers. */
  readonly #unknownPeersLog: RateLimitedLog;
  readonly #connections: PeerConnections;
  readonly #admission: Admission;
  readonly #peers = new Map<MonitorId, Peer>();
  readonly #expectedHosts: ReadonlySet<string>;
  readonly #renewal: Renewal;
  #isClosed = false;

  constructor(options: PeerLinksOptions) {
    this.#options = options;
    this.#limitedLog = new RateLimitedLog(options);
    this.#unknownPeersLog = new RateLimitedLog(options);
    this.#renewal = createRenewal(options);
    this.#connections = createConnections({
      ...options,
      isKnownPeer: (monitor) => this.#peers.has(monitor),
      keysOfRemoved: (id) => (this.#peers.get(id)?.isFormer === true ? (options.notices?.keys ?? null) : null),
      refusalOf: (peer, address) => options.machines?.refusalOf({ ...peer, address: plainAddress(address) }) ?? null,
      onSecretNamed: (socket) => this.#admission.confirm(socket),
      onAgreed: (established) => this.#establish(established),
      onRefused: (refused) => this.#onRefused(refused),
    });
    this.#expectedHosts = new Set([...options.expected].map((id) => splitAddress(id).host));
    this.#admission = createAdmission({
      isPeerHost: (host) => this.isPeerHost(host),
      onAdmitted: (link) => this.#connections.receive(link),
      onEvicted: (remote) => this.#unknownPeersLog.warnOnceAMinute(`slots ${remote}`, { remote }, TOO_MANY_HANDSHAKES),
    });
  }

  /**
   * Starts dialling or accepting the peer. Idempotent; ignores this monitor's own ID.
   *
   * A former peer only needs to learn of its removal, and its failures are not logged. It is dialled as often as a
   * member, because it must learn of a reset before it unfences its server.
   */
  add(id: MonitorId, { isFormer } = { isFormer: false }): void {
    if (id === this.#options.self.monitor || this.#isClosed) return;
    const peer = this.#peers.get(id) ?? this.#enter(id, isFormer);
    peer.isFormer = isFormer;
  }

  /** Closes the link, and stops dialling and accepting the peer. */
  remove(id: MonitorId): void {
    const peer = this.#peers.get(id);
    if (peer === undefined) return;
    this.#peers.delete(id);
    peer.dialler?.close();
    peer.link?.drop('no longer a peer');
  }

  /** Connects once to a peer that should be the dialler, to announce this monitor. No link results. */
  contact(id: MonitorId): void {
    const [peer, address] = [this.#peers.get(id), readAddress(id)];
    if (peer?.dialler !== null || peer.link !== null || address === null || this.#isClosed) return;
    const socket = connectToPeer(this.#options, address).unref();
    const cancel = this.#options.timers.after(HANDSHAKE_TIMEOUT_MS.min, () => socket.destroy());
    socket.on('error', cancel).once('connect', () => {
      cancel();
      if (this.#isClosed) return void socket.destroy();
      this.#connections.greet(id, socket, peer.handshakeTimeoutMs);
    });
  }

  /** Takes over a connection that started with `QUORATE LINK <opening>`. */
  accept(socket: Socket, args: readonly string[]): void {
    this.#admission.accept({ socket, opening: args.at(-1) ?? '' });
  }

  /** Starts handling inbound connections, including queued ones. Call once the peers are known. */
  admit(): void {
    this.#admission.open();
  }

  /** The secrets have changed: see `Renewal`. */
  renew(): void {
    this.#renewal.renew(this.#peers.values());
  }

  /** Drops the links to the monitors that do not support the feature level in force. */
  noteLevel(): void {
    for (const { id, link } of this.#peers.values())
      if (this.protocolOf(id) === null) link?.drop('the peer does not support the feature level');
  }

  /** The protocol in which the peer is addressed; null without a link. */
  protocolOf(id: MonitorId): number | null {
    const [greeting] = this.isLinked(id) ? (this.#peers.get(id)?.processes ?? []) : [];
    return greeting === undefined ? null : commonProtocol(this.#options.protocols(), greeting.protocols);
  }

  /** Drops the message if there is no link; the core retransmits whatever matters. */
  send(to: MonitorId, group: string, message: Message): void {
    this.#peers.get(to)?.link?.send(encodeMessage(group, message));
  }

  /** Drops the message if there is no link. */
  sendOnTopic(to: MonitorId | 'all', message: TopicMessage): void {
    const peers = to === 'all' ? this.#peers.values() : [this.#peers.get(to)];
    for (const peer of peers) peer?.link?.send(encodeTopicMessage(message));
  }

  isLinked(peer: MonitorId): boolean {
    return (this.#peers.get(peer)?.link ?? null) !== null;
  }

  /** `address` is the IP address of a client. */
  isPeerHost(address: string): boolean {
    const hosts = [...this.#expectedHosts, ...[...this.#peers.keys()].map((id) => splitAddress(id).host)];
    return hosts.some((host) => addressesOf(host, this.#options.resolver).includes(address));
  }

  /** Why a monitor that is running has no link; null if it has one, or is not known to run. */
  refusalOf(id: MonitorId): LinkFailure | null {
    const { link = null, refusal = null } = this.#peers.get(id) ?? {};
    return link === null && refusal !== null && this.#options.timers.nowMs() - refusal.atMs < REFUSAL_MS
      ? refusal
      : null;
  }

  stateOf(peer: MonitorId): LinkState {
    const state = linkStateOf(this.#peers.get(peer), this.#options.timers.nowMs());
    return state.isCaller ? state : { ...state, failure: this.refusalOf(peer) ?? state.failure };
  }

  /** Flushes and closes all connections; no callback follows. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#renewal.close();
    this.#admission.close();
    for (const peer of this.#peers.values()) {
      peer.dialler?.close();
      peer.link?.finish();
      peer.link = null;
    }
    return this.#connections.close();
  }

  #enter(id: MonitorId, isFormer: boolean): Peer {
    const address = this.#options.self.monitor < id ? readAddress(id) : null;
    const dialler =
      address &&
      new Dialler({
        ...this.#options,
        open: () => connectToPeer(this.#options, address),
        onConnected: (socket, tookMs) => {
          const timeoutMs = Math.max(peer.handshakeTimeoutMs, tookMs * TRIPS);
          this.#connections.greet(id, socket, timeoutMs);
        },
        onUnreachable: (reason) => this.#onUnreachable(peer, reason),
      });
    const peer = createPeer({ id, dialler, isFormer, handshakeTimeoutMs: HANDSHAKE_TIMEOUT_MS.min });
    this.#peers.set(id, peer);
    return peer;
  }

  #establish({ wire, agreed, tookMs }: Established): void {
    const { monitor: id, runId, name, version, protocols } = agreed.peer;
    this.#admission.leave(wire.socket);
    // The peer may have been removed during the handshake.
    const peer = this.#peers.get(id);
    if (peer === undefined) return wire.destroy();
    // Or another machine may have completed its handshake first, or the feature level may have risen.
    const machine = { ...agreed.peer, address: plainAddress(wire.remoteHost) };
    const isOutdated = commonProtocol(this.#options.protocols(), protocols) === null;
    if (isOutdated || (this.#options.machines?.refusalOf(machine) ?? null) !== null) {
      wire.destroy();
      return peer.dialler?.again();
    }
    const link = new PeerLink({
      wire,
      timers: this.#options.timers,
      idleTimeoutMs: (this.#options.idleTimeoutMs ?? DEFAULT_IDLE_TIMEOUT_MS) + Math.round(tookMs),
      onMessage: (entry) => {
        if ('topic' in entry) this.#options.onTopicMessage(id, entry);
        else this.#options.onMessage(id, entry.group, entry.message);
      },
      onBadMessage: (reason) =>
        this.#limitedLog.warnOnceAMinute(`message ${id}`, { peer: id, reason }, 'invalid message from a peer'),
      onLimit: (limit) => this.#limitedLog.warnOnceAMinute(`limit ${id}`, { peer: id, ...limit }, 'link limit reached'),
      onEnd: (reason, isClosed) => this.#lose(peer, link, { reason, isClosed }),
    });
    const handshakeTimeoutMs = Math.max(HANDSHAKE_TIMEOUT_MS.min, tookMs * TRIPS);
    const linkedAtMs = this.#options.timers.nowMs();
    Object.assign(peer, { secret: agreed.secret, handshakeTimeoutMs, linkedAtMs });
    this.#replace(peer, agreed.peer, link);
    this.#options.machines?.noteLinked(machine);
    this.#options.onLinked(id, { runId, name, version, protocols });
  }

  /** A new connection to the same process replaces the old one silently: only the connection was lost. */
  #replace(peer: Peer, next: Greeting, link: PeerLink): void {
    const [former, [latest, ...earlier]] = [peer.link, peer.processes];
    const isSameProcess = latest?.instance === next.instance;
    if (!isSameProcess) former?.drop('replaced by a newer connection of the same peer');
    peer.link = link;
    // Only the dialler closes the old connection. If the acceptor did, it would appear to have exited.
    if (isSameProcess && peer.dialler !== null) former?.finish();
    if (latest === undefined || isSameProcess) return void (peer.processes = [next, ...earlier]);
    peer.processes = [next, latest, ...earlier].slice(0, MAX_PROCESSES);
    if (earlier.every(({ instance }) => instance !== next.instance)) return;
    const names = [latest, next].map(({ name, runId }) => `${name}, run id ${runId}`);
    this.#options.onDuplicate(peer.id, names);
  }

  #lose(peer: Peer, link: PeerLink, { reason, isClosed }: { reason: string; isClosed: boolean }): void {
    if (peer.link !== link) return;
    peer.link = null;
    this.#options.machines?.noteLost(peer.id, isClosed);
    peer.failure = { problem: `the link was lost: ${reason}`, hint: UNREACHABLE_HINT };
    peer.dialler?.again({ isRestarting: isClosed });
    this.#options.onUnlinked(peer.id, reason, isClosed);
  }

  #onUnreachable(peer: Peer, reason: string): void {
    const { id, isFormer } = peer;
    peer.failure = { problem: `cannot be reached: ${reason}`, hint: UNREACHABLE_HINT };
    if (isFormer) return;
    this.#limitedLog.warnOnceAMinute(`unreachable ${id}`, { peer: id, reason }, 'peer cannot be reached');
  }

  #mismatchOf({ refusal: { build, claimed }, dialled, remote }: RefusedHandshake): LinkFailure | null {
    if (build === undefined) return null;
    const [{ monitor, version }, own] = [this.#options.self, this.#options.protocols()];
    const peer = dialled ?? claimed;
    const theirs = {
      ...build.protocols,
      version: build.version,
      host: peer === null ? remote : splitAddress(peer).host,
    };
    return mismatchText({ ...own, version, host: hostOf(monitor) }, theirs, clusterLevel(own, build.protocols));
  }

  /** Only a dialler can be given a removal notice, so a monitor that has refused a call calls back. */
  #onLastingRefusal(peer: Peer, { dialled, remote, refusal }: RefusedHandshake, failure: LinkFailure): void {
    const { notices, onRefused, resolver, timers } = this.#options;
    peer.refusal = { ...failure, atMs: timers.nowMs() };
    // An inbound connection can claim any identity.
    const isGenuine = dialled !== null || addressesOf(hostOf(peer.id), resolver).includes(plainAddress(remote));
    if (peer.isFormer) return;
    if (isGenuine) onRefused?.(peer.id);
    if (dialled !== null && refusal.reason === 'removed-here') notices?.receive(peer.id);
    if (dialled !== null || timers.nowMs() - peer.askedBackAtMs < ASK_BACK_MS) return;
    peer.askedBackAtMs = timers.nowMs();
    this.contact(peer.id);
  }

  #onRefused(refused: RefusedHandshake): void {
    const peer = refused.dialled === null ? undefined : this.#peers.get(refused.dialled);
    const { reason, claimed } = refused.refusal;
    const caller = refused.dialled === null && claimed !== null ? monitorId(claimed) : null;
    if (caller !== null && reason === 'unknown-here') this.#options.onContacted?.(caller);
    const mismatch = this.#mismatchOf(refused);
    const failure = mismatch ?? {
      problem: REFUSAL_TEXTS[reason].replace('link refused: ', ''),
      hint: this.#options.hints?.[reason] ?? REFUSAL_HINTS[reason],
    };
    const other = peer ?? (caller === null ? undefined : this.#peers.get(caller));
    if (other !== undefined && LASTING.includes(reason)) this.#onLastingRefusal(other, refused, failure);
    // A call against the direction of the link is always refused, and the dialler logs the cause of its own.
    if (peer?.dialler === null || (caller !== null && (other?.dialler ?? null) !== null)) return;
    if (peer === undefined) logRefusal(this.#unknownPeersLog, refused, mismatch);
    else if (!peer.isFormer) logRefusal(this.#limitedLog, refused, mismatch);
    if (peer === undefined) return;

    peer.failure = failure;
    if (reason === 'timeout') peer.handshakeTimeoutMs = Math.min(HANDSHAKE_TIMEOUT_MS.max, peer.handshakeTimeoutMs * 2);
    peer.dialler?.again();
  }
}

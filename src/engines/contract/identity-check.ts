// Tells a member's server from a foreign one that has taken over its address. A name may still resolve to the former
// address of its host, so what responds there counts only once that host's own monitor has seen the same (ADR 0081).

import * as z from 'zod/mini';
import { hostOf, serverId, type ServerId } from '../../../sentinel/index.js';
import { isHostName, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { GroupNote, LeaseNote } from './engine.js';
import type { Timers } from '../../platform/timers.js';
import type { Caller, Home } from './engine-kind.js';
import { addressesOf, isThisHost, type Resolver } from '../../platform/endpoint/resolver.js';

/** The identity of the process that responded at a server's address, or one of the two constants. */
export type Sighting = string;

/** Nothing listens there. */
export const REFUSED: Sighting = 'refused';
/** Something responded without identifying itself, as after a failed login. */
export const UNIDENTIFIED: Sighting = 'unidentified';

/** Probes a local server on a new connection. Resolves with null if it is silent, and never rejects. */
export type Observer = (timeoutMs: number) => Promise<Sighting | null>;

const TIMEOUT_MS = 1000;
/** A refusal this soon after a confirmed process has closed its connection comes from the same host. */
const EXIT_MS = 1000;
/** For this long, further refusals then count without a witness. That is enough for a failover. */
const EXITED_MS = 60_000;
const answerSchema = z.record(z.string(), z.nullable(z.string()));

/** One per group. Servers that are given by IP address are accepted unchecked: their address is their identity. */
export class IdentityCheck {
  readonly #home: Home | undefined;
  readonly #timers: Timers;
  readonly #resolver: Resolver | undefined;
  readonly #observers = new Map<ServerId, Observer>();
  /** The latest confirmed process of each server, and the IP address at which it responded. */
  readonly #confirmed = new Map<ServerId, { readonly process: Sighting; readonly address: string | null }>();
  /** Until when a refusal needs no witness, because the server's process was seen to exit. */
  readonly #exits = new Map<ServerId, { readonly untilMs: number; readonly isProven: boolean }>();
  /** The servers whose last sighting was logged as foreign. */
  readonly #logged = new Set<ServerId>();
  #members: Pick<GroupNote, 'servers' | 'voters'>;
  #hasGroupState = false;

  /** Without `home` the caller is not a monitor of a led group, and nothing is checked. */
  constructor(
    { home, timers, resolver }: Pick<Caller, 'home' | 'timers' | 'resolver'>,
    servers: readonly ServerId[] = [],
  ) {
    this.#home = home;
    this.#timers = timers;
    this.#resolver = resolver;
    this.#members = { servers, voters: [] };
    home?.relay?.serve(async () => {
      const sightings = [...this.#observers].map(
        async ([server, observe]) => [server, await observe(TIMEOUT_MS)] as const,
      );
      return Object.fromEntries(await Promise.all(sightings));
    });
  }

  noteGroup(group: GroupNote): void {
    this.#members = group;
  }

  noteLease({ hasGroupState }: LeaseNote): void {
    this.#hasGroupState = hasGroupState;
  }

  /** A confirmed process has closed its connection with FIN. A foreign host could only have reset it. */
  noteClosed(server: ServerId): void {
    this.#exits.set(server, { untilMs: this.#timers.nowMs() + EXIT_MS, isProven: false });
  }

  /** Lets the other monitors ask about the server, if it is on this host. */
  offer(server: ServerId, observe: Observer): void {
    if (splitAddress(server).host === this.#home?.address) this.#observers.set(server, observe);
  }

  /**
   * Whether the sighting at `address` is of this server. If not, the server must count as silent: a foreign refusal or
   * login error says nothing about it. Only a process that was confirmed before needs no round trip.
   */
  async confirm(server: ServerId, sighting: Sighting, address: string | null = null): Promise<boolean> {
    if (!isHostName(splitAddress(server).host)) return true;
    const known = this.#confirmed.get(server);
    if (known?.process !== sighting && this.#needsWitness(server) && !(await this.#isWitnessed(server, sighting))) {
      if (known !== undefined && known.address === address) this.#confirmed.set(server, { ...known, address: null });
      return false;
    }
    this.#logged.delete(server);
    if (sighting !== REFUSED) this.#exits.delete(server);
    if (sighting !== REFUSED && sighting !== UNIDENTIFIED) this.#confirmed.set(server, { process: sighting, address });
    return true;
  }

  /** The IP address to which a replica of this server may be pointed; null if none is known to be safe. */
  addressOf(server: ServerId): string | null {
    const { host } = splitAddress(server);
    const resolved = addressesOf(host, this.#resolver)[0] ?? null;
    if (!isHostName(host) || host === this.#home?.address) return resolved;
    return this.#confirmed.get(server)?.address ?? (this.#needsWitness(server) ? null : resolved);
  }

  /** The member that a server means by `address:port`; unchanged if it is none. */
  memberAt(id: ServerId): ServerId {
    const { servers, voters } = this.#members;
    if (servers.includes(id)) return id;
    const { host, port } = splitAddress(id);
    const hosts = [...servers, ...voters].map((member) => splitAddress(member).host);
    const candidates = [...new Set(hosts)].map((each) => serverId(joinAddress(each, port)));
    const found =
      candidates.find((each) => addressesOf(splitAddress(each).host, this.#resolver).includes(host)) ??
      candidates.find((each) => this.#confirmed.get(each)?.address === host) ??
      candidates.find(
        (each) => isHostName(hostOf(each)) && hostOf(each) === this.#home?.address && isThisHost(host, this.#resolver),
      );
    return found ?? id;
  }

  /** Before the first master no host has a former address. A server without a monitor has no witness. */
  #needsWitness(server: ServerId): boolean {
    const host = hostOf(server);
    return (
      this.#hasGroupState && host !== this.#home?.address && this.#members.voters.some((each) => hostOf(each) === host)
    );
  }

  async #isWitnessed(server: ServerId, sighting: Sighting): Promise<boolean> {
    const [exit, nowMs] = [this.#exits.get(server), this.#timers.nowMs()];
    const hasExited = sighting === REFUSED && exit !== undefined && nowMs < exit.untilMs;
    if (hasExited && !exit.isProven) {
      this.#exits.set(server, { untilMs: nowMs + EXITED_MS, isProven: true });
      return true;
    }
    const answer = answerSchema.safeParse(await this.#home?.relay?.ask(server, TIMEOUT_MS)).data?.[server] ?? null;
    if (answer !== null && answer !== REFUSED) this.#exits.delete(server);
    if (sighting === REFUSED) return answer === null ? hasExited : answer === REFUSED;
    if (sighting === UNIDENTIFIED ? answer !== null && answer !== REFUSED : answer === sighting) return true;
    if (this.#logged.has(server)) return false;
    this.#logged.add(server);
    const address = addressesOf(hostOf(server), this.#resolver)[0];
    this.#home?.log.info({ server, address }, 'ignoring a server until the monitor on its host confirms it');
    return false;
  }
}

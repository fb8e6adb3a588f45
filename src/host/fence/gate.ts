// Guards the ports of the local servers through `quorate-gate`. On a guarded port, a server that starts is closed: only
// this monitor can connect to it.

import type { ServerId } from '../../../sentinel/index.js';
import { listenerOf, type ThisHost } from '../../platform/endpoint/resolver.js';
import type { Log } from '../../platform/log.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import type { Timers } from '../../platform/timers.js';
import { BatchQueue } from './batch-queue.js';
import { done, outcomeOf, outcomesOf, type FenceOutcome } from './method.js';
import { STARTUP_REQUEST_MS } from './watchdog-program.js';

export interface GateOptions {
  /** Starts the program on the first call, and returns the same one afterwards. */
  readonly open: () => Pick<LineCoprocess, 'ask'>;
  readonly self?: ThisHost;
  readonly timers: Timers;
  readonly log: Log;
}

export type PortState =
  /** `absent`: nothing listens, so the next server is closed. */
  | { readonly kind: 'open' | 'absent' }
  /** `sockets` identifies the listening sockets, which end with their process. */
  | { readonly kind: 'closed'; readonly sockets: string }
  /** The port is open, also for the next server. */
  | { readonly kind: 'unguarded'; readonly reason: string };

interface GateRequest {
  readonly kind: 'guard' | 'open' | 'release';
  readonly server: ServerId;
  readonly sockets?: string;
}

/** A reload of the firewall removes the rules, and a server that changes its addresses gets new sockets. */
const REFRESH_MS = 5000;

/** Shared by all groups. No method rejects. */
export class Gate {
  readonly #options: GateOptions;
  readonly #queue = new BatchQueue<GateRequest>('open', (kind, requests) => this.#send(kind, requests));
  /** The servers whose ports are to be guarded. Null until the program has reported on one. */
  readonly #states = new Map<ServerId, PortState | null>();
  /** The servers whose ports were last reported to be guarded at the next boot too. */
  readonly #lasting = new Set<ServerId>();
  /** The argument of a `retain` that has not succeeded yet. */
  #retaining: readonly ServerId[] | null = null;
  #isAvailable = false;
  #refreshAtMs = Number.POSITIVE_INFINITY;
  #failure: string | null = null;

  constructor(options: GateOptions) {
    this.#options = options;
  }

  /** Call first. Of the ports that a previous run has guarded, retains those of `servers` and releases the rest. */
  async retain(servers: readonly ServerId[]): Promise<void> {
    const { open, self } = this.#options;
    const listeners = servers.map((server) => listenerOf(server, self));
    const outcome = outcomeOf(await open().ask(['retain', ...listeners].join(' '), STARTUP_REQUEST_MS));
    this.#isAvailable = outcome.result !== 'skipped';
    this.#retaining = outcome.result === 'failed' ? servers : null;
    this.#noteFailure([outcome]);
    const listed = new Set(outcome.result === 'done' ? outcome.detail.split(' ') : []);
    for (const server of servers) if (listed.has(listenerOf(server, self))) this.#states.set(server, null);
    if (this.#isAvailable) await this.#refresh();
  }

  /** From now on, a server that starts on this port is closed. One that is running stays open. */
  guard(server: ServerId): void {
    if (!this.#isAvailable || this.#states.has(server)) return;
    this.#states.set(server, null);
    void this.look(server);
  }

  /** As last reported; null if the port is not to be guarded, or nothing is known yet. */
  stateOf(server: ServerId): PortState | null {
    return this.#states.get(server) ?? null;
  }

  /** Whether the server's next process starts closed, also after a reboot. */
  startsClosed(server: ServerId): boolean {
    return this.#lasting.has(server);
  }

  /** The state at some time after this call; null if the port is not to be guarded, or the request has failed. */
  async look(server: ServerId): Promise<PortState | null> {
    return this.#states.has(server) ? stateIn(await this.#queue.add({ kind: 'guard', server })) : null;
  }

  /** Fails if the server no longer has these sockets. `skipped`: its process is out of the program's reach. */
  open(server: ServerId, sockets: string): Promise<FenceOutcome> {
    return this.#queue.add({ kind: 'open', server, sockets });
  }

  /** Opens the port, also for later servers. */
  async release(server: ServerId): Promise<FenceOutcome> {
    this.#states.delete(server);
    this.#retaining &&= this.#retaining.filter((each) => each !== server);
    return this.#isAvailable ? this.#queue.add({ kind: 'release', server }) : done('is not guarded');
  }

  /** Call often. One request covers all servers. */
  maybeRefresh(): void {
    if (this.#options.timers.nowMs() < this.#refreshAtMs) return;
    this.#refreshAtMs = Number.POSITIVE_INFINITY;
    if (this.#retaining === null) void this.#refresh();
    else void this.retain([...new Set([...this.#retaining, ...this.#states.keys()])]);
  }

  async #refresh(): Promise<void> {
    await Promise.all([...this.#states.keys()].map((server) => this.look(server)));
    this.#refreshAtMs = this.#options.timers.nowMs() + REFRESH_MS;
  }

  async #send(kind: GateRequest['kind'], requests: readonly GateRequest[]): Promise<readonly FenceOutcome[]> {
    const { open, self } = this.#options;
    const words = requests.flatMap(({ server, sockets }) => [listenerOf(server, self), sockets ?? []].flat());
    const outcomes = outcomesOf(await open().ask([kind, ...words].join(' '), STARTUP_REQUEST_MS), requests.length);
    if (kind === 'guard') this.#noteFailure(outcomes);
    for (const [index, { server }] of requests.entries()) {
      const outcome = outcomes[index];
      if (kind === 'guard' && outcome?.result === 'done' && !outcome.detail.endsWith(' until-boot'))
        this.#lasting.add(server);
      else if (kind !== 'open') this.#lasting.delete(server);
      const isReport = kind === 'guard' || (kind === 'open' && outcome?.result === 'done');
      if (isReport && outcome !== undefined && this.#states.has(server))
        this.#states.set(
          server,
          stateIn(outcome) ?? this.stateOf(server) ?? { kind: 'unguarded', reason: outcome.detail },
        );
    }
    return outcomes;
  }

  #noteFailure(outcomes: readonly FenceOutcome[]): void {
    const reason = outcomes.find(({ result }) => result === 'failed')?.detail ?? null;
    if (reason !== null && reason !== this.#failure) this.#options.log.warn({ reason }, 'cannot guard the ports');
    this.#failure = reason;
  }
}

function stateIn({ result, detail }: FenceOutcome): PortState | null {
  if (result !== 'done') return result === 'skipped' ? { kind: 'unguarded', reason: detail } : null;
  const [kind, sockets] = detail.split(' ');
  if (kind === 'closed' && sockets !== undefined) return { kind, sockets };
  return kind === 'open' || kind === 'absent' ? { kind } : null;
}

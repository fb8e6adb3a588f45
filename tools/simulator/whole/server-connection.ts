// The connection of a simulated monitor to a model server.

import type { ServerId } from '../../../sentinel/index.js';
import type { ModelServer } from '../model/model-server.js';
import type { Network } from '../model/network.js';
import { hostNumberOf } from './addresses.js';
import type { SimulatedProcess } from './process.js';
import type { Servers } from './servers.js';
import type { VirtualClock } from './virtual-clock.js';

export interface ConnectionOptions {
  readonly server: ServerId;
  readonly owner: SimulatedProcess;
  readonly servers: Servers;
  readonly clock: VirtualClock;
  readonly network: Network;
}

export interface Failure {
  readonly kind: 'refused' | 'silent';
  /** Begins with the address of the server. */
  readonly reason: string;
}

const LOCAL_LATENCY_MS = 0.125;

export class ServerConnection {
  readonly #options: ConnectionOptions;
  readonly #n: number;
  /** Each ends a request that is in progress. */
  readonly #aborts = new Set<() => void>();
  #stopListening = (): void => undefined;
  #isConnected = false;
  #isClosed = false;

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#n = hostNumberOf(options.server);
  }

  /**
   * `perform` runs when the request reaches the server, or when a hung server continues. It may therefore run after the
   * timeout, and although the response is lost.
   */
  request<T, U>(
    timeoutMs: number,
    perform: (server: ModelServer) => T,
    otherwise: (failure: Failure) => U,
  ): Promise<T | U> {
    const { owner, server: id } = this.#options;
    return new Promise((resolve) => {
      const end = (result: T | U): void => {
        cancelTimeout();
        this.#aborts.delete(abort);
        resolve(result);
      };
      const abort = (): void =>
        end(otherwise({ kind: 'silent', reason: `${id} did not respond within ${timeoutMs} ms` }));
      const cancelTimeout = owner.after(timeoutMs, abort);
      if (this.#isClosed) return abort();
      this.#aborts.add(abort);
      this.#travel(() =>
        this.#serve((server) => {
          const result =
            server === null ? otherwise({ kind: 'refused', reason: `${id} refused the connection` }) : perform(server);
          this.#travel(() => owner.deliver(() => end(result)));
        }),
      );
    });
  }

  onLost(listener: () => void): void {
    const { owner, server, servers } = this.#options;
    const stop = servers.onExit(server, () => {
      if (this.#isConnected) this.#travel(() => owner.deliver(() => this.#isClosed || listener()));
      this.#isConnected = false;
    });
    this.#stopListening = stop;
    owner.onExit(stop);
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    for (const abort of this.#aborts) abort();
  }

  /** The server is null if no process listens. */
  #serve(respond: (server: ModelServer | null) => void): void {
    const server = this.#options.servers.find(this.#options.server);
    const run = (): void => {
      this.#isConnected = server?.isUp === true;
      respond(server?.isUp === true ? server : null);
    };
    if (server?.isUp === true && server.isHung) server.backlog.push(run);
    else if (server !== undefined && server.slowMs > 0) this.#options.clock.later(server.slowMs, run);
    else run();
  }

  /** Calls `arrive` after the latency of one direction, unless the packet is dropped. */
  #travel(arrive: () => void): void {
    const { clock, network, owner, servers, server: id } = this.#options;
    clock.later(this.#n === owner.n ? LOCAL_LATENCY_MS : network.latencyMs(), () => {
      servers.replicate();
      const server = servers.find(id);
      if (server === undefined ? network.reaches(owner.n, this.#n) : servers.isOpenToMonitor(owner.n, server)) arrive();
    });
  }
}

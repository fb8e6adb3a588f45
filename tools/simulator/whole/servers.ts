// The model servers beside whole monitors: how they are started and killed, who reaches them, and their clients.

import { serverId, type ServerId } from '../../../sentinel/index.js';
import type { Caution } from '../../../src/engines/contract/engine.js';
import type { Backup } from '../../../src/engines/contract/jobs.js';
import { holds, type Mark } from '../model/lineage.js';
import { ModelServer } from '../model/model-server.js';
import { replicate, type ServersById } from '../model/replication.js';
import type { Medium } from './sockets.js';

const WRITE_BYTES = 30;

export class Servers {
  /** By server: the members of its group, as its own monitor knows them. */
  readonly members = new Map<ServerId, readonly ServerId[]>();
  /** By server: until when the watchdog admits its own monitor without a lease. */
  readonly admittedUntilMs = new Map<ServerId, number>();
  /** The repository, oldest first. */
  readonly backups: { readonly of: ServerId; readonly backup: Backup; readonly stream: ModelServer['data'] }[] = [];
  /** Whether the monitors that start from now on find a gate on their hosts. */
  hasGate = false;
  /** What the engine says about any change of master. */
  cautions: readonly Caution[] = [];
  /** How long each phase of a job takes. Its effect comes at the end. */
  jobPhaseMs = 300;
  readonly #medium: Medium;
  readonly #servers = new Map<ServerId, ModelServer>();
  readonly #exitListeners = new Map<ServerId, Set<() => void>>();

  constructor(medium: Medium) {
    this.#medium = medium;
  }

  get byId(): ServersById {
    return this.#servers;
  }

  /** Starts a stock server without data: a replica of `follows`, or else a master. */
  start(n: number, { port, follows }: { readonly port?: number; readonly follows?: ModelServer } = {}): ModelServer {
    const server = new ModelServer(n, port);
    server.now = this.#medium.clock.nowMs();
    if (follows === undefined) server.promote();
    else server.follow(follows.id);
    server.fence(false);
    server.lose();
    server.servesFullSync = true;
    this.#servers.set(server.id, server);
    return server;
  }

  /** Undefined if no server was ever started there. */
  find(id: string): ModelServer | undefined {
    return this.#servers.get(serverId(id));
  }

  all(): readonly ModelServer[] {
    return [...this.#servers.values()];
  }

  /** Like SIGKILL. The requests in its backlog are refused. The data stay, as if they had just been saved. */
  kill(server: ModelServer): void {
    Object.assign(server, { isUp: false, isSuspended: false });
    server.wake();
    for (const listener of this.#exitListeners.get(server.id) ?? []) listener();
  }

  restart(server: ModelServer): void {
    if (server.isUp) this.kill(server);
    server.restart();
  }

  /** Returns the unsubscribe function. */
  onExit(id: ServerId, listener: () => void): () => void {
    const listeners = this.#exitListeners.get(id) ?? new Set();
    this.#exitListeners.set(id, listeners.add(listener));
    return () => listeners.delete(listener);
  }

  /** Whether a client on another host gets through to the server. */
  isOpenTo(from: number, server: ModelServer): boolean {
    return this.#medium.network.reaches(from, server.n) && !server.isFilteredAt(server.now);
  }

  /** Whether a monitor gets through to the server. Its own one is exempt from a block, but not from the watchdog. */
  isOpenToMonitor(from: number, server: ModelServer): boolean {
    if (from !== server.n) return this.isOpenTo(from, server);
    return server.now < Math.max(server.passesUntilMs, this.admittedUntilMs.get(server.id) ?? 0);
  }

  /** Null if the server does not acknowledge the write at once. */
  write(server: ModelServer): Mark | null {
    this.replicate();
    if (!server.isWritable) return null;
    server.write(WRITE_BYTES);
    const { lineage, offset } = server.position;
    return { lineage, offset };
  }

  has(server: ModelServer, write: Mark): boolean {
    const { lineages, offset } = server.data;
    return holds(lineages, offset, write);
  }

  /** Brings all servers to the present time. */
  replicate(): void {
    const { clock, network } = this.#medium;
    replicate(this.#servers, network, clock.nowMs(), () => true);
  }
}

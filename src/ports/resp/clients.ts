// The clients of the RESP port: the state of each, the quotas that apply to it, and the list of all that are connected.

import type { Proto, Reply } from '../../net/resp-codec/reply.js';
import {
  AUTHENTICATED_LIMITS,
  UNAUTHENTICATED_LIMITS,
  type DecoderLimits,
} from '../../net/resp-codec/request-decoder.js';

/** One connection, as commands see it. */
export interface Client {
  readonly id: number;
  /** The client's `host:port`; `localAddress` is the monitor's end. */
  readonly address: string;
  readonly localAddress: string;
  /** The key under which per-sender limits are counted. */
  readonly sender: string;
  /** Monotonic time. */
  readonly connectedMs: number;
  /** Monotonic time of the last command. */
  activeMs: number;
  /** In lower case; `client|list` for a subcommand. */
  lastCommand: string;
  /** Set by CLIENT SETNAME; empty by default. */
  name: string;
  libraryName: string;
  libraryVersion: string;
  proto: Proto;
  isAuthenticated: boolean;
  readonly channels: Set<string>;
  /** Maps each pattern to the channels that it matches. */
  readonly patterns: Map<string, ReadonlySet<string>>;
  send(reply: Reply): void;
  /** Queues a pub/sub message for the client's next time slice. */
  push(message: Buffer): void;
  /** Stops reading, and closes the connection once all replies have been sent. */
  end(): void;
  /** Closes the connection immediately. */
  close(): void;
  /** Closes the connection if it has exceeded the request or idle timeout of its quota. */
  checkTimeouts(nowMs: number): void;
}

export function isSubscriber(client: Client): boolean {
  return client.channels.size + client.patterns.size > 0;
}

/** Printable ASCII without spaces, so that CLIENT LIST stays parseable. An empty name clears the name. */
export function isClientName(name: string): boolean {
  return /^[!-~]*$/.test(name);
}

export const INVALID_NAME: Reply = {
  kind: 'error',
  text: 'ERR Client names cannot contain spaces, newlines or special characters.',
};

export function quotaOf(client: Client): Quota {
  return client.isAuthenticated ? AUTHENTICATED : UNAUTHENTICATED;
}

interface Quota {
  readonly request: DecoderLimits;
  /** Counts channels and patterns together. */
  readonly maxSubscriptions: number;
  readonly maxNameLength: number;
  /** From the first byte of a request to the last; null for no timeout. */
  readonly requestTimeoutMs: number | null;
  /** Does not apply to subscribers; null for no timeout. */
  readonly idleTimeoutMs: number | null;
}

/** Sufficient for every client library. */
const UNAUTHENTICATED: Quota = {
  request: UNAUTHENTICATED_LIMITS,
  maxSubscriptions: 16,
  maxNameLength: 64,
  requestTimeoutMs: 5000,
  idleTimeoutMs: 300_000,
};

const AUTHENTICATED: Quota = {
  request: AUTHENTICATED_LIMITS,
  maxSubscriptions: 64,
  maxNameLength: 128,
  requestTimeoutMs: null,
  idleTimeoutMs: null,
};

export class ClientList {
  readonly #active = new Set<Client>();
  readonly #closing = new Set<Client>();
  readonly #waiters: (() => void)[] = [];
  #lastId = 0;

  get size(): number {
    return this.#active.size;
  }

  /** IDs start at 1 and are never reused. */
  nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  add(client: Client): void {
    this.#active.add(client);
  }

  /** For a client that is only reading its last reply: it is no longer listed or counted, but `closeAll` closes it. */
  markClosing(client: Client): void {
    if (this.#active.delete(client)) this.#closing.add(client);
  }

  remove(client: Client): void {
    this.#active.delete(client);
    this.#closing.delete(client);
    if (this.#active.size + this.#closing.size === 0) for (const wake of this.#waiters.splice(0)) wake();
  }

  /** Oldest first. */
  all(): readonly Client[] {
    return [...this.#active];
  }

  /** Resolves when the last connection has closed. */
  closeAll(): Promise<void> {
    const clients = [...this.#active, ...this.#closing];
    for (const client of clients) client.close();
    return clients.length === 0 ? Promise.resolve() : new Promise((resolve) => void this.#waiters.push(resolve));
  }
}

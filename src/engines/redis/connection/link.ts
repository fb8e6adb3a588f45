// One connection to a Redis server.

import type { Socket } from 'node:net';
import { Redis, AbstractConnector, type RedisOptions } from 'ioredis';
import { failureOfConnect, isResetByPeer, type Failure } from './failure.js';
import { nameOnServer, type RenamedCommands } from './renamed.js';
import { errorReplyOf, type RedisReply } from './reply.js';
import { ReplyGuard } from './reply-guard.js';
import { openSocket, type PreparedTls } from './socket.js';
import type { Endpoint } from '../../../platform/endpoint/resolver.js';

/** `dropped`: by Quorate. `closed`: by the server. `garbage`: by Quorate, after a protocol error. */
export type LinkEnd = 'dropped' | 'closed' | 'garbage';

/** The connection closed before or during a command. */
export class LinkLost extends Error {
  readonly end: LinkEnd;

  constructor(end: LinkEnd, cause?: unknown) {
    super(`the connection was ${end}`, { cause });
    this.name = 'LinkLost';
    this.end = end;
  }
}

/** For background work that the next connection will retry. */
export function ignoreLoss(error: unknown): void {
  if (!(error instanceof LinkLost)) throw error;
}

/** Never reconnects. */
export interface RedisLink {
  /** Resolves with null once connected. Rejects with LinkLost if the connection closes first. */
  readonly connected: Promise<Failure | null>;
  /** The server's IP address; null unless connected. */
  address(): string | null;
  /** Sends one command; replies come in the order of the calls. Rejects with LinkLost and nothing else. */
  call(command: string, ...args: readonly string[]): Promise<RedisReply>;
  /** Sends PING without batching, which is cheaper than `call` for a lone command. */
  ping(): Promise<RedisReply>;
  /** Closes immediately, without waiting for the server. */
  drop(): void;
  /** Settles when the socket is gone. */
  readonly gone: Promise<void>;
}

export interface RedisLinkOptions {
  readonly address: Endpoint;
  readonly tls: PreparedTls | null;
  readonly renamed?: RenamedCommands | undefined;
  /** Called once, synchronously from the event that closed the connection. `isOrderly`: the server sent FIN. */
  readonly onEnd: (end: LinkEnd, isOrderly: boolean) => void;
}

const KEEP_ALIVE_MS = 5000;

/** Starts connecting; `connected` reports the outcome. */
export function openRedisLink(options: RedisLinkOptions): RedisLink {
  return new Link(options);
}

/** A class, because a monitor may have thousands, which then share their methods. */
class Link implements RedisLink {
  readonly connected: Promise<Failure | null>;
  readonly gone: Promise<void>;
  readonly #options: RedisLinkOptions;
  readonly #socket: Socket;
  readonly #guard = new ReplyGuard();
  #client: Redis | null = null;
  #end: LinkEnd | null = null;
  #socketError: Error | null = null;
  #remote: string | null = null;

  constructor(options: RedisLinkOptions) {
    const { socket, connected } = openSocket(options.address, options.tls);
    this.#options = options;
    this.#socket = socket;
    this.gone = watchEnd(socket, (error) => {
      this.#socketError ??= error;
      this.#finish('closed');
    });
    socket.once('connect', () => void (this.#remote = socket.remoteAddress ?? null));
    this.connected = this.#start(connected);
  }

  address(): string | null {
    return this.#remote;
  }

  call(command: string, ...args: readonly string[]): Promise<RedisReply> {
    // Batch the commands of one event loop turn into one packet.
    if (this.#socket.writableCorked === 0) {
      this.#socket.cork();
      process.nextTick(uncork, this.#socket);
    }
    return this.#send(command, args);
  }

  ping(): Promise<RedisReply> {
    return this.#send('PING', []);
  }

  drop(): void {
    this.#finish('dropped');
  }

  async #start(connected: Promise<Error | null>): Promise<Failure | null> {
    const error = await connected;
    if (this.#end === 'dropped' || (this.#end !== null && error === null)) throw this.#loss(null);
    if (error !== null && isResetByPeer(error)) throw new LinkLost('closed', error);
    if (error !== null) return failureOfConnect(error);
    this.#client = clientOver({ socket: this.#socket, onGarbage: () => this.#finish('garbage') });
    await this.#client.connect().catch((cause: unknown) => Promise.reject(this.#loss(cause)));
    this.#guardParser();
    return null;
  }

  /** Takes the library's parser off the socket, and passes it only what the guard admits. */
  #guardParser(): void {
    const parsers = this.#socket.listeners('data');
    this.#socket.removeAllListeners('data').on('data', (chunk: Buffer) => {
      if (this.#end !== null) return;
      const length = this.#guard.admit(chunk);
      const admitted = length === chunk.length ? chunk : chunk.subarray(0, length);
      if (length > 0) for (const parse of parsers) parse.call(this.#socket, admitted);
      if (admitted !== chunk) this.#finish('garbage');
    });
  }

  #send(command: string, args: readonly string[]): Promise<RedisReply> {
    if (this.#end !== null || this.#client === null) return Promise.reject(new LinkLost(this.#end ?? 'dropped'));
    this.#guard.expect();
    return this.#client.call(nameOnServer(command, this.#options.renamed), ...args).then(valueReply, this.#failed);
  }

  readonly #failed = (error: unknown): RedisReply => {
    const reply = errorReplyOf(error);
    if (reply === null) throw this.#loss(error);
    return reply;
  };

  #loss(cause: unknown): LinkLost {
    return new LinkLost(this.#end ?? 'closed', this.#socketError ?? cause);
  }

  #finish(how: LinkEnd): void {
    if (this.#end !== null) return;
    this.#end = how;
    this.#socket.destroy();
    this.#options.onEnd(how, how === 'closed' && this.#socket.readableEnded);
  }
}

function uncork(socket: Socket): void {
  socket.uncork();
}

function valueReply(value: unknown): RedisReply {
  return { kind: 'value', value };
}

/** `end` fires before `close`, and is the earliest sign that the server has disconnected. */
function watchEnd(socket: Socket, onEnd: (error: Error | null) => void): Promise<void> {
  socket.on('end', () => onEnd(null));
  socket.on('error', onEnd);
  return new Promise((resolve) => {
    socket.on('close', () => {
      onEnd(null);
      resolve();
    });
  });
}

interface Wire {
  readonly socket: Socket;
  /** The client library wants the connection closed, because it could not parse the bytes. */
  readonly onGarbage: () => void;
}

/** Disables reconnects, queuing and the ready check, each of which would hide the server's state. */
function clientOver(wire: Wire): Redis {
  const options = {
    Connector: WireConnector,
    wire,
    lazyConnect: true,
    protocol: 2,
    retryStrategy: null,
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    enableReadyCheck: false,
    disableClientInfo: true,
    noDelay: true,
    keepAlive: KEEP_ALIVE_MS,
  } as const satisfies RedisOptions & { wire: Wire };
  // Socket errors are handled at the socket first. What remains are bytes that the library could not parse.
  return new Redis(options).on('error', wire.onGarbage);
}

/**
 * Hands ioredis a connected socket. Quorate manages the socket itself, because ioredis would hide the cause of a
 * failure and delay destroying a dead connection.
 */
class WireConnector extends AbstractConnector {
  readonly #wire: Wire;

  /** Receives the options of its client. */
  constructor(options: unknown) {
    super(0);
    this.#wire = (options as { readonly wire: Wire }).wire;
  }

  override connect(): Promise<Socket> {
    return Promise.resolve(this.#wire.socket);
  }

  override disconnect(): void {
    this.#wire.onGarbage();
  }
}

// One connection to a Redis server.

import type { Socket } from 'node:net';
import { Redis, AbstractConnector } from 'ioredis';
import { failureOfConnect, isResetByPeer, type Failure } from './failure.js';
import { nameOnServer, type RenamedCommands } from './renamed.js';
import { errorReplyOf, type RedisReply } from './reply.js';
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

/** Far larger than any expected reply, yet small enough to parse without delay. */
const MAX_REPLY_BYTES = 256 * 1024;
const KEEP_ALIVE_MS = 5000;

/** Starts connecting; `connected` reports the outcome. */
export function openRedisLink({ address, tls, renamed, onEnd }: RedisLinkOptions): RedisLink {
  const { socket, connected } = openSocket(address, tls);
  let end: LinkEnd | null = null;
  let client: Redis | null = null;
  let socketError: Error | null = null;
  let unreadBytes = 0;

  const finish = (how: LinkEnd): void => {
    if (end !== null) return;
    end = how;
    socket.destroy();
    onEnd(how, how === 'closed' && socket.readableEnded);
  };
  const gone = watchEnd(socket, (error) => {
    socketError ??= error;
    finish('closed');
  });

  const start = async (): Promise<Failure | null> => {
    const error = await connected;
    if (end === 'dropped' || (end !== null && error === null)) throw new LinkLost(end, socketError);
    if (error !== null && isResetByPeer(error)) throw new LinkLost('closed', error);
    if (error !== null) return failureOfConnect(error);
    client = clientOver(socket, () => finish('garbage'));
    await client
      .connect()
      .catch((cause: unknown) => Promise.reject(new LinkLost(end ?? 'closed', socketError ?? cause)));
    socket.on('data', (bytes: Buffer) => {
      unreadBytes += bytes.length;
      if (unreadBytes > MAX_REPLY_BYTES) finish('garbage');
    });
    return null;
  };

  const call = (command: string, ...args: readonly string[]): Promise<RedisReply> => {
    // Batch the commands of one event loop turn into one packet.
    socket.cork();
    process.nextTick(() => socket.uncork());
    return send(command, ...args);
  };

  const send = async (command: string, ...args: readonly string[]): Promise<RedisReply> => {
    if (end !== null || client === null) throw new LinkLost(end ?? 'dropped');
    try {
      return { kind: 'value', value: await client.call(nameOnServer(command, renamed), ...args) };
    } catch (error) {
      const reply = errorReplyOf(error);
      if (reply === null) throw new LinkLost(end ?? 'closed', socketError ?? error);
      return reply;
    } finally {
      unreadBytes = 0;
    }
  };

  let remote: string | null = null;
  socket.once('connect', () => void (remote = socket.remoteAddress ?? null));
  return {
    connected: start(),
    address: () => remote,
    call,
    ping: () => send('PING'),
    drop: () => finish('dropped'),
    gone,
  };
}

/** `end` fires before `close`, and is the earliest sign that the server has disconnected. */
function watchEnd(socket: Socket, onEnd: (error: Error | null) => void): Promise<void> {
  socket.once('end', () => onEnd(null));
  socket.on('error', onEnd);
  return new Promise((resolve) => {
    socket.once('close', () => {
      onEnd(null);
      resolve();
    });
  });
}

/** Disables reconnects, queuing and the ready check, each of which would hide the server's state. */
function clientOver(socket: Socket, onGarbage: () => void): Redis {
  const client = new Redis({
    Connector: connectorOver({ socket, onDisconnect: onGarbage }),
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
  });
  // Socket errors are handled at the socket first. What remains are bytes that the library could not parse.
  client.on('error', onGarbage);
  return client;
}

export interface ConnectorOptions {
  readonly socket: Socket;
  /** The client library wants the connection closed, because it could not parse the bytes. */
  readonly onDisconnect: () => void;
}

/**
 * Hands ioredis a connected socket. Quorate manages the socket itself, because ioredis would hide the cause of a
 * failure and delay destroying a dead connection.
 */
function connectorOver({ socket, onDisconnect }: ConnectorOptions): new () => AbstractConnector {
  return class extends AbstractConnector {
    constructor() {
      super(0);
    }

    override connect(): Promise<Socket> {
      return Promise.resolve(socket);
    }

    override disconnect(): void {
      onDisconnect();
    }
  };
}

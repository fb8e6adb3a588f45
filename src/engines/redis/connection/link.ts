// One connection to a Redis server.

import type { Socket } from 'node:net';
import { Redis, AbstractConnector } from 'ioredis';
import type { Address } from '../../../platform/endpoint/host-port.js';
import { failureOfConnect, isCutOff, type Failure } from './failure.js';
import { errorReplyOf, type RedisReply } from './reply.js';
import { openSocket, type PreparedTls } from './socket.js';

/** How a connection ended: by us, by the other side, or by us because of bytes that are no Redis protocol. */
export type LinkEnd = 'dropped' | 'closed' | 'garbage';

/** A command was under way, or was asked for, when the connection ended. */
export class LinkLost extends Error {
  readonly end: LinkEnd;

  constructor(end: LinkEnd, cause?: unknown) {
    super(`the connection was ${end}`, { cause });
    this.name = 'LinkLost';
    this.end = end;
  }
}

/** For work that nobody waits for, and that the next connection takes up again. */
export function ignoreLoss(error: unknown): void {
  if (!(error instanceof LinkLost)) throw error;
}

/** One connection to one server, from its first packet to its end; it is never opened again. */
export interface RedisLink {
  /** Null when the connection is open. Rejects with LinkLost when it ended before that. */
  readonly connected: Promise<Failure | null>;
  /** Sends one command; replies come in the order of the calls. Rejects with LinkLost and nothing else. */
  call(command: string, ...words: readonly string[]): Promise<RedisReply>;
  /** PING in a packet of its own: cheaper than a call where nothing else is asked. */
  ping(): Promise<RedisReply>;
  /** Ends it at once, without waiting for the other side. */
  drop(): void;
  /** Settles when the socket is gone. */
  readonly gone: Promise<void>;
}

export interface RedisLinkOptions {
  readonly address: Address;
  readonly tls: PreparedTls | null;
  /** Called once, within the event that ended it. */
  readonly onEnd: (end: LinkEnd) => void;
}

/** Far more than any expected answer, and small enough to be read without delay. */
const MAX_REPLY_BYTES = 256 * 1024;
const KEEP_ALIVE_MS = 5000;

/** Starts to connect. The result arrives through the link. */
export function openRedisLink({ address, tls, onEnd }: RedisLinkOptions): RedisLink {
  const { socket, connected } = openSocket(address, tls);
  let end: LinkEnd | null = null;
  let client: Redis | null = null;
  let trouble: Error | null = null;
  let unreadBytes = 0;

  const finish = (how: LinkEnd): void => {
    if (end !== null) return;
    end = how;
    socket.destroy();
    onEnd(how);
  };
  const gone = watchEnd(socket, (error) => {
    trouble ??= error;
    finish('closed');
  });

  const start = async (): Promise<Failure | null> => {
    const error = await connected;
    if (end === 'dropped' || (end !== null && error === null)) throw new LinkLost(end, trouble);
    if (error !== null && isCutOff(error)) throw new LinkLost('closed', error);
    if (error !== null) return failureOfConnect(error);
    client = clientOver(socket, () => finish('garbage'));
    await client.connect().catch((cause: unknown) => Promise.reject(new LinkLost(end ?? 'closed', trouble ?? cause)));
    socket.on('data', (bytes: Buffer) => {
      unreadBytes += bytes.length;
      if (unreadBytes > MAX_REPLY_BYTES) finish('garbage');
    });
    return null;
  };

  const call = (command: string, ...words: readonly string[]): Promise<RedisReply> => {
    // Commands of one turn of the event loop go out in one packet.
    socket.cork();
    process.nextTick(() => socket.uncork());
    return ask(command, ...words);
  };

  const ask = async (command: string, ...words: readonly string[]): Promise<RedisReply> => {
    if (end !== null || client === null) throw new LinkLost(end ?? 'dropped');
    try {
      return { kind: 'value', value: await client.call(command, ...words) };
    } catch (error) {
      const reply = errorReplyOf(error);
      if (reply === null) throw new LinkLost(end ?? 'closed', trouble ?? error);
      return reply;
    } finally {
      unreadBytes = 0;
    }
  };

  return { connected: start(), call, ping: () => ask('PING'), drop: () => finish('dropped'), gone };
}

/** The event `end` (the other side has closed) comes before `close`. It is the earliest sign. */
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

/** No reconnecting, no queue, no waiting for a loading server: each of these would hide the state of the server. */
function clientOver(socket: Socket, onGarbage: () => void): Redis {
  const client = new Redis({
    Connector: connectorOver({ socket, onGivenUp: onGarbage }),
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
  readonly onGivenUp: () => void;
}

/**
 * Lets the client library use a socket that is connected already. Quorate itself opens and closes the socket: the
 * library would hide the reason of a failure, and would wait before it destroys a dead connection.
 */
function connectorOver({ socket, onGivenUp }: ConnectorOptions): new () => AbstractConnector {
  return class extends AbstractConnector {
    constructor() {
      super(0);
    }

    override connect(): Promise<Socket> {
      return Promise.resolve(socket);
    }

    override disconnect(): void {
      onGivenUp();
    }
  };
}

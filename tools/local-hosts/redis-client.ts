// Minimal Redis connections for tests and tools, without ioredis's retries and queues.

import { Redis } from 'ioredis';
import type { Endpoint } from './free-ports.js';

/** A TCP port or a Unix socket. */
type RedisTarget = Endpoint | { readonly path: string };

/** The client never reconnects; that is left to the caller. */
export function newRedisClient({
  connectTimeoutMs = 500,
  commandTimeoutMs,
  password,
  ...place
}: RedisTarget & {
  password?: string | undefined;
  connectTimeoutMs?: number;
  /** By default, a command waits until the connection closes. */
  commandTimeoutMs?: number;
}): Redis {
  const client = new Redis({
    ...('path' in place ? place : { host: place.address, port: place.port }),
    ...(password === undefined ? {} : { password }),
    lazyConnect: true,
    protocol: 2,
    connectTimeout: connectTimeoutMs,
    commandTimeout: commandTimeoutMs,
    retryStrategy: () => null,
    maxRetriesPerRequest: 0,
    autoResendUnfulfilledCommands: false,
    autoResubscribe: false,
    enableOfflineQueue: false,
    enableReadyCheck: false,
    disableClientInfo: true,
  });
  // Every error also rejects the affected call. Without a listener, the event would crash the process.
  client.on('error', () => undefined);
  return client;
}

/** Connects, sends one command, and disconnects. Rejects when this takes longer than `timeoutMs`. */
export async function askRedis({
  command,
  timeoutMs = 1000,
  ...server
}: RedisTarget & {
  password?: string | undefined;
  command: readonly [string, ...string[]];
  timeoutMs?: number;
}): Promise<unknown> {
  const client = newRedisClient({ ...server, connectTimeoutMs: timeoutMs, commandTimeoutMs: timeoutMs });
  const [name, ...args] = command;
  try {
    await client.connect();
    return await client.call(name, ...args);
  } finally {
    client.disconnect();
  }
}

import { Redis } from 'ioredis';
import type { Endpoint } from './free-ports.js';

/** Where a server listens: on a port, or at a socket file. */
type RedisPlace = Endpoint | { readonly path: string };

/** Connects once. It never connects again by itself: the caller decides that. */
export function newRedisClient({
  connectTimeoutMs = 500,
  commandTimeoutMs,
  password,
  ...place
}: RedisPlace & {
  password?: string | undefined;
  connectTimeoutMs?: number;
  /** Without it, a command waits until the connection ends. */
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
  // Every failure also ends the call that it concerns. Without this listener the event would end the process.
  client.on('error', () => undefined);
  return client;
}

/** Connects, sends one command, and disconnects. Rejects when this takes longer than `timeoutMs`. */
export async function askRedis({
  command,
  timeoutMs = 1000,
  ...server
}: RedisPlace & {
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

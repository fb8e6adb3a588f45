// Attaches the Redis engine to test servers.

import type { EngineServer } from '../../../src/engines/contract/engine.js';
import { createRedisEngine, type RedisEngineOptions } from '../../../src/engines/redis/engine.js';
import type { ServerId } from '../../../sentinel/index.js';
import type { Resolver } from '../../../src/platform/endpoint/resolver.js';
import { systemTimers } from '../../../src/platform/timers.js';

export const TIMEOUT_MS = 5000;
export const PROMOTE = { timeoutMs: TIMEOUT_MS };

type Options = Partial<RedisEngineOptions> & { readonly minReplicas?: number };

const attached = new Set<EngineServer>();

/** A server as the engine sees it. `closeAttached` closes it. */
export function attach(id: ServerId, options: Options = {}): EngineServer {
  return attacher(options)(id);
}

/** The same for several servers of one group. */
export function attacher({ minReplicas = 0, ...options }: Options = {}): (id: ServerId) => EngineServer {
  const engine = createRedisEngine({
    auth: { user: null, password: null },
    tls: null,
    replicaTimeoutSeconds: 10,
    clientName: 'quorate-test',
    timers: systemTimers,
    ...options,
  });
  engine.requireReplicas?.(minReplicas);
  return (id) => {
    const server = engine.attach(id);
    attached.add(server);
    return server;
  };
}

/** Makes the server at this address the local one. */
export function resolverOf(address: string): Resolver {
  const find = (host: string) => Promise.resolve(host);
  return { self: { address, listen: null }, localAddress: () => address, addressesOf: (host) => [host], find };
}

export async function closeAttached(): Promise<void> {
  await Promise.all([...attached].map((server) => server.close()));
  attached.clear();
}

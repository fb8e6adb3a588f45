import { AppError } from '../../platform/errors.js';
import type { Engine } from '../contract/engine.js';
import type { Profiles } from './audit/fit.js';
import type { RedisAuth } from './connection/greeting.js';
import { createRedisServer } from './server.js';
import { MasterLimits, type MasterLimitsOptions } from './limits/master-limits.js';
import { prepareTls, type RedisTls } from './connection/socket.js';

/** What the supervisor needs to speak with every server of a group. */
export interface RedisEngineOptions extends MasterLimitsOptions {
  readonly auth: RedisAuth;
  readonly tls: RedisTls | null;
  /** How the connections show up in `CLIENT LIST`. */
  readonly clientName: string;
  readonly localAddress?: string | undefined;
  /** Whether the monitors fence and open the servers. Default: false. */
  readonly hasLeases?: boolean;
  /** Whether the servers are checked from time to time for what a failover needs. Default: false. */
  readonly isAudited?: boolean;
}

/**
 * The engine for Redis 6.2.7 and later. Throws an AppError `E_CONFIG` when a certificate or key cannot be read; nothing
 * else here ever throws.
 */
export function createRedisEngine(options: RedisEngineOptions): Engine {
  const tls = options.tls === null ? null : readTls(options.tls);
  const profiles: Profiles = new Map();
  const limits = new MasterLimits(options);
  return {
    attach: (server) =>
      createRedisServer({
        server,
        profiles,
        limits,
        auth: options.auth,
        tls,
        clientName: options.clientName,
        localAddress: options.localAddress,
        timers: options.timers,
        isAudited: options.isAudited === true,
        hasLeases: options.hasLeases === true,
      }),
    requireReplicas: (minReplicas) => void (limits.minReplicas = minReplicas),
    start: () => limits.load(),
    close: () => limits.close(),
  };
}

function readTls(tls: RedisTls) {
  try {
    return prepareTls(tls);
  } catch (cause) {
    throw new AppError('E_CONFIG', 'the TLS certificate, key or CA of the redis engine cannot be read', {
      hint: 'Give PEM texts, and a key that belongs to the certificate.',
      cause,
    });
  }
}

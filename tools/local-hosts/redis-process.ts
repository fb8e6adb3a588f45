// Configures a redis-server on a loopback address, and checks its replication.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS, type Endpoint } from './free-ports.js';
import type { Launch } from './process-handle.js';
import { askRedis } from './redis-client.js';

export interface RedisPlan extends Endpoint {
  readonly dir: string;
  /** The initial master; null if this server is the initial master. */
  readonly master: Endpoint | null;
  /** Extra redis.conf lines, which override the defaults. */
  readonly lines: readonly string[];
}

/** Writes redis.conf, which Redis rewrites when its role changes. */
export function prepareRedis(plan: RedisPlan): Launch {
  mkdirSync(plan.dir, { recursive: true });
  const configFile = join(plan.dir, 'redis.conf');
  writeFileSync(configFile, `${redisConf(plan).join('\n')}\n`);
  return {
    name: `redis-server ${plan.address}`,
    command: 'redis-server',
    args: [configFile],
    cwd: plan.dir,
    logFile: join(plan.dir, 'redis.log'),
  };
}

/**
 * Without `bind-source-addr` and an announced address, every server would appear to be 127.0.0.1. Protected mode would
 * refuse all other loopback addresses.
 */
function redisConf({ address, port, dir, master, lines }: RedisPlan): readonly string[] {
  return [
    `bind ${address}`,
    `port ${port}`,
    'protected-mode no',
    `bind-source-addr ${address}`,
    `replica-announce-ip ${address}`,
    `dir ${JSON.stringify(dir)}`,
    'save ""',
    'repl-diskless-sync-delay 0',
    ...(master === null ? [] : [`replicaof ${master.address} ${master.port}`]),
    ...lines,
  ];
}

/** Null if the master's INFO replication lists `wanted` replicas as online; otherwise the reason. */
export async function replicationObstacle(info: Promise<unknown>, wanted: number): Promise<string | null> {
  try {
    const linked = String(await info).match(/state=online/g)?.length ?? 0;
    return linked === wanted ? null : `${linked} of ${wanted} replicas are online`;
  } catch (error) {
    return String(error);
  }
}

/** Null if the server is a connected replica of `master`; otherwise the reason. */
export async function roleObstacle({ address, master }: { address: string; master: string }): Promise<string | null> {
  try {
    const role = await askRedis({ address, port: PORTS.redis, command: ['ROLE'] });
    const [, masterAddress, , link] = Array.isArray(role) ? role.map(String) : [];
    return masterAddress === master && link === 'connected' ? null : `${address} has the role ${String(role)}`;
  } catch (error) {
    return `${address}: ${String(error)}`;
  }
}

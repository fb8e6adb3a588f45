import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS, type Endpoint } from './free-ports.js';
import type { Launch } from './process-handle.js';
import { askRedis } from './redis-client.js';

/** A redis-server to be started. */
export interface RedisPlan extends Endpoint {
  readonly dir: string;
  /** The server that it follows at its first start; null for the first master. */
  readonly master: Endpoint | null;
  /** More lines of redis.conf. The last line of a kind counts. */
  readonly lines: readonly string[];
}

/** Writes the server's redis.conf; Redis itself keeps it up to date when its role changes. */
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
 * All hosts are on this machine. Without `bind-source-addr` and an announced address, all of them would seem to be
 * 127.0.0.1. And the protected mode of Redis refuses every other loopback address.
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

/** How many of the wanted replicas are linked, by the answer of the master to INFO replication; null when all are. */
export async function replicationObstacle(info: Promise<unknown>, wanted: number): Promise<string | null> {
  try {
    const linked = String(await info).match(/state=online/g)?.length ?? 0;
    return linked === wanted ? null : `${linked} of ${wanted} replicas are linked`;
  } catch (error) {
    return String(error);
  }
}

/** Why the server is not a linked replica of `master` yet; null when it is one. */
export async function roleObstacle({ address, master }: { address: string; master: string }): Promise<string | null> {
  try {
    const role = await askRedis({ address, port: PORTS.redis, command: ['ROLE'] });
    const [, masterAddress, , link] = Array.isArray(role) ? role.map(String) : [];
    return masterAddress === master && link === 'connected' ? null : `${address} has the role ${String(role)}`;
  } catch (error) {
    return `${address}: ${String(error)}`;
  }
}

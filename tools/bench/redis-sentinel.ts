// Runs redis-sentinel with a typical configuration, as the baseline of the benchmarks.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PORTS } from '../local-hosts/free-ports.js';
import type { MonitorKind, MonitorPlan } from '../local-hosts/monitor-process.js';
import { askRedis } from '../local-hosts/redis-client.js';

export function redisSentinelKind({ redisSentinel }: { redisSentinel: string }): MonitorKind {
  return {
    name: 'redis-sentinel',
    prepare: (plan) => {
      const configFile = join(plan.dir, 'sentinel.conf');
      writeFileSync(configFile, `${sentinelConf(plan).join('\n')}\n`);
      return {
        name: `redis-sentinel ${plan.address}`,
        command: redisSentinel,
        args: [configFile],
        cwd: plan.dir,
        logFile: join(plan.dir, 'sentinel.log'),
      };
    },
    missing,
  };
}

function sentinelConf({ address, servers, dir, group, downAfterMs }: MonitorPlan): string[] {
  const quorum = Math.floor(servers.length / 2) + 1;
  return [
    `port ${PORTS.resp}`,
    `bind ${address}`,
    `dir ${JSON.stringify(dir)}`,
    `sentinel announce-ip ${address}`,
    `sentinel monitor ${group} ${servers[0]} ${PORTS.redis} ${quorum}`,
    `sentinel down-after-milliseconds ${group} ${downAfterMs}`,
    `sentinel failover-timeout ${group} 10000`,
    `sentinel parallel-syncs ${group} 1`,
  ];
}

async function missing(plans: readonly MonitorPlan[]): Promise<string | null> {
  const reasons = await Promise.all(
    plans.map(({ address, group, monitors }) => {
      const ask = (...command: [string, ...string[]]) => askRedis({ address, port: PORTS.resp, command });
      return sentinelObstacle({ address, ask }, group, monitors.length - 1);
    }),
  );
  return reasons.find((reason) => reason !== null) ?? null;
}

interface AskedSentinel {
  readonly address: string;
  ask(...command: [string, ...string[]]): Promise<unknown>;
}

/** Null once the Sentinel knows `others` Sentinels and as many connected replicas; otherwise the reason. */
export async function sentinelObstacle(sentinel: AskedSentinel, group: string, others: number): Promise<string | null> {
  const { address } = sentinel;
  try {
    const master = mapOf(await sentinel.ask('SENTINEL', 'MASTER', group));
    if (master.get('flags') !== 'master') return `${address} sees the master as ${master.get('flags')}`;
    if (master.get('num-other-sentinels') !== String(others)) return `${address} does not know every other Sentinel`;
    const replicas = await sentinel.ask('SENTINEL', 'REPLICAS', group);
    const linked = listOf(replicas).filter((replica) => isLinkedReplica(mapOf(replica)));
    return linked.length === others ? null : `${address} sees ${linked.length} connected replicas`;
  } catch (error) {
    return `${address}: ${String(error)}`;
  }
}

function isLinkedReplica(replica: ReadonlyMap<string, string>): boolean {
  return replica.get('flags') === 'slave' && replica.get('master-link-status') === 'ok';
}

/** Sentinel encodes a map as a flat list of names and values. */
export function mapOf(reply: unknown): ReadonlyMap<string, string> {
  const words = listOf(reply).map(String);
  return new Map(words.flatMap((word, index) => (index % 2 === 0 ? [[word, words[index + 1] ?? ''] as const] : [])));
}

export function listOf(reply: unknown): readonly unknown[] {
  return Array.isArray(reply) ? reply : [];
}

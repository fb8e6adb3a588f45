// Finds risky Redis settings, such as distribution defaults, and explains how to fix them.

import type { Fault } from '../../../sentinel/index.js';
import type { Advice } from '../contract/engine.js';
import type { Failure } from './connection/failure.js';
import { settingOf } from './connection/reply.js';
import type { RedisPeer } from './session/session.js';

export async function adviseOn({ link, identity }: RedisPeer): Promise<readonly Advice[]> {
  const readSetting = async (name: string) => [name, settingOf(await link.call('CONFIG', 'GET', name))] as const;
  const settings = new Map(await Promise.all(SETTINGS.map(readSetting)));
  return [...(identity.password === null ? [OPEN] : []), ...adviceOnReplication((name) => settings.get(name) ?? null)];
}

/** Null if the settings cannot be read. */
export async function isPersistent({ link }: RedisPeer): Promise<boolean | null> {
  const read = async (name: string) => settingOf(await link.call('CONFIG', 'GET', name));
  const [save, appendonly] = await Promise.all([read('save'), read('appendonly')]);
  return save === null || appendonly === null ? null : save !== '' || appendonly === 'yes';
}

const SETTINGS = [
  'repl-diskless-sync',
  'repl-diskless-sync-max-replicas',
  'repl-backlog-ttl',
  'repl-timeout',
  'repl-ping-replica-period',
] as const;

const OPEN: Advice = {
  problem: 'requires no password: anyone who can reach it can write',
  hint: 'set requirepass and masterauth in its redis.conf, and the same password in groups[].auth',
};

/** Times are in seconds. `read` returns null for an unreadable setting. */
function adviceOnReplication(read: (name: (typeof SETTINGS)[number]) => string | null): readonly Advice[] {
  const [enough, ttl] = [read('repl-diskless-sync-max-replicas'), read('repl-backlog-ttl')];
  const [timeout, period] = [read('repl-timeout'), read('repl-ping-replica-period')];
  const include = (line: string): string => `add ${line} to its redis.conf, or include conf/redis-managed.conf`;
  const problem = 'cannot withhold a full sync: if it restarts with stale data, its replicas lose their newer data';
  const diskBased: Advice = { problem, hint: include('repl-diskless-sync yes') };
  const eager: Advice = { problem, hint: 'remove repl-diskless-sync-max-replicas from its redis.conf' };
  const expiringBacklog: Advice = {
    problem: `changes its replication ID after ${ttl} s without replicas: a monitor that misses the change fences it temporarily`,
    hint: include('repl-backlog-ttl 0'),
  };
  const shortTimeout: Advice = {
    problem: `loses its replicas when idle: repl-timeout is ${timeout} s, and a master pings every ${period} s`,
    hint: 'remove repl-timeout from its redis.conf; the default is 60 s',
  };
  return [
    ...(read('repl-diskless-sync') === 'no' ? [diskBased] : []),
    ...(enough !== null && enough !== '0' ? [eager] : []),
    ...(ttl !== null && ttl !== '0' ? [expiringBacklog] : []),
    ...(timeout !== null && period !== null && Number(timeout) <= Number(period) ? [shortTimeout] : []),
  ];
}

/** Advice for a server that could not be queried. */
export function adviceFor({ result, why }: Failure): readonly Advice[] {
  return [{ problem: why, hint: HINTS[result.kind === 'faulty' ? result.fault : result.kind] ?? SEE_GUIDE }];
}

const SEE_GUIDE = 'see docs/start/install.md#redis';
const HINTS: Readonly<Partial<Record<Exclude<Failure['result']['kind'], 'faulty'> | Fault, string>>> = {
  refused: 'start it; on Debian it listens only on 127.0.0.1: add its host address to bind in its redis.conf',
  silent: 'check whether it is hung or blocked by a firewall',
  loading: 'wait until it has loaded its data',
  'wrong-password': 'set its password in groups[].auth',
  'no-permission': 'see docs/reference/redis-acl.md',
  'too-old': 'install Redis 6.2.7 or newer',
};

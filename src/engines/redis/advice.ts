import type { Fault } from '../../../sentinel/index.js';
import type { Advice } from '../contract/engine.js';
import type { Failure } from './connection/failure.js';
import { settingOf } from './connection/reply.js';
import type { RedisPeer } from './session/session.js';

/** Disadvantages of a server's settings, such as the defaults of its distribution, each with the lines that fix it. */
export async function adviseOn({ link, identity }: RedisPeer): Promise<readonly Advice[]> {
  const ask = async (name: string) => [name, settingOf(await link.call('CONFIG', 'GET', name))] as const;
  const settings = new Map(await Promise.all(ASKED.map(ask)));
  return [...(identity.isAuthenticated ? [] : [OPEN]), ...adviceOnReplication((name) => settings.get(name) ?? null)];
}

const ASKED = [
  'repl-diskless-sync',
  'repl-diskless-sync-max-replicas',
  'repl-backlog-ttl',
  'repl-timeout',
  'repl-ping-replica-period',
] as const;

const OPEN: Advice = {
  problem: 'asks for no password: everybody who reaches it may write',
  hint: 'put requirepass and masterauth into its redis.conf, and the same password into auth here',
};

/** Times are in seconds; `read` returns null for a setting that the server does not tell. */
function adviceOnReplication(read: (name: (typeof ASKED)[number]) => string | null): readonly Advice[] {
  const [enough, ttl] = [read('repl-diskless-sync-max-replicas'), read('repl-backlog-ttl')];
  const [timeout, period] = [read('repl-timeout'), read('repl-ping-replica-period')];
  const include = (line: string): string =>
    `put ${line} into its redis.conf, or include conf/redis-managed.conf, which has it`;
  const problem = 'cannot withhold a full copy: if it restarts with old data, its replicas lose their newer data';
  const diskBased: Advice = { problem, hint: include('repl-diskless-sync yes') };
  const eager: Advice = { problem, hint: 'remove repl-diskless-sync-max-replicas from its redis.conf' };
  const forgetful: Advice = {
    problem: `takes a new replication ID after ${ttl} s without replicas: a monitor that was not running then fences it for a while`,
    hint: include('repl-backlog-ttl 0'),
  };
  const impatient: Advice = {
    problem: `loses its replicas whenever nobody writes: repl-timeout is ${timeout} s, and a master speaks every ${period} s`,
    hint: 'remove repl-timeout from its redis.conf; the default is 60 s',
  };
  return [
    ...(read('repl-diskless-sync') === 'no' ? [diskBased] : []),
    ...(enough !== null && enough !== '0' ? [eager] : []),
    ...(ttl !== null && ttl !== '0' ? [forgetful] : []),
    ...(timeout !== null && period !== null && Number(timeout) <= Number(period) ? [impatient] : []),
  ];
}

/** A server that could not even be asked. */
export function adviceFor({ result, why }: Failure): readonly Advice[] {
  return [{ problem: why, hint: HINTS[result.kind === 'faulty' ? result.fault : result.kind] ?? SEE_GUIDE }];
}

const SEE_GUIDE = 'see docs/start/install.md#redis';
const HINTS: Readonly<Partial<Record<Exclude<Failure['result']['kind'], 'faulty'> | Fault, string>>> = {
  refused: 'start it; Debian lets it listen at 127.0.0.1 only: put bind * -::* into its redis.conf',
  silent: 'see whether it hangs, or a packet filter is in between',
  loading: 'wait until it has read its data',
  'wrong-password': 'name its password in auth here',
  'no-permission': 'see docs/reference/redis-acl.md',
  'too-old': 'install Redis 6.2.7 or newer',
};

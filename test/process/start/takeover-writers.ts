import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { Redis } from 'ioredis';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { GROUP } from '../../kit/process/site.js';

/** Adds 0, 1, 2 and so on to the set that has the name of its library. */
export interface Writer {
  readonly library: string;
  /** One entry for each write: when it was acknowledged, in ms, or its error. */
  readonly results: readonly (number | string)[];
  stop(): Promise<unknown>;
}

/** It logs in to the Sentinels as an ACL user, and asks them again after every 20 writes. */
const PYTHON = `
import itertools, sys, time
from redis import RedisError
from redis.sentinel import Sentinel

login = {"username": "app", "password": "for-app", "socket_timeout": 10}
master = Sentinel([(host, 26379) for host in sys.argv[2:]], sentinel_kwargs=login).master_for(sys.argv[1])
for n in itertools.count():
    try:
        master.sadd("redis-py", n)
        print(time.monotonic() * 1000, flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
    if n % 20 == 0:
        master.connection_pool.disconnect()
    time.sleep(0.01)
`;

export function startPython(hosts: readonly string[]): Writer {
  const results: (number | string)[] = [];
  const python = spawn('/usr/bin/python3', ['-c', PYTHON, GROUP, ...hosts], { stdio: ['ignore', 'pipe', 'inherit'] });
  createInterface({ input: python.stdout }).on('line', (line) => results.push(Number(line) || line));
  const closed = once(python, 'close');
  return { library: 'redis-py', results, stop: () => (python.kill(), closed) };
}

/** It logs in to the Sentinels with `requirepass`. */
export function startIoredis(hosts: readonly string[], sentinelPassword: string): Writer {
  const results: (number | string)[] = [];
  const sentinels = hosts.map((host) => ({ host, port: 26_379 }));
  const client = new Redis({ sentinels, name: GROUP, sentinelPassword, protocol: 2 }).on('error', () => undefined);
  const state = { isOver: false };
  const writing = (async () => {
    for (; !state.isOver; await pause(timers, 10))
      results.push(await client.sadd('ioredis', results.length).then(() => timers.nowMs(), String));
    client.disconnect();
  })();
  return { library: 'ioredis', results, stop: () => ((state.isOver = true), writing) };
}

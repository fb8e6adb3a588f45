// Writes continuously with each client library, unchanged and with TLS. Each increases the key that has its name.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';

export interface LibrariesPlan {
  readonly monitors: readonly { host: string; port: number }[];
  readonly caFile: string;
  readonly group: string;
  readonly password: string;
}

/** One long-lived client, configured as in the guides. */
interface Client {
  set(key: string, value: string): Promise<unknown>;
}

type Connect = (plan: LibrariesPlan) => Promise<Client>;

/** Runs SET for each line of input, and prints the result. */
const PYTHON = `
import sys
from redis import RedisError
from redis.sentinel import Sentinel

tls = {"ssl": True, "ssl_ca_certs": sys.argv[1], "socket_timeout": 2}
sentinel = Sentinel([(host, 26379) for host in sys.argv[4:]], sentinel_kwargs=tls)
master = sentinel.master_for(sys.argv[2], password=sys.argv[3], **tls)
for line in sys.stdin:
    try:
        print("OK" if master.set(*line.split()) else "not set", flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
`;

const LIBRARIES: Readonly<Record<string, Connect>> = {
  async ioredis(plan) {
    const client = new Redis(ioredisOptions(plan)).on('error', () => undefined);
    return { set: (key, value) => client.set(key, value) };
  },
  async 'ioredis-failoverDetector'(plan) {
    const client = new Redis({ ...ioredisOptions(plan), failoverDetector: true }).on('error', () => undefined);
    client.on('end', () => void client.connect().catch(() => undefined));
    return { set: (key, value) => client.set(key, value) };
  },
  async 'node-redis'({ monitors, caFile, group, password }) {
    const ca = readFileSync(caFile, 'utf8');
    const client = createSentinel({
      name: group,
      sentinelRootNodes: [...monitors],
      sentinelClientOptions: { socket: { tls: true, ca } },
      nodeClientOptions: { socket: { tls: true, ca }, password },
    });
    await client.on('error', () => undefined).connect();
    return { set: (key, value) => client.set(key, value) };
  },
  async 'redis-py'({ monitors, caFile, group, password }) {
    const args = ['-c', PYTHON, caFile, group, password, ...monitors.map(({ host }) => host)];
    const python = spawn('/usr/bin/python3', args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const lines = createInterface({ input: python.stdout })[Symbol.asyncIterator]();
    return {
      async set(key, value) {
        python.stdin.write(`${key} ${value}\n`);
        const { value: result } = await lines.next();
        if (result !== 'OK') throw new Error(`redis-py: ${result}`);
      },
    };
  },
};

function ioredisOptions({ monitors: [...sentinels], caFile, group, password }: LibrariesPlan) {
  const ca = readFileSync(caFile, 'utf8');
  const tls = { sentinelTLS: { ca }, enableTLSForSentinelMode: true, tls: { ca } };
  return { name: group, sentinels, password, ...tls };
}

const PLAN = JSON.parse(process.argv[2] ?? '') as LibrariesPlan;
await Promise.all(
  Object.entries(LIBRARIES).map(async ([name, connect]) => {
    const client = await connect(PLAN);
    for (;;) {
      await client.set(name, String(Date.now())).catch((error: unknown) => console.error(name, String(error)));
      await pause(50);
    }
  }),
);

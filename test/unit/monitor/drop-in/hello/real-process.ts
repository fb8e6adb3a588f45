import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import type { Endpoint } from '../../../../../tools/local-hosts/free-ports.js';
import { startProcess, type Launch } from '../../../../../tools/local-hosts/process-handle.js';
import { prepareRedis } from '../../../../../tools/local-hosts/redis-process.js';
import { systemTimers as timers } from '../../../../../src/platform/timers.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { portOf } from '../../../net/peers/link-bed.js';

/** A Redis server or Sentinel that the test has started. `ask` works like `redis-cli`. */
export interface RealProcess {
  readonly host: string;
  readonly port: number;
  ask(name: string, ...args: string[]): Promise<unknown>;
  pause(): void;
  resume(): void;
  stop(): Promise<void>;
}

/** Starts a redis-server, on a free port unless one is given. */
export async function startRedis(address: string, lines: readonly string[] = [], at?: number): Promise<RealProcess> {
  const port = at ?? (await freePort(address));
  const dir = await mkdtemp(join(tmpdir(), 'quorate-redis-'));
  return await start(prepareRedis({ address, port, dir, master: null, lines }), { address, port }, lines);
}

/** Starts a redis-sentinel on a free port. */
export async function startSentinel(address: string, lines: readonly string[]): Promise<RealProcess> {
  const port = await freePort(address);
  const cwd = await mkdtemp(join(tmpdir(), 'quorate-sentinel-'));
  const file = join(cwd, 'sentinel.conf');
  await writeFile(file, [`bind ${address}`, `port ${port}`, `dir ${cwd}`, ...lines, ''].join('\n'));
  const name = 'redis-sentinel';
  const launch = { name, command: name, args: [file], cwd, logFile: join(cwd, 'sentinel.log') };
  return await start(launch, { address, port }, lines);
}

async function start(
  launch: Launch,
  { address: host, port }: Endpoint,
  lines: readonly string[],
): Promise<RealProcess> {
  const child = await startProcess({ launch, timers });
  const password = lines.find((line) => line.startsWith('requirepass '))?.split(' ')[1];
  const client = new Redis({
    host,
    port,
    ...(password === undefined ? {} : { password }),
    protocol: 2,
    enableReadyCheck: false,
    disableClientInfo: true,
    retryStrategy: () => 50,
  });
  client.on('error', () => undefined);
  await waitFor(`${launch.name} answers on ${host}:${port}`, () => client.status === 'ready');
  return {
    host,
    port,
    ask: (name, ...args) => client.call(name, ...args),
    pause: () => child.kill('SIGSTOP'),
    resume: () => child.kill('SIGCONT'),
    async stop() {
      client.disconnect();
      child.kill('SIGKILL');
      await child.ended();
      await rm(launch.cwd, { recursive: true, force: true });
    },
  };
}

async function freePort(host: string): Promise<number> {
  const server = createServer().listen(0, host);
  await once(server, 'listening');
  const port = portOf(server);
  server.close();
  await once(server, 'close');
  return port;
}

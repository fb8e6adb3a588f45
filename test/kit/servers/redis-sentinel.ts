// A real redis-sentinel, for comparing responses.

import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import type { Endpoint } from '../../../tools/local-hosts/free-ports.js';
import { startProcess, type Launch } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../wait-for.js';
import { portOf } from '../../unit/net/peers/link-bed.js';

export interface RealProcess {
  readonly host: string;
  readonly port: number;
  stop(): Promise<void>;
}

/** Starts a redis-sentinel on a free port. */
export async function startSentinel(address: string, lines: readonly string[]): Promise<RealProcess> {
  const port = await freePort(address);
  const cwd = await mkdtemp(join(tmpdir(), 'quorate-redis-sentinel-'));
  const file = join(cwd, 'sentinel.conf');
  await writeFile(file, [`bind ${address}`, `port ${port}`, `dir ${cwd}`, ...lines, ''].join('\n'));
  const name = 'redis-sentinel';
  const launch = { name, command: name, args: [file], cwd, logFile: join(cwd, 'sentinel.log') };
  return await start(launch, { address, port });
}

async function start(launch: Launch, { address: host, port }: Endpoint): Promise<RealProcess> {
  const child = await startProcess({ launch, timers });
  const client = new Redis({
    host,
    port,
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

// A real redis-sentinel, for comparing responses.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startProcess } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../wait-for.js';
import { runCommand } from '../run-command.js';

export interface RealSentinel {
  cli(...args: string[]): Promise<string>;
  stop(): Promise<void>;
}

/** Resolves once it responds. */
export async function startSentinel(host: string, port: number, lines: readonly string[] = []): Promise<RealSentinel> {
  const cwd = await mkdtemp(join(tmpdir(), 'quorate-redis-sentinel-'));
  const file = join(cwd, 'sentinel.conf');
  await writeFile(file, [`bind ${host}`, `port ${port}`, `dir ${cwd}`, ...lines, ''].join('\n'));
  const name = 'redis-sentinel';
  const launch = { name, command: name, args: [file], cwd, logFile: join(cwd, 'sentinel.log') };
  const child = await startProcess({ launch, timers });
  const cli = (...args: string[]) => runCommand('redis-cli', ['-h', host, '-p', String(port), ...args]);
  await waitFor(`${name} answers on ${host}:${port}`, async () => (await cli('PING')).startsWith('PONG'));
  return {
    cli,
    async stop() {
      child.kill('SIGKILL');
      await child.ended();
      await rm(cwd, { recursive: true, force: true });
    },
  };
}

// Real redis-server processes for tests.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import { startProcess } from '../../../tools/local-hosts/process-handle.js';
import { prepareRedis } from '../../../tools/local-hosts/redis-process.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { runCommand } from '../run-command.js';
import { waitFor } from '../wait-for.js';
import { freshHost } from './loopback.js';

export interface RedisStart {
  readonly host: string;
  readonly port: number;
  readonly replicaOf?: { readonly host: string; readonly port: number };
  /** Extra redis.conf lines, which override the defaults. */
  readonly args?: readonly string[];
  /** Extra redis-cli options. */
  readonly cliArgs?: readonly string[];
  /** This directory is kept. By default a temporary one is used, and removed when the server stops. */
  readonly dir?: string;
}

export interface RedisProcess {
  readonly pid: number;
  readonly host: string;
  readonly port: number;
  readonly id: ServerId;
  readonly dir: string;
  isAlive(): boolean;
  /** Sends a signal and, if it is fatal, waits for the process to exit. */
  kill(signal: NodeJS.Signals): Promise<void>;
  /** Stops the process and removes its directory. */
  stop(): Promise<void>;
  /** Starts the process again with the same directory. */
  restart(): Promise<void>;
  /**
   * Restarts the process if something else killed it, as systemd does. A monitor kills a server that it cannot
   * fence.
   */
  revive(): Promise<void>;
  /** Writes a snapshot, and throws if the server refuses. */
  save(): Promise<void>;
  cli(...args: string[]): Promise<string>;
  waitForValue(key: string, value: string): Promise<void>;
}

const DEADLY: readonly NodeJS.Signals[] = ['SIGKILL', 'SIGTERM', 'SIGINT'];
const running = new Set<RedisProcess>();

// A test run that is interrupted must not leave servers behind.
process.once('exit', () => {
  for (const server of running) void server.kill('SIGKILL');
});

/** Makes a server start fenced, as after an installation. A former master that returns writable may be killed. */
export const MANAGED = `include ${ROOT}/conf/redis-managed.conf`;

/** Debian's default persistence and replication settings. */
export const DEBIAN_SETTINGS = ['appendonly no', 'save 3600 1 300 100 60 10000', 'repl-diskless-sync-delay 5'];

/** Starts a redis-server with a configuration file in a directory of its own, and waits until it responds. */
export async function startRedis(start: RedisStart): Promise<RedisProcess> {
  const { host, port, replicaOf, args = [] } = start;
  const dir = start.dir ?? (await mkdtemp(join(tmpdir(), 'quorate-redis-')));
  const master = replicaOf === undefined ? null : { address: replicaOf.host, port: replicaOf.port };
  const launch = prepareRedis({ address: host, port, dir, master, lines: ['shutdown-timeout 0', ...args] });
  const child = await startProcess({ launch, timers });
  let isEndedHere = false;

  const server: RedisProcess = {
    get pid() {
      return child.pid();
    },
    host,
    port,
    id: serverId(host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`),
    dir,
    cli: (...words) => askRedis(start, words),
    waitForValue: (key, value) =>
      waitFor(`${key} on ${server.id}`, async () => (await server.cli('GET', key)) === value),
    isAlive: () => child.isAlive(),
    async kill(signal) {
      const isDeadly = DEADLY.includes(signal);
      isEndedHere ||= isDeadly;
      child.kill(signal);
      if (isDeadly) await child.ended();
    },
    async stop() {
      running.delete(server);
      await server.kill('SIGKILL');
      if (start.dir === undefined) await rm(dir, { recursive: true, force: true, maxRetries: 10, retryDelay: 20 });
    },
    async restart() {
      await server.kill('SIGKILL');
      await child.restart();
      isEndedHere = false;
      await awaitAnswer(server);
    },
    async save() {
      // The child of a full sync prevents a save until it is reaped, which may be after the replica is linked.
      await waitFor('no other save', async () => (await server.cli('INFO')).includes('rdb_bgsave_in_progress:0'));
      const reply = await server.cli('SAVE');
      if (reply !== 'OK') throw new Error(`${server.id} cannot save: ${reply}`);
    },
    revive: async () => {
      if (!child.isAlive() && !isEndedHere) await server.restart();
    },
  };
  running.add(server);
  await awaitAnswer(server);
  return server;
}

/** Starts a server on the standard port of an unused loopback address, with these lines in its redis.conf. */
export function freshRedis(...args: readonly string[]): Promise<RedisProcess> {
  return startRedis({ host: freshHost(), port: 6379, args });
}

/** The same for a replica. Does not wait for its link. */
export function freshReplica(replicaOf: RedisProcess, ...args: readonly string[]): Promise<RedisProcess> {
  return startRedis({ host: freshHost(), port: 6379, replicaOf, args });
}

/** `min-replicas-to-write/min-replicas-max-lag` of a server. */
export async function limitsOf(server: RedisProcess): Promise<string> {
  const names = ['min-replicas-to-write', 'min-replicas-max-lag'];
  const replies = await Promise.all(names.map((name) => server.cli('CONFIG', 'GET', name)));
  return replies.map((reply) => reply.split('\n')[1]).join('/');
}

/** For `after` and `afterEach`: stops every server that is still running. */
export async function stopAllRedis(): Promise<void> {
  await Promise.all([...running].map((server) => server.stop()));
}

async function awaitAnswer(server: RedisProcess): Promise<void> {
  await waitFor(`redis-server at ${server.id} answers PING (its log is in ${server.dir})`, async () => {
    return /^(?:PONG|NOAUTH)/.test(await server.cli('PING'));
  });
}

async function askRedis({ host, port, cliArgs = [] }: RedisStart, args: readonly string[]): Promise<string> {
  const output = await runCommand('redis-cli', ['-h', host, '-p', String(port), ...cliArgs, ...args]);
  return output.trimEnd();
}

// A single real RabbitMQ broker, whose durable queues survive a restart.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type Channel } from 'amqplib';
import { startProcess } from '../../../tools/local-hosts/process-handle.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { waitFor } from '../wait-for.js';

export interface RabbitMq {
  readonly url: string;
  stop(): Promise<void>;
  restart(): Promise<void>;
  /** Runs a task on a separate connection to the broker. */
  ask<T>(question: (channel: Channel) => Promise<T>): Promise<T>;
  /** Stops the broker and removes its directory. */
  close(): Promise<void>;
}

/** These are bound on all loopback addresses, so only one broker can run at a time. */
const ERLANG_PORTS = { names: '24369', nodes: '24370' };
const START_TIMEOUT_MS = 90_000;
const STOP_TIMEOUT_MS = 10_000;

/** Listens on the standard port, and resolves once the broker responds. */
export async function startRabbitMq(host: string): Promise<RabbitMq> {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-rabbitmq-'));
  writeFileSync(join(dir, 'rabbitmq.conf'), `listeners.tcp.1 = ${host}:5672\n`);
  writeFileSync(join(dir, 'plugins'), '[].\n');
  const environment = {
    HOME: dir,
    ERL_EPMD_PORT: ERLANG_PORTS.names,
    RABBITMQ_DIST_PORT: ERLANG_PORTS.nodes,
    RABBITMQ_NODENAME: 'quorate@localhost',
    RABBITMQ_MNESIA_BASE: join(dir, 'data'),
    RABBITMQ_LOGS: '-',
    RABBITMQ_CONFIG_FILE: join(dir, 'rabbitmq.conf'),
    RABBITMQ_ENABLED_PLUGINS_FILE: join(dir, 'plugins'),
    RABBITMQ_CONF_ENV_FILE: '/dev/null',
    // Otherwise a wrapper shell would intercept the server's signals.
    RUNNING_UNDER_SYSTEMD: 'true',
  };
  const start = (name: string, command: readonly string[]) => {
    const variables = Object.entries(environment).map(([key, value]) => `${key}=${value}`);
    const args = [...variables, ...command];
    return startProcess({
      launch: { name, command: 'env', args, cwd: dir, logFile: join(dir, `${name}.log`) },
      timers,
    });
  };
  // RabbitMQ would otherwise start its own epmd, and leave it running.
  const names = await start('epmd', ['epmd', '-address', host]);
  const server = await start('rabbitmq', ['/usr/lib/rabbitmq/bin/rabbitmq-server']);
  const url = `amqp://${host}`;
  const ask: RabbitMq['ask'] = async (question) => {
    const connection = await connect(url, { timeout: 1000 });
    connection.on('error', () => undefined);
    try {
      return await question(await connection.createChannel());
    } finally {
      await connection.close();
    }
  };
  const isReady = () => waitFor(`RabbitMQ answers at ${url}`, () => ask(async () => true), START_TIMEOUT_MS);
  const close = async (): Promise<void> => {
    await server.stop(STOP_TIMEOUT_MS);
    await names.stop(STOP_TIMEOUT_MS);
    rmSync(dir, { recursive: true });
  };
  // A broker that is left behind would answer in place of the next one.
  await isReady().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return {
    url,
    ask,
    stop: () => server.stop(STOP_TIMEOUT_MS),
    restart: async () => {
      await server.restart();
      await isReady();
    },
    close,
  };
}

// Publishes events to a durable AMQP topic exchange, with the routing key `GROUP.EVENT`.

import { within, type Timers } from '../../../platform/timers.js';
import { targetOf, type Batch, type Transport } from './channel.js';

export interface AmqpOptions {
  /** `amqp://` or `amqps://`, with the virtual host as its path. */
  readonly url: string;
  readonly password: string | null;
  readonly exchange: string;
  readonly timers: Timers;
}

/** Covers connecting, publishing and confirming. */
const TIMEOUT_MS = 10_000;
const MAX_BATCH_SIZE = 500;

/** An event is delivered once the broker confirms it. Events are rare, so each batch opens a new connection. */
export function createAmqp(options: AmqpOptions): Transport {
  const { timers } = options;
  return {
    isLocal: false,
    collectMs: 0,
    maxBatchSize: MAX_BATCH_SIZE,
    send: (events) => {
      const onTimeout = (): Promise<never> => Promise.reject(new Error(`the broker timed out after ${TIMEOUT_MS} ms`));
      return within({ timers, timeoutMs: TIMEOUT_MS, work: publish(events, options), onTimeout });
    },
  };
}

async function publish(events: Batch, { url, password, exchange }: AmqpOptions): Promise<void> {
  const isSecure = url.startsWith('amqps:');
  const { host, port, user } = targetOf(url, isSecure ? 5671 : 5672);
  // Loaded lazily: most monitors never need it.
  const { connect } = await import('amqplib');
  const connection = await connect(
    {
      protocol: isSecure ? 'amqps' : 'amqp',
      hostname: host,
      port,
      vhost: new URL(url).pathname.slice(1),
      heartbeat: TIMEOUT_MS / 1000,
      ...(user === null ? {} : { username: user, password: password ?? '' }),
    },
    { timeout: TIMEOUT_MS, clientProperties: { connection_name: 'quorate' } },
  );
  // An unhandled error event would crash the process. The promises below report the error.
  connection.on('error', () => undefined);
  try {
    const channel = await connection.createConfirmChannel();
    channel.on('error', () => undefined);
    await channel.assertExchange(exchange, 'topic', { durable: true });
    for (const event of events) {
      channel.publish(exchange, `${event.group}.${event.event}`, Buffer.from(JSON.stringify(event)), {
        persistent: true,
        contentType: 'application/json',
      });
    }
    await channel.waitForConfirms();
  } finally {
    // A failure to close does not affect delivery.
    connection.close().catch(() => undefined);
  }
}

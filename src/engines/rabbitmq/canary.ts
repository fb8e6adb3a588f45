// Tests a node end to end, as a new client: connects, publishes a message, and consumes it.

import { randomUUID } from 'node:crypto';
import type { ChannelModel } from 'amqplib';
import { targetOf, type Endpoint } from '../../platform/endpoint/resolver.js';
import { errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Auth } from '../contract/engine-kind.js';
import type { PreparedTls } from '../http/prepare-tls.js';

export interface CanaryOptions {
  readonly address: Endpoint;
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly vhost: string;
  readonly clientName: string;
  readonly timers: Timers;
}

export class Canary {
  readonly #options: CanaryOptions;
  /** Destroys the connection, which cannot be closed gracefully while an alarm blocks it. */
  #end = new AbortController();
  #sending: Promise<string | null> | null = null;

  constructor(options: CanaryOptions) {
    this.#options = options;
  }

  /** Resolves with the reason for a failure, or null. Never rejects. */
  send(timeoutMs: number): Promise<string | null> {
    return (this.#sending ??= this.#send(timeoutMs).finally(() => void (this.#sending = null)));
  }

  close(): void {
    this.#end.abort();
    this.#end = new AbortController();
  }

  async #send(timeoutMs: number): Promise<string | null> {
    const work = this.#roundTrip().catch(errorMessage);
    const problem = await within({ timers: this.#options.timers, timeoutMs, work, onTimeout: () => LATE });
    this.close();
    return problem?.slice(0, 200) ?? null;
  }

  async #roundTrip(): Promise<string | null> {
    const connection = await this.#connect();
    // Errors also reject the pending call.
    connection.on('error', () => undefined);
    const channel = (await connection.createConfirmChannel()).on('error', () => undefined);
    const { queue } = await channel.assertQueue(`quorate.canary.${randomUUID()}`, { exclusive: true, durable: false });
    const text = randomUUID();
    channel.sendToQueue(queue, Buffer.from(text));
    await channel.waitForConfirms();
    const message = await channel.get(queue, { noAck: true });
    await connection.close();
    return message !== false && String(message.content) === text ? null : 'it was confirmed, but is not in its queue';
  }

  async #connect(): Promise<ChannelModel> {
    const { address, auth, tls, vhost, clientName } = this.#options;
    const { signal } = this.#end;
    const { connect } = await import('amqplib');
    const login = { username: auth?.user ?? 'guest', password: auth?.password ?? 'guest' };
    const { host, port, ...route } = targetOf(address);
    const socket = { ...tls, ...route, signal, noDelay: true, clientProperties: { connection_name: clientName } };
    return connect(
      {
        protocol: tls === null ? 'amqp' : 'amqps',
        hostname: host,
        port,
        vhost: encodeURIComponent(vhost),
        ...login,
      },
      socket,
    );
  }
}

const LATE = 'the confirmation timed out';

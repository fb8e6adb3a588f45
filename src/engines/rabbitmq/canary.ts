import { randomUUID } from 'node:crypto';
import type { ChannelModel, ConfirmChannel } from 'amqplib';
import type { Address } from '../../endpoint/host-port.js';
import { within } from '../../platform/limit.js';
import type { Timers } from '../../platform/timers.js';
import type { Auth } from '../contract/engine-kind.js';
import type { PreparedTls } from '../http/prepare-tls.js';

export interface CanaryOptions {
  readonly address: Address;
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly vhost: string;
  readonly clientName: string;
  readonly timers: Timers;
}

interface Line {
  readonly channel: ConfirmChannel;
  readonly queue: string;
}

/** Sends a message through one node as a client does: it is published, confirmed, and taken from its queue. */
export class Canary {
  readonly #options: CanaryOptions;
  #line: Promise<Line> | null = null;
  /** Destroys the connection. One that is blocked by an alarm cannot be closed in order. */
  #end = new AbortController();

  constructor(options: CanaryOptions) {
    this.#options = options;
  }

  /** Why the message has not come through; null if it has. Never rejects. */
  async send(limitMs: number): Promise<string | null> {
    const isOld = this.#line !== null;
    const work = this.#travel().catch((error: unknown) => (error instanceof Error ? error.message : String(error)));
    const problem = await within({ timers: this.#options.timers, limitMs, work, onLimit: () => LATE });
    if (problem === null) return null;
    this.close();
    // The node may have been restarted since the last message.
    return isOld && problem !== LATE ? this.send(limitMs) : problem.slice(0, 200);
  }

  close(): void {
    this.#end.abort();
    this.#end = new AbortController();
    this.#line = null;
  }

  async #travel(): Promise<string | null> {
    const { channel, queue } = await (this.#line ??= this.#open());
    const text = randomUUID();
    channel.sendToQueue(queue, Buffer.from(text));
    await channel.waitForConfirms();
    const message = await channel.get(queue, { noAck: true });
    return message !== false && String(message.content) === text ? null : 'it was confirmed, but is not in its queue';
  }

  async #open(): Promise<Line> {
    const { address, auth, tls, vhost, clientName } = this.#options;
    const { signal } = this.#end;
    const { connect } = await import('amqplib');
    const login = { username: auth?.user ?? 'guest', password: auth?.password ?? 'guest' };
    const socket = { ...tls, signal, noDelay: true, clientProperties: { connection_name: clientName } };
    const connection: ChannelModel = await connect(
      {
        protocol: tls === null ? 'amqp' : 'amqps',
        hostname: address.host,
        port: address.port,
        vhost: encodeURIComponent(vhost),
        ...login,
      },
      socket,
    );
    // The next message shows each error.
    connection.on('error', () => undefined);
    const channel = (await connection.createConfirmChannel()).on('error', () => undefined);
    const { queue } = await channel.assertQueue(`quorate.canary.${randomUUID()}`, { exclusive: true, durable: false });
    return { channel, queue };
  }
}

const LATE = 'it is not confirmed in time';

// The clients of the scale benchmark: they write to servers, and listen to the monitors' announcements.

import { connect, type Socket } from 'node:net';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { PORTS } from '../../local-hosts/free-ports.js';
import { newRedisClient } from '../../local-hosts/redis-client.js';
import { addressOf, HOSTS, portOf } from './plan.js';

const SET = encodeCommand(['SET', 'key', 'value']);
const PLUS = '+'.charCodeAt(0);
const TICK_MS = 5;

export interface Target {
  readonly host: number;
  readonly group: number;
}

/** Writes to one server, one write at a time. */
class Writer {
  readonly target: Target;
  /** When the first and the latest write were acknowledged, on the shared clock. */
  accepted: { readonly fromMs: number; toMs: number } | null = null;
  /** Writes that got an error, or no reply before the next was due. */
  refused = 0;
  /** When the first write after the latest acknowledgement was sent; null if there is none. */
  unansweredSinceMs: number | null = null;
  #socket: Socket | null = null;
  #isWaiting = false;

  constructor(target: Target) {
    this.target = target;
  }

  write(): void {
    if (this.#isWaiting) return void this.refused++;
    this.#isWaiting = true;
    this.unansweredSinceMs ??= sharedNowMs();
    this.#socket ??= this.#connect();
    this.#socket.write(SET);
  }

  close(): void {
    this.#isWaiting = false;
    this.#socket?.destroy();
  }

  #connect(): Socket {
    const socket = connect({ host: addressOf(this.target.host), port: portOf(this.target.group), noDelay: true });
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      if (this.#isWaiting) this.refused++;
      [this.#socket, this.#isWaiting] = [null, false];
    });
    return socket.on('data', (reply: Buffer) => {
      this.#isWaiting = false;
      if (reply[0] !== PLUS) return void this.refused++;
      const nowMs = sharedNowMs();
      this.accepted ??= { fromMs: nowMs, toMs: nowMs };
      this.accepted.toMs = nowMs;
      this.unansweredSinceMs = null;
    });
  }
}

/** Writes to each target once per period, spread evenly. It does not catch up after a delay. */
export function keepWriting(targets: readonly Target[], periodMs: number) {
  const writers = targets.map((target) => new Writer(target));
  let [due, next] = [0, 0];
  const timer = setInterval(() => {
    for (due += (writers.length * TICK_MS) / periodMs; due >= 1; due--) writers[next++ % writers.length]?.write();
  }, TICK_MS);
  const stop = (): void => {
    clearInterval(timer);
    for (const writer of writers) writer.close();
  };
  return { writers, stop };
}

/** Records when a monitor first announces a new master, by the name of the group. */
export async function hearSwitches(hosts: readonly number[] = HOSTS) {
  const heardMs = new Map<string, number>();
  const clients = hosts.map((host) =>
    newRedisClient({ address: addressOf(host), port: PORTS.resp, connectTimeoutMs: 10_000, commandTimeoutMs: 30_000 }),
  );
  for (const client of clients) {
    client.on('message', (_channel: string, text: string) => {
      const [name = ''] = text.split(' ');
      if (!heardMs.has(name)) heardMs.set(name, sharedNowMs());
    });
    await client.connect();
    await client.subscribe('+switch-master');
  }
  const stop = (): void => {
    for (const client of clients) client.disconnect();
  };
  return { heardMs, stop };
}

// The pub/sub subscriptions of all clients. A pattern is matched against all channels when a client subscribes, which
// is charged to that client's CPU share, so publishing an event needs no matching.

import { bulk, encodeReply } from '../../net/resp-codec/reply.js';
import { isSubscriber, type Client } from './clients.js';
import { compileGlob } from './glob.js';

export type SubscriptionKind = 'channels' | 'patterns';

export class Subscriptions {
  readonly #allChannels: readonly string[];
  readonly #clients = new Set<Client>();
  /** The number of subscribers of each channel and pattern. */
  readonly #counts = { channels: new Map<string, number>(), patterns: new Map<string, number>() };

  constructor(allChannels: readonly string[]) {
    this.#allChannels = allChannels;
  }

  /** The number of subscribers, and of distinct channels and patterns. */
  get size(): Readonly<Record<SubscriptionKind | 'clients', number>> {
    return { clients: this.#clients.size, channels: this.#counts.channels.size, patterns: this.#counts.patterns.size };
  }

  subscribe(client: Client, kind: SubscriptionKind, name: string): void {
    if (client[kind].has(name)) return;
    if (kind === 'channels') client.channels.add(name);
    else client.patterns.set(name, new Set(this.#allChannels.filter(compileGlob(name))));
    this.#count(kind, name, 1);
    this.#clients.add(client);
  }

  unsubscribe(client: Client, kind: SubscriptionKind, name: string): void {
    if (!client[kind].delete(name)) return;
    this.#count(kind, name, -1);
    if (!isSubscriber(client)) this.#clients.delete(client);
  }

  unsubscribeAll(client: Client): void {
    if (!this.#clients.has(client)) return;
    for (const kind of ['channels', 'patterns'] as const) {
      for (const name of client[kind].keys()) this.unsubscribe(client, kind, name);
    }
  }

  /** A client gets one message for the channel, and one for each matching pattern. */
  publish(channel: string, payload: string): void {
    const encode = createMessageEncoder(channel, payload);
    for (const client of this.#clients) {
      if (client.channels.has(channel)) client.push(encode(client, null));
      for (const [pattern, channels] of client.patterns) {
        if (channels.has(channel)) client.push(encode(client, pattern));
      }
    }
  }

  #count(kind: SubscriptionKind, name: string, change: 1 | -1): void {
    const counts = this.#counts[kind];
    const count = (counts.get(name) ?? 0) + change;
    if (count > 0) counts.set(name, count);
    else counts.delete(name);
  }
}

/** Most clients receive identical bytes, so each variant is encoded once. */
function createMessageEncoder(channel: string, payload: string): (client: Client, pattern: string | null) => Buffer {
  const cache = new Map<string, Buffer>();
  return ({ proto }, pattern) => {
    const key = `${proto} ${pattern}`;
    const texts = pattern === null ? ['message', channel, payload] : ['pmessage', pattern, channel, payload];
    const message = cache.get(key) ?? encodeReply({ kind: 'push', items: texts.map(bulk) }, proto);
    cache.set(key, message);
    return message;
  };
}

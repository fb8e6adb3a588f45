import { bulk, encodeReply } from '../../../net/resp-codec/reply.js';
import type { Client } from './client.js';
import { compileGlob } from './glob.js';

export type SubscriptionKind = 'channels' | 'patterns';

/** The subscriptions of all clients. */
export interface Subscriptions {
  subscribe(client: Client, kind: SubscriptionKind, name: string): void;
  unsubscribe(client: Client, kind: SubscriptionKind, name: string): void;
  /** Removes the subscriptions of a client that has disconnected. */
  leave(client: Client): void;
  /** Sends the event to every subscriber of the channel, and to those of each matching pattern. */
  publish(channel: string, payload: string): void;
  /** The number of subscribers, and of different channels and patterns. */
  readonly size: Readonly<Record<SubscriptionKind | 'clients', number>>;
}

/**
 * A pattern is compared with all channels when a client subscribes, in the time of that client. Nothing is compared
 * when an event is published.
 */
export function createSubscriptions(allChannels: readonly string[]): Subscriptions {
  const clients = new Set<Client>();
  const names = { channels: createTally(), patterns: createTally() };

  const unsubscribe = (client: Client, kind: SubscriptionKind, name: string): void => {
    if (!client[kind].delete(name)) return;
    names[kind].remove(name);
    if (client.channels.size + client.patterns.size === 0) clients.delete(client);
  };
  return {
    subscribe: (client, kind, name) => {
      if (client[kind].has(name)) return;
      if (kind === 'channels') client.channels.add(name);
      else client.patterns.set(name, new Set(allChannels.filter(compileGlob(name))));
      names[kind].add(name);
      clients.add(client);
    },
    unsubscribe,
    leave: (client) => {
      if (!clients.has(client)) return;
      for (const kind of ['channels', 'patterns'] as const) {
        for (const name of client[kind].keys()) unsubscribe(client, kind, name);
      }
    },
    publish: (channel, payload) => {
      const encode = createMessageEncoder(channel, payload);
      for (const client of clients) {
        if (client.channels.has(channel)) client.tell(encode(client, null));
        for (const [pattern, channels] of client.patterns) {
          if (channels.has(channel)) client.tell(encode(client, pattern));
        }
      }
    },
    get size() {
      return { clients: clients.size, channels: names.channels.size(), patterns: names.patterns.size() };
    },
  };
}

/** Most clients get the same bytes, so these are made only once. */
function createMessageEncoder(channel: string, payload: string): (client: Client, pattern: string | null) => Buffer {
  const made = new Map<string, Buffer>();
  return ({ proto }, pattern) => {
    const key = `${proto} ${pattern}`;
    const texts = pattern === null ? ['message', channel, payload] : ['pmessage', pattern, channel, payload];
    const message = made.get(key) ?? encodeReply({ kind: 'push', items: texts.map(bulk) }, proto);
    made.set(key, message);
    return message;
  };
}

/** Counts how many clients have each name. */
function createTally() {
  const counts = new Map<string, number>();
  return {
    add: (name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1),
    remove: (name: string): void => {
      const left = (counts.get(name) ?? 0) - 1;
      if (left > 0) counts.set(name, left);
      else counts.delete(name);
    },
    size: (): number => counts.size,
  };
}

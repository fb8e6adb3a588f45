// The pub/sub commands, through which clients subscribe to events.

import { bulk, error, integer, NULL, type Reply } from '../../net/resp-codec/reply.js';
import { quotaOf, type Client } from './clients.js';
import type { SubscriptionKind } from './subscriptions.js';
import type { Call, Command, Result } from './command.js';

export const PUBSUB_COMMANDS: readonly Command[] = [
  { name: 'publish', arity: 3, access: 'admin', run: publishHello },
  {
    name: 'subscribe',
    arity: -2,
    access: 'public',
    isForSubscribers: true,
    run: (call) => subscribe(call, 'channels'),
  },
  {
    name: 'psubscribe',
    arity: -2,
    access: 'public',
    isForSubscribers: true,
    run: (call) => subscribe(call, 'patterns'),
  },
  {
    name: 'unsubscribe',
    arity: -1,
    access: 'public',
    isForSubscribers: true,
    run: (call) => unsubscribe(call, 'channels'),
  },
  {
    name: 'punsubscribe',
    arity: -1,
    access: 'public',
    isForSubscribers: true,
    run: (call) => unsubscribe(call, 'patterns'),
  },
];

const HELLO_CHANNEL = '__sentinel__:hello';

/** Replies as Redis Sentinel does, and discards the message. */
function publishHello({ args }: Call): Reply {
  if (args[1] !== HELLO_CHANNEL) return error('ERR Only HELLO messages are accepted by Sentinel instances.');
  return integer(1);
}

function subscribe({ client, args, context }: Call, kind: SubscriptionKind): Result {
  const names = args.slice(1);
  const { maxSubscriptions, maxNameLength } = quotaOf(client);
  const isTooLong = names.some((name) => name.length > maxNameLength);
  if (isTooLong || subscriptionCount(client) + names.length > maxSubscriptions) {
    context.limits.reach('subscriptions', client.address);
    if (isTooLong) return error('ERR channel name is too long');
    return error(
      `ERR too many subscriptions: the maximum is ${maxSubscriptions}. Use PSUBSCRIBE * to receive all events`,
    );
  }
  for (const name of names) {
    context.subscriptions.subscribe(client, kind, name);
    confirm(client, kind === 'channels' ? 'subscribe' : 'psubscribe', bulk(name));
  }
  return null;
}

/** Without arguments, removes all subscriptions of that kind. */
function unsubscribe({ client, args, context }: Call, kind: SubscriptionKind): Result {
  const replyKind = kind === 'channels' ? 'unsubscribe' : 'punsubscribe';
  const names = args.length > 1 ? args.slice(1) : [...client[kind].keys()];
  for (const name of names) {
    context.subscriptions.unsubscribe(client, kind, name);
    confirm(client, replyKind, bulk(name));
  }
  if (names.length === 0) confirm(client, replyKind, NULL);
  return null;
}

function confirm(client: Client, replyKind: string, name: Reply): void {
  client.send({ kind: 'push', items: [bulk(replyKind), name, integer(subscriptionCount(client))] });
}

function subscriptionCount(client: Client): number {
  return client.channels.size + client.patterns.size;
}

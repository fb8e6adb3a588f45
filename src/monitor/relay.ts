// Lets a monitor probe a remote server through that server's local monitor.

import * as z from 'zod/mini';
import { hostOf, type MonitorId, type ServerId } from '../../sentinel/index.js';
import type { Relay } from '../engines/contract/engine-kind.js';
import type { TopicMessage } from '../net/peers/message-codec.js';
import { within, type Timers } from '../platform/timers.js';

export interface RelaysOptions {
  readonly timers: Timers;
  /** The group's currently linked peers. */
  readonly linkedIn: (group: string) => readonly MonitorId[];
  readonly send: (to: MonitorId, message: TopicMessage) => void;
}

export interface Relays {
  of(group: string): Relay;
  /** Ignores messages of other topics. */
  receive(from: MonitorId, message: TopicMessage): void;
}

const bodySchema = z.object({ id: z.int(), answer: z.optional(z.unknown()) });

export function createRelays({ timers, linkedIn, send }: RelaysOptions): Relays {
  const handlers = new Map<string, () => Promise<unknown>>();
  const waiting = new Map<number, { readonly localMonitor: MonitorId; readonly resolve: (answer: unknown) => void }>();
  let lastId = 0;
  const ask = (group: string, server: ServerId, timeoutMs: number): Promise<unknown> => {
    const localMonitor = linkedIn(group).find((monitor) => hostOf(monitor) === hostOf(server));
    if (localMonitor === undefined) return Promise.resolve(null);
    const id = (lastId += 1);
    const work = new Promise((resolve) => waiting.set(id, { localMonitor, resolve }));
    send(localMonitor, { group, topic: 'probe', body: { id } });
    return within({ timers, timeoutMs, work, onTimeout: () => null }).finally(() => waiting.delete(id));
  };
  return {
    of: (group) => ({
      ask: (server, timeoutMs) => ask(group, server, timeoutMs),
      serve: (answer) => void handlers.set(group, answer),
    }),
    receive: (from, { group, topic, body }) => {
      const { id, answer } = (topic === 'probe' || topic === 'probed' ? bodySchema.safeParse(body).data : null) ?? {};
      if (id === undefined) return;
      if (topic === 'probe') {
        const reply = (state: unknown) => send(from, { group, topic: 'probed', body: { id, answer: state } });
        void handlers.get(group)?.().then(reply);
      } else if (waiting.get(id)?.localMonitor === from) waiting.get(id)?.resolve(answer);
    },
  };
}

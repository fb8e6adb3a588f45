// Runs a delivery for each group and channel, persists their progress, and exchanges it with the peers.

import * as z from 'zod/mini';
import type { MonitorId, Note } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { ChannelDocument, ChannelTest } from '../../api/notifications.js';
import type { EventHistory } from '../history/event-history.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { textSchema, timeMsSchema } from '../../platform/values/schemas.js';
import { messageOf, problemText, type Channel } from './channels/channel.js';
import { Delivery, type Report } from './delivery.js';
import { doneSchema, type ProgressFile } from './progress-file.js';

export interface Notifier {
  states(group: string): readonly ChannelDocument[];
  /** One note for each failing channel. */
  notes(group: string): readonly Note[];
  /** Sends `sample` on every channel immediately. */
  test(sample: EventDocument): Promise<readonly ChannelTest[]>;
  /** Call when a peer connects. */
  greet(peer: MonitorId): void;
  receive(from: MonitorId, group: string, body: unknown): void;
  close(): Promise<void>;
}

export interface NotifierOptions {
  readonly channels: readonly Channel[];
  readonly groups: readonly string[];
  readonly self: MonitorId;
  readonly history: Pick<EventHistory, 'entries' | 'events' | 'listen'>;
  readonly file: ProgressFile;
  readonly isLive: (group: string, monitor: MonitorId) => boolean;
  readonly send: (to: MonitorId | 'all', group: string, body: Message) => void;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
}

export interface Message extends Report {
  readonly channel: string;
}

const messageSchema: z.ZodMiniType<Message> = z.object({
  channel: z.string(),
  done: doneSchema,
  lastSentUnixMs: z.nullable(timeMsSchema),
  problem: z.nullable(textSchema),
  isFailing: z.boolean(),
});

const TEST_TIMEOUT_MS = 30_000;

/** Delivery starts after a few seconds. */
export function createNotifier(options: NotifierOptions): Notifier {
  const { channels, groups, history, file, log, send, timers } = options;
  const limitedLog = new RateLimitedLog({ log, timers });
  const start = (group: string, channel: Channel): Delivery => {
    const delivery = new Delivery({
      ...options,
      group,
      channel,
      done: file.done[group]?.[channel.name] ?? null,
      onAttempt: () => {
        const report = delivery.report();
        send('all', group, { channel: channel.name, ...report });
        file.save(allDone);
        const fields = { group, channel: channel.name, reason: report.problem };
        if (report.problem !== null) limitedLog.warnOnceAMinute(channel.name, fields, 'cannot send notifications');
      },
    });
    return delivery;
  };
  /** By group, then by channel name. */
  const deliveries = new Map(
    groups.map((group) => [group, new Map(channels.map((channel) => [channel.name, start(group, channel)]))]),
  );
  const deliveriesOf = (group: string): readonly Delivery[] => [...(deliveries.get(group)?.values() ?? [])];
  const allDone = () => objectOf(deliveries, (ofGroup) => objectOf(ofGroup, (delivery) => delivery.report().done));
  const stopListening = history.listen(({ group }) => deliveries.get(group)?.forEach((delivery) => delivery.wake()));
  const testChannel = async (channel: Channel, sample: EventDocument): Promise<ChannelTest> => {
    const work = channel.send([messageOf(sample, () => [])]).then(() => null, problemText);
    const onTimeout = (): string => `timed out after ${TEST_TIMEOUT_MS} ms`;
    return { channel: channel.name, problem: await within({ timers, timeoutMs: TEST_TIMEOUT_MS, work, onTimeout }) };
  };
  return {
    states: (group) => deliveriesOf(group).map((delivery) => delivery.state()),
    notes: (group) => deliveriesOf(group).flatMap((delivery) => delivery.notes()),
    test: (sample) => Promise.all(channels.map((channel) => testChannel(channel, sample))),
    greet: (peer) => {
      for (const [group, ofGroup] of deliveries) {
        for (const [channel, delivery] of ofGroup) {
          delivery.forget(peer);
          send(peer, group, { channel, ...delivery.report() });
        }
      }
    },
    receive: (from, group, body) => {
      const message = messageSchema.safeParse(body);
      if (message.success) deliveries.get(group)?.get(message.data.channel)?.learn(from, message.data);
    },
    close: async () => {
      stopListening();
      for (const ofGroup of deliveries.values()) for (const delivery of ofGroup.values()) delivery.close();
      if (channels.length > 0) file.save(allDone);
      await file.close();
    },
  };
}

function objectOf<T, U>(map: ReadonlyMap<string, T>, valueOf: (item: T) => U): Readonly<Record<string, U>> {
  return Object.fromEntries([...map].map(([key, item]) => [key, valueOf(item)]));
}

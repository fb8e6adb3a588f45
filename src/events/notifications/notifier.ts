// Runs a delivery for each group and channel, persists their progress, and exchanges it with the peers.

import * as z from 'zod/mini';
import type { MonitorId, Note } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { ChannelDocument, ChannelTest } from '../../api/notifications.js';
import type { EventHistory } from '../history/event-history.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Log } from '../../platform/log.js';
import { createSemaphore } from '../../platform/mutex.js';
import { Pacer } from '../../platform/pacer.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import { textSchema, timeMsSchema } from '../../platform/values/schemas.js';
import { messageOf, problemText, type Channel } from './channels/channel.js';
import { Delivery, type Report } from './delivery.js';
import { doneSchema, type AllDone, type ProgressFile } from './progress-file.js';

export interface Notifier {
  states(group: string): readonly ChannelDocument[];
  /** One note for each failing channel. */
  notes(group: string): readonly Note[];
  /** Sends `sample` on every channel immediately. */
  test(sample: EventDocument): Promise<readonly ChannelTest[]>;
  /** Changes the groups or the channels. A channel of the same name continues where the previous one stopped. */
  update(changed: Partial<Pick<NotifierOptions, 'groups' | 'channels'>>): void;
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
  /** The sender has just started this delivery, and asks for the report of the receiver. */
  readonly isNew?: true | undefined;
}

const messageSchema: z.ZodMiniType<Message> = z.object({
  channel: z.string(),
  done: doneSchema,
  lastSentUnixMs: z.nullable(timeMsSchema),
  problem: z.nullable(textSchema),
  isFailing: z.boolean(),
  isNew: z.optional(z.literal(true)),
});

const TEST_TIMEOUT_MS = 30_000;
/** On one channel. Each attempt takes a process or a connection, and all groups may have events at the same time. */
const MAX_CONCURRENT_SENDS = 16;
const REPORTS_PER_PERIOD = 200;

/** Delivery starts after a few seconds. */
export function createNotifier(options: NotifierOptions): Notifier {
  return new Deliveries(options);
}

class Deliveries implements Notifier {
  readonly #options: NotifierOptions;
  readonly #limitedLog: RateLimitedLog;
  readonly #stopListening: () => void;
  readonly #pacer: Pacer;
  #channels: readonly Channel[];
  /** The same channels, limited for the deliveries. A test does not wait behind those. */
  #limited: readonly Channel[];
  /** By group, then by channel name. */
  #all: ReadonlyMap<string, ReadonlyMap<string, Delivery>>;

  constructor(options: NotifierOptions) {
    this.#options = options;
    this.#limitedLog = new RateLimitedLog(options);
    this.#pacer = new Pacer(options.timers, REPORTS_PER_PERIOD);
    this.#channels = options.channels;
    this.#limited = options.channels.map(limited);
    this.#all = new Map(options.groups.map((group) => [group, this.#start(group, options.file.done)]));
    this.#stopListening = options.history.listen(({ group }) => this.#of(group).forEach((each) => each.wake()));
  }

  states(group: string): readonly ChannelDocument[] {
    return this.#of(group).map((delivery) => delivery.state());
  }

  notes(group: string): readonly Note[] {
    return this.#of(group).flatMap((delivery) => delivery.notes());
  }

  test(sample: EventDocument): Promise<readonly ChannelTest[]> {
    const { timers } = this.#options;
    const onTimeout = (): string => `timed out after ${TEST_TIMEOUT_MS} ms`;
    const tests = this.#channels.map(async (channel) => {
      const work = channel.send([messageOf(sample, () => [])]).then(() => null, problemText);
      return { channel: channel.name, problem: await within({ timers, timeoutMs: TEST_TIMEOUT_MS, work, onTimeout }) };
    });
    return Promise.all(tests);
  }

  update({ groups = [...this.#all.keys()], channels }: Parameters<Notifier['update']>[0]): void {
    const [before, done] = [this.#all, this.#done()];
    const names = new Set(groups);
    const keptOf = (group: string) => (channels === undefined && names.has(group) ? before.get(group) : undefined);
    for (const group of before.keys()) if (keptOf(group) === undefined) this.#of(group).forEach((each) => each.close());
    if (channels !== undefined) [this.#channels, this.#limited] = [channels, channels.map(limited)];
    this.#all = new Map(groups.map((group) => [group, keptOf(group) ?? this.#start(group, done)]));
    for (const [group, ofGroup] of this.#all) {
      if (ofGroup === before.get(group)) continue;
      for (const [channel, each] of ofGroup)
        this.#pacer.run(`all ${group} ${channel}`, () =>
          this.#options.send('all', group, { channel, ...each.report(), isNew: true }),
        );
    }
  }

  greet(peer: MonitorId): void {
    for (const [group, ofGroup] of this.#all) {
      for (const [channel, delivery] of ofGroup) {
        delivery.forget(peer);
        this.#pacer.run(`${peer} ${group} ${channel}`, () =>
          this.#options.send(peer, group, { channel, ...delivery.report() }),
        );
      }
    }
  }

  receive(from: MonitorId, group: string, body: unknown): void {
    const message = messageSchema.safeParse(body).data;
    const delivery = message && this.#all.get(group)?.get(message.channel);
    if (message === undefined || delivery === undefined) return;
    delivery.learn(from, message);
    if (message.isNew === true) this.#options.send(from, group, { channel: message.channel, ...delivery.report() });
  }

  async close(): Promise<void> {
    const { file } = this.#options;
    this.#stopListening();
    this.#pacer.close();
    for (const group of this.#all.keys()) this.#of(group).forEach((delivery) => delivery.close());
    if (this.#channels.length > 0) file.save(() => this.#done());
    await file.close();
  }

  #start(group: string, progress: AllDone): ReadonlyMap<string, Delivery> {
    const started = this.#limited.map((channel) => {
      const done = progress[group]?.[channel.name] ?? null;
      const onAttempt = (): void => this.#onAttempt(group, channel.name, delivery.report());
      const delivery: Delivery = new Delivery({ ...this.#options, group, channel, done, onAttempt });
      return [channel.name, delivery] as const;
    });
    return new Map(started);
  }

  #onAttempt(group: string, channel: string, report: Report): void {
    this.#options.send('all', group, { channel, ...report });
    this.#options.file.save(() => this.#done());
    if (report.problem !== null)
      this.#limitedLog.warnOnceAMinute(
        channel,
        { group, channel, reason: report.problem },
        'cannot send notifications',
      );
  }

  #of(group: string): readonly Delivery[] {
    return [...(this.#all.get(group)?.values() ?? [])];
  }

  #done(): AllDone {
    return objectOf(this.#all, (ofGroup) => objectOf(ofGroup, (delivery) => delivery.report().done));
  }
}

function limited(channel: Channel): Channel {
  const whenFree = createSemaphore(MAX_CONCURRENT_SENDS);
  return { ...channel, send: (messages) => whenFree(() => channel.send(messages)) };
}

function objectOf<T, U>(map: ReadonlyMap<string, T>, valueOf: (item: T) => U): Readonly<Record<string, U>> {
  return Object.fromEntries([...map].map(([key, item]) => [key, valueOf(item)]));
}

// Delivers one group's events on one channel, in order and at least once. Unless the channel is local, one monitor
// sends on behalf of all.

import type { MonitorId, Note } from '../../../sentinel/index.js';
import type { ChannelDocument } from '../../api/notifications.js';
import type { EventDocument } from '../../api/event.js';
import type { Entry } from '../history/event-list.js';
import type { EventHistory } from '../history/event-history.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { messageOf, problemText, type Channel } from './channels/channel.js';
import { merged, review, withDone, type Done } from './pending.js';
import { createSenders, type Attempts, type Senders } from './senders.js';

/** The channel state that a monitor shares with its peers. */
export interface Report extends Attempts {
  readonly done: Done;
}

export interface DeliveryOptions {
  readonly group: string;
  readonly channel: Channel;
  readonly self: MonitorId;
  /** The saved progress. Null on first use, in which case earlier events are not sent. */
  readonly done: Done | null;
  readonly history: Pick<EventHistory, 'entries' | 'events'>;
  readonly isLive: (group: string, monitor: MonitorId) => boolean;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly onAttempt: () => void;
}

/** The wait for peer reports after startup: the peers may already have sent everything. */
const SETTLE_MS = 3000;
/**
 * The wait for concurrent events from peers. It also keeps notifications from slowing down the failover that caused
 * them.
 */
const ARRIVAL_MS = 1000;
/** While events keep arriving, the batching delay doubles after each batch, up to this maximum. */
const MAX_WAIT_MS = 600_000;
/** The bounds of the exponential backoff. */
const RETRY_MS = { min: 1000, max: 60_000 };
/** Consecutive failures after which another monitor takes over. */
const FAILURES_TO_PASS_ON = 3;
/** How often to recheck events that another monitor is due to send. */
const POLL_MS = 5000;

export class Delivery {
  readonly #options: DeliveryOptions;
  readonly #senders: Senders;
  #done: Done;
  #attempts: Attempts = { lastSentUnixMs: null, problem: null, isFailing: false };
  #failures = 0;
  #collectMs: number;
  /** Entries above this number wait for earlier ones that may be in flight from peers. */
  #readyUpTo = 0;
  /** Null if no step is scheduled. */
  #cancelStep: Cancel | null = null;
  #isSending = false;
  #isClosed = false;

  constructor(options: DeliveryOptions) {
    const { channel, done, group, isLive, nowUnixMs, self, timers } = options;
    this.#options = options;
    this.#senders = createSenders({
      self,
      isLocal: channel.isLocal,
      isLive: (monitor) => isLive(group, monitor),
      nowMs: () => timers.nowMs(),
    });
    this.#done = done ?? { upTo: {}, since: nowUnixMs() };
    this.#collectMs = channel.collectMs;
    this.#after(SETTLE_MS, () => this.#poll());
  }

  /** Call when new events arrive. */
  wake(): void {
    this.#after(this.#collectMs, () => this.#gather());
  }

  /** Merges the report of a peer that has the same channel. */
  learn(from: MonitorId, { done, ...attempts }: Report): void {
    this.#senders.note(from, attempts);
    if (!this.#options.channel.isLocal) this.#done = merged(this.#done, done);
  }

  /** Call when a peer reconnects: it may no longer have the channel. */
  forget(monitor: MonitorId): void {
    this.#senders.forget(monitor);
  }

  report(): Report {
    return { ...this.#attempts, done: this.#done };
  }

  state(): ChannelDocument {
    const { channel } = this.#options;
    const lastSentUnixMs = this.#senders.lastSentUnixMs();
    return {
      channel: channel.name,
      pending: this.#pending(Number.POSITIVE_INFINITY).length,
      sender: channel.isLocal ? null : this.#senders.chosen(),
      last_sent_at: lastSentUnixMs === null ? null : isoTime(lastSentUnixMs),
      problem: this.#senders.problem(),
    };
  }

  notes(): readonly Note[] {
    const failing = this.#senders.failing();
    return failing === null ? [] : [{ kind: 'channelFailing', channel: this.#options.channel.name, ...failing }];
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelStep?.();
  }

  #after(ms: number, step: () => void): void {
    if (this.#cancelStep !== null || this.#isSending || this.#isClosed) return;
    this.#cancelStep = this.#options.timers.after(ms, () => {
      this.#cancelStep = null;
      step();
    });
  }

  #gather(): void {
    const { group, history } = this.#options;
    this.#readyUpTo = history.entries(group).at(-1)?.number ?? 0;
    this.#after(ARRIVAL_MS, () => this.#poll());
  }

  #poll(): void {
    const { channel, self } = this.#options;
    const pending = this.#pending(channel.maxBatchSize);
    const [first, ...others] = pending.filter(({ number }) => number <= this.#readyUpTo);
    if (pending.length === 0) this.#collectMs = channel.collectMs;
    else if (first === undefined) this.#gather();
    else if (!channel.isLocal && this.#senders.chosen() !== self) this.#after(POLL_MS, () => this.#poll());
    else void this.#send([first, ...others]);
  }

  #pending(max: number): readonly Entry[] {
    const { channel, group, history } = this.#options;
    const wants = (event: EventDocument): boolean => channel.wants(event);
    const { pending, done } = review(history.entries(group), { done: this.#done, wants, max });
    this.#done = done;
    return pending;
  }

  async #send([first, ...others]: readonly [Entry, ...Entry[]]): Promise<void> {
    const { channel, group, history, onAttempt, self } = this.#options;
    const toMessage = ({ event }: Entry) => messageOf(event, () => history.events(group));
    this.#isSending = true;
    const problem = await channel.send([toMessage(first), ...others.map(toMessage)]).then(() => null, problemText);
    this.#isSending = false;
    const pauseMs = problem === null ? this.#succeed([first, ...others]) : this.#fail(problem);
    this.#senders.note(self, this.#attempts);
    onAttempt();
    this.#after(pauseMs, () => this.#poll());
  }

  /** Returns the delay before the next attempt, in ms. */
  #succeed(sent: readonly Entry[]): number {
    this.#done = withDone(this.#done, sent);
    this.#failures = 0;
    this.#attempts = { lastSentUnixMs: this.#options.nowUnixMs(), problem: null, isFailing: false };
    this.#collectMs = Math.min(2 * this.#collectMs, MAX_WAIT_MS);
    return this.#collectMs;
  }

  /** Returns the delay before the next attempt, in ms. */
  #fail(problem: string): number {
    this.#failures += 1;
    this.#attempts = { ...this.#attempts, problem, isFailing: this.#failures >= FAILURES_TO_PASS_ON };
    return Math.min(RETRY_MS.min * 2 ** (this.#failures - 1), RETRY_MS.max);
  }
}

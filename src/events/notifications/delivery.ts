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

/** What a monitor tells the others about a channel. */
export interface Report extends Attempts {
  readonly done: Done;
}

export interface DeliveryOptions {
  readonly group: string;
  readonly channel: Channel;
  readonly self: MonitorId;
  /** From the last run; null at the first start: older events are not sent. */
  readonly done: Done | null;
  readonly history: Pick<EventHistory, 'entries' | 'events'>;
  readonly isLive: (group: string, monitor: MonitorId) => boolean;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  /** To be called after each attempt. */
  readonly onAttempt: () => void;
}

/** After the start the others are heard first: they may have sent everything already. In ms. */
const SETTLE_MS = 3000;
/**
 * Before events are sent, the reports of other monitors about the same time have this time to arrive, in ms. Then a
 * failover is over, too, which must not wait for its own messages.
 */
const ARRIVAL_MS = 1000;
/** While there are always new events, the wait is doubled after each sending, up to this time, in ms. */
const MAX_WAIT_MS = 600_000;
/** Pause after a failed attempt, in ms. Each further failure doubles it. */
const RETRY_MS = { min: 1000, max: 60_000 };
/** After so many failures another monitor sends. */
const FAILURES_TO_PASS_ON = 3;
/** While events wait for another monitor, this one looks again after this time, in ms. */
const POLL_MS = 5000;

/** Sends the events of one group on one channel: each at least once, in order, and by one monitor for all. */
export class Delivery {
  readonly #options: DeliveryOptions;
  readonly #senders: Senders;
  #done: Done;
  #attempts: Attempts = { lastSentUnixMs: null, problem: null, isFailing: false };
  #failures = 0;
  #collectMs: number;
  /** Later events wait for earlier ones that may be on their way from other monitors. */
  #readyUpTo = 0;
  /** Ends the wait for the next step; null while there is none. */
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

  /** To be called after new events. */
  wake(): void {
    this.#after(this.#collectMs, () => this.#gather());
  }

  /** Takes the report of another monitor that has the same channel. */
  learn(from: MonitorId, { done, ...attempts }: Report): void {
    this.#senders.note(from, attempts);
    if (!this.#options.channel.isLocal) this.#done = merged(this.#done, done);
  }

  /** To be called when a monitor has a new link: it may not have the channel any more. */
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
      waiting: this.#pending(Number.POSITIVE_INFINITY).length,
      sender: channel.isLocal ? null : this.#senders.chosen(),
      last_sent_at: lastSentUnixMs === null ? null : isoTime(lastSentUnixMs),
      problem: this.#senders.problem(),
    };
  }

  /** For the table of the group: who cannot send. */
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

  /** Returns how long to wait before the next attempt, in ms. */
  #succeed(sent: readonly Entry[]): number {
    this.#done = withDone(this.#done, sent);
    this.#failures = 0;
    this.#attempts = { lastSentUnixMs: this.#options.nowUnixMs(), problem: null, isFailing: false };
    this.#collectMs = Math.min(2 * this.#collectMs, MAX_WAIT_MS);
    return this.#collectMs;
  }

  /** Returns how long to wait before the next attempt, in ms. */
  #fail(problem: string): number {
    this.#failures += 1;
    this.#attempts = { ...this.#attempts, problem, isFailing: this.#failures >= FAILURES_TO_PASS_ON };
    return Math.min(RETRY_MS.min * 2 ** (this.#failures - 1), RETRY_MS.max);
  }
}

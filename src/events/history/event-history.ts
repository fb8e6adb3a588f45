import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { Log } from '../../platform/log.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { countSchema } from '../../platform/values/schemas.js';
import { entrySchema, createEventList, type Entry, type EventList, type Known } from './event-list.js';
import type { EventFile } from './event-file.js';

export interface EventHistoryOptions {
  readonly file: EventFile;
  readonly monitor: MonitorId;
  readonly groups: readonly string[];
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
  /** Sends to one monitor, or to all that are linked. */
  readonly send: (to: MonitorId | 'all', group: string, body: Message) => void;
}

/** What two histories tell each other. */
export type Message =
  /**
   * What the sender knows. A monitor that knows more answers with the next entries. One that knows less sends this
   * message back.
   */
  | { readonly kind: 'known'; readonly known: Known }
  /** In the order of their numbers. */
  | { readonly kind: 'entries'; readonly entries: readonly unknown[] };

const messageSchema: z.ZodMiniType<Message> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('known'), known: z.record(z.string(), countSchema) }),
  z.object({ kind: z.literal('entries'), entries: z.array(z.unknown()) }),
]);

/**
 * Disk and other monitors get new events only after this time, in ms. Then a failover is over, which must not wait for
 * its own history.
 */
const DELAY_MS = 250;
/** Characters of the entries in one message. More would delay the heartbeats on a slow line. */
const BATCH_CHARACTERS = 16_384;

/**
 * What happened to the groups of this monitor, as all their monitors report it. Each monitor keeps all events, and gets
 * those that it missed from the others.
 */
export class EventHistory {
  readonly #options: EventHistoryOptions;
  readonly #lists: ReadonlyMap<string, EventList>;
  readonly #listeners = new Set<(event: EventDocument) => void>();
  readonly #limitedLog;
  /** Entries that are not on disk yet, and of which the others have not heard. */
  #unflushed: Entry[] = [];
  #cancelFlush: Cancel = () => undefined;

  constructor(options: EventHistoryOptions) {
    this.#options = options;
    this.#limitedLog = new RateLimitedLog(options);
    this.#lists = new Map(options.groups.map((group) => [group, createEventList()]));
    for (const entry of options.file.entries) this.#lists.get(entry.event.group)?.add(entry);
  }

  /** Adds an event of this monitor. */
  add(event: EventDocument): void {
    const { monitor, nowUnixMs } = this.#options;
    const last = this.#lists.get(event.group)?.known()[monitor] ?? 0;
    this.#take({ number: Math.max(last + 1, nowUnixMs()), event });
  }

  /** The events of a group, oldest first. */
  events(group: string): readonly EventDocument[] {
    return this.#lists.get(group)?.events() ?? [];
  }

  /** The same as they came: a change of the table is there once for each monitor. In the order of their numbers. */
  entries(group: string): readonly Entry[] {
    return this.#lists.get(group)?.entries() ?? [];
  }

  /** To be called when there is a new link to this monitor: asks it for the events that are missing here. */
  greet(peer: MonitorId): void {
    for (const group of this.#lists.keys()) this.#sendKnown(peer, group);
  }

  /** Takes a message of the history of another monitor. */
  receive(from: MonitorId, group: string, body: unknown): void {
    const list = this.#lists.get(group);
    // The other monitor may have more groups.
    if (list === undefined) return;
    const message = messageSchema.safeParse(body);
    if (!message.success) return this.#refuse(from);
    if (message.data.kind === 'entries') return this.#receiveEntries(from, group, message.data.entries);
    const { known } = message.data;
    const entries = nextBatch(list, known);
    if (entries.length > 0) this.#options.send(from, group, { kind: 'entries', entries });
    if (isBehind(list.known(), known)) this.#sendKnown(from, group);
  }

  /** Calls back for every new event, also for those of other monitors. Returns a function that stops listening. */
  listen(listener: (event: EventDocument) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#cancelFlush();
    this.#flush();
    await this.#options.file.close();
  }

  #receiveEntries(from: MonitorId, group: string, entries: readonly unknown[]): void {
    let isNew = false;
    for (const each of entries) {
      const entry = entrySchema.safeParse(each);
      if (!entry.success || entry.data.event.group !== group) this.#refuse(from);
      else if (this.#take(entry.data)) isNew = true;
    }
    // There may be more.
    if (isNew) this.#sendKnown(from, group);
  }

  #refuse(peer: MonitorId): void {
    this.#limitedLog.warnOnceAMinute(peer, { peer }, 'invalid events from a peer');
  }

  /** False if the event is known. */
  #take(entry: Entry): boolean {
    if (this.#lists.get(entry.event.group)?.add(entry) !== true) return false;
    if (this.#unflushed.length === 0) this.#cancelFlush = this.#options.timers.after(DELAY_MS, () => this.#flush());
    this.#unflushed.push(entry);
    for (const listener of this.#listeners) listener(entry.event);
    return true;
  }

  #flush(): void {
    if (this.#unflushed.length === 0) return;
    const all = () => [...this.#lists.values()].flatMap((list) => list.entries());
    this.#options.file.append(this.#unflushed, all);
    const groups = new Set(this.#unflushed.map(({ event }) => event.group));
    this.#unflushed = [];
    for (const group of groups) this.#sendKnown('all', group);
  }

  #sendKnown(to: MonitorId | 'all', group: string): void {
    this.#options.send(to, group, { kind: 'known', known: this.#lists.get(group)?.known() ?? {} });
  }
}

/** The first entries that the other monitor does not know, as many as one message may have. */
function nextBatch(list: EventList, known: Known): readonly Entry[] {
  const missing = list.entries().filter(({ number, event }) => number > (known[event.reported_by] ?? 0));
  let characters = 0;
  const end = missing.findIndex((entry, index) => {
    characters += JSON.stringify(entry).length;
    return index > 0 && characters > BATCH_CHARACTERS;
  });
  return end === -1 ? missing : missing.slice(0, end);
}

/** Whether `others` has later events of any monitor. */
function isBehind(own: Known, others: Known): boolean {
  return Object.entries(others).some(([monitor, number]) => number > (own[monitor] ?? 0));
}

// The replicated event history. Each monitor stores the events of all monitors, and fetches those that it missed from
// its peers.

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import type { EventDocument } from '../../api/event.js';
import type { Log } from '../../platform/log.js';
import { Pacer } from '../../platform/pacer.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { countSchema } from '../../platform/values/schemas.js';
import { entrySchema, createEventList, eventsPerGroup, type Entry, type EventList, type Known } from './event-list.js';
import type { EventFile } from './event-file.js';

export interface EventHistoryOptions {
  readonly file: EventFile;
  readonly monitor: MonitorId;
  readonly groups: readonly string[];
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
  /** Whether more urgent work is waiting. Default: never. */
  readonly isBusy?: () => boolean;
  /** `all` means all connected peers. */
  readonly send: (to: MonitorId | 'all', group: string, body: Message) => void;
}

export type Message =
  /**
   * The sender's progress. A peer that is ahead replies with the next entries; one that is behind replies with its own
   * progress.
   */
  | { readonly kind: 'known'; readonly known: Known }
  /** Ordered by number. */
  | { readonly kind: 'entries'; readonly entries: readonly unknown[] };

const messageSchema: z.ZodMiniType<Message> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('known'), known: z.record(z.string(), countSchema) }),
  z.object({ kind: z.literal('entries'), entries: z.array(z.unknown()) }),
]);

/**
 * New events are persisted and announced after this delay, so that they do not slow down the failover that caused them.
 */
const DELAY_MS = 250;
/** While a monitor is busy, as with many failovers, announcements wait up to this long. */
const MAX_DELAY_MS = 30_000;
/** Larger messages would delay heartbeats on a slow link. */
const BATCH_CHARACTERS = 16_384;
/** For the same reason, only this many groups are served in each period of the pacer. */
const GROUPS_PER_PERIOD = { known: 200, entries: 16 };

export class EventHistory {
  readonly #options: EventHistoryOptions;
  #lists: ReadonlyMap<string, EventList>;
  readonly #listeners = new Set<(event: EventDocument) => void>();
  readonly #limitedLog;
  readonly #pacers: Readonly<Record<Message['kind'], Pacer>>;
  /** Not yet persisted. */
  #unflushed: Entry[] = [];
  #cancelFlush: Cancel = () => undefined;
  /** The groups with new events that the peers have not been told of. */
  readonly #unannounced = new Set<string>();
  #cancelAnnouncement: Cancel | null = null;

  constructor(options: EventHistoryOptions) {
    this.#options = options;
    this.#limitedLog = new RateLimitedLog(options);
    this.#pacers = {
      known: new Pacer(options.timers, GROUPS_PER_PERIOD.known),
      entries: new Pacer(options.timers, GROUPS_PER_PERIOD.entries),
    };
    const max = eventsPerGroup(options.groups.length);
    this.#lists = new Map(options.groups.map((group) => [group, createEventList(max)]));
    for (const entry of options.file.entries) this.#lists.get(entry.event.group)?.add(entry);
  }

  /** Forgets the events of all other groups, and asks the peers for those of the new ones. */
  setGroups(groups: readonly string[]): void {
    const known = this.#lists;
    this.#lists = new Map(groups.map((group) => [group, known.get(group) ?? createEventList()]));
    for (const list of this.#lists.values()) list.resize(eventsPerGroup(groups.length));
    for (const group of groups) if (!known.has(group)) this.#sendKnown('all', group);
  }

  /** Adds a local event. */
  add(event: EventDocument): void {
    const { monitor, nowUnixMs } = this.#options;
    const last = this.#lists.get(event.group)?.known()[monitor] ?? 0;
    this.#take({ number: Math.max(last + 1, nowUnixMs()), event });
  }

  /** Deduplicated, oldest first. */
  events(group: string): readonly EventDocument[] {
    return this.#lists.get(group)?.events() ?? [];
  }

  /** Ordered by number and not deduplicated: a change of the group state appears once per monitor. */
  entries(group: string): readonly Entry[] {
    return this.#lists.get(group)?.entries() ?? [];
  }

  /** Requests the missing events from a newly connected peer. */
  greet(peer: MonitorId): void {
    for (const group of this.#lists.keys()) this.#sendKnown(peer, group);
  }

  receive(from: MonitorId, group: string, body: unknown): void {
    const list = this.#lists.get(group);
    // The peer may have groups that this monitor does not.
    if (list === undefined) return;
    const message = messageSchema.safeParse(body);
    if (!message.success) return this.#refuse(from);
    if (message.data.kind === 'entries') return this.#receiveEntries(from, group, message.data.entries);
    const { known } = message.data;
    if (isBehind(known, list.known()))
      this.#pacers.entries.run(`${from} ${group}`, () => {
        const entries = nextBatch(list, known);
        if (entries.length > 0) this.#options.send(from, group, { kind: 'entries', entries });
      });
    if (isBehind(list.known(), known)) this.#sendKnown(from, group);
  }

  /** Subscribes to new events, local and remote. Returns the unsubscribe function. */
  listen(listener: (event: EventDocument) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async close(): Promise<void> {
    this.#cancelFlush();
    this.#flush();
    this.#cancelAnnouncement?.();
    this.#announce(0);
    for (const pacer of Object.values(this.#pacers)) pacer.close();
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

  /** False for a duplicate. */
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
    for (const { event } of this.#unflushed) this.#unannounced.add(event.group);
    this.#unflushed = [];
    if (this.#cancelAnnouncement === null) this.#announce(MAX_DELAY_MS);
  }

  #announce(withinMs: number): void {
    const { isBusy, timers } = this.#options;
    const waits = withinMs > 0 && isBusy?.() === true;
    this.#cancelAnnouncement = waits ? timers.after(DELAY_MS, () => this.#announce(withinMs - DELAY_MS)) : null;
    if (waits) return;
    for (const group of this.#unannounced) this.#sendKnown('all', group);
    this.#unannounced.clear();
  }

  #sendKnown(to: MonitorId | 'all', group: string): void {
    this.#pacers.known.run(`${to} ${group}`, () =>
      this.#options.send(to, group, { kind: 'known', known: this.#lists.get(group)?.known() ?? {} }),
    );
  }
}

/** The oldest entries that the peer is missing, up to the size of one message. */
function nextBatch(list: EventList, known: Known): readonly Entry[] {
  const missing = list.entries().filter(({ number, event }) => number > (known[event.reported_by] ?? 0));
  let characters = 0;
  const end = missing.findIndex((entry, index) => {
    characters += JSON.stringify(entry).length;
    return index > 0 && characters > BATCH_CHARACTERS;
  });
  return end === -1 ? missing : missing.slice(0, end);
}

function isBehind(own: Known, others: Known): boolean {
  return Object.entries(others).some(([monitor, number]) => number > (own[monitor] ?? 0));
}

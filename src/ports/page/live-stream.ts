import type { ServerResponse } from 'node:http';
import { groupOverview, type GroupDetails } from '../../api/live.js';
import { createGroupDocuments } from '../../api/group.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Cancel } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { createGroupDetails, type GroupDetailsOptions } from './group-details.js';
import { createLatestTexts } from './latest-texts.js';

/** A client that watches the groups. */
export interface Viewer {
  /** Its address, for its share of the thread. */
  readonly sender: string;
  /** The group of which it wants to see everything; null for an overview of all groups. */
  readonly group: string | null;
  readonly response: Pick<ServerResponse, 'write' | 'writableNeedDrain' | 'once'>;
}

/** Sends documents about the groups to browsers, and sends each again when it has changed (server-sent events). */
export interface LiveStream {
  /** Sends to this viewer until its connection ends. */
  serve(viewer: Viewer): void;
}

export interface LiveStreamOptions extends GroupDetailsOptions {
  readonly supervisor: Pick<
    Supervisor,
    'groupNames' | 'snapshot' | 'settings' | 'forecast' | 'listen' | 'events' | 'addresses'
  >;
  readonly scheduler: Pick<Scheduler, 'schedule'>;
  readonly nowUnixMs: () => number;
}

/** All viewers get a message at least this often. */
const ROUND_MS = 1000;
/** In each round only so many groups are looked at, besides those that somebody watches and those with an event. */
const MAX_GROUPS = 200;
/** After an event this is the time until viewers see it. Several events in this time cost no more than one. */
const NEWS_MS = 50;
/** The documents are made in a turn, too, so that a running failover comes first. */
const ALL_VIEWERS = 'live pages';

/** Does nothing while there are no viewers. */
export function createLiveStream(options: LiveStreamOptions): LiveStream {
  return new SharedStream(options);
}

class SharedStream implements LiveStream {
  readonly #options: LiveStreamOptions;
  readonly #documentOf;
  readonly #detailsOf;
  readonly #texts = createLatestTexts();
  /** Each viewer with the number of the latest change that it has got. */
  readonly #viewers = new Map<Viewer, number>();
  /** Groups in which something has happened since the last message. */
  readonly #changed = new Set<string>();
  /** The place of the group with which the next round begins. */
  #place = 0;
  #cancelRound: Cancel = () => undefined;
  #cancelNews: Cancel | null = null;
  #stopListening: () => void = () => undefined;

  constructor(options: LiveStreamOptions) {
    this.#options = options;
    this.#documentOf = createGroupDocuments(options);
    this.#detailsOf = createGroupDetails(options);
  }

  serve(viewer: Viewer): void {
    const isFirst = this.#viewers.size === 0;
    this.#viewers.set(viewer, 0);
    viewer.response.once('close', () => this.#leave(viewer));
    if (isFirst) return this.#begin();
    if (viewer.group !== null) this.#read(viewer.group, true);
    this.#send(viewer);
  }

  #begin(): void {
    this.#stopListening = this.#options.supervisor.listen((group) => {
      this.#changed.add(group);
      this.#cancelNews ??= this.#options.timers.after(NEWS_MS, () => this.#tellNews());
    });
    for (const group of this.#options.supervisor.groupNames()) this.#read(group, false);
    this.#round();
  }

  #leave(viewer: Viewer): void {
    this.#viewers.delete(viewer);
    if (this.#viewers.size > 0) return;
    this.#stopListening();
    this.#cancelRound();
    this.#cancelNews?.();
    this.#cancelNews = null;
  }

  #round(): void {
    const groups = this.#options.supervisor.groupNames();
    const end = this.#place + MAX_GROUPS;
    const due = groups.slice(this.#place, end);
    this.#place = end < groups.length ? end : 0;
    this.#tell(new Set([...due, ...this.#watched()]));
    this.#cancelRound = this.#options.timers.after(ROUND_MS, () => this.#round());
  }

  #tellNews(): void {
    this.#options.scheduler.schedule(ALL_VIEWERS, () => {
      this.#cancelNews = null;
      this.#tell(this.#changed);
      this.#changed.clear();
      return false;
    });
  }

  /** The groups of which somebody wants to see everything. */
  #watched(): ReadonlySet<string> {
    return new Set([...this.#viewers.keys()].flatMap(({ group }) => group ?? []));
  }

  #tell(groups: Iterable<string>): void {
    const watched = this.#watched();
    for (const group of groups) this.#read(group, watched.has(group));
    // A viewer that does not read gets nothing more, and later only the latest state.
    for (const viewer of this.#viewers.keys()) {
      if (!viewer.response.writableNeedDrain) this.#sendInTurn(viewer);
    }
  }

  #read(group: string, isWatched: boolean): void {
    const snapshot = this.#options.supervisor.snapshot(group);
    if (snapshot === undefined) return;
    const document = this.#documentOf(snapshot);
    this.#texts.set(group, null, messageOf('overview', groupOverview(document)));
    if (!isWatched) return;
    const details: GroupDetails = { group: document, ...this.#detailsOf(snapshot) };
    for (const [name, part] of Object.entries(details)) this.#texts.set(name, group, messageOf(name, part));
  }

  #sendInTurn(viewer: Viewer): void {
    this.#options.scheduler.schedule(viewer.sender, () => {
      if (this.#viewers.has(viewer)) this.#send(viewer);
      return false;
    });
  }

  #send(viewer: Viewer): void {
    const news = this.#texts.since(this.#viewers.get(viewer) ?? 0, viewer.group);
    this.#viewers.set(viewer, news.number);
    viewer.response.write(news.text + messageOf('now', isoTime(this.#options.nowUnixMs())));
  }
}

/** A message in the format of server-sent events. JSON has no line breaks of its own. */
function messageOf(event: string, data: unknown): string {
  return `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`;
}

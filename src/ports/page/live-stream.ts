// Streams the status and group documents to browsers as server-sent events, and resends each one when it changes. Documents are
// serialized once for all viewers, and nothing runs while there are none.

import type { ServerResponse } from 'node:http';
import { createGroupViews, type GroupView } from '../../api/cluster-view.js';
import type { GroupDetails, LiveStatus } from '../../api/live.js';
import { createGroupDocuments } from '../../api/group.js';
import { statusDocument } from '../../api/status.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import { SLICE_MS, type Cancel } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { createGroupDetails, type GroupDetailsOptions } from './group-details.js';

export interface Viewer {
  /** The sender whose CPU share pays for the writes. */
  readonly sender: string;
  /** The group whose details it wants; null for the overview only. */
  readonly group: string | null;
  readonly response: Pick<ServerResponse, 'write' | 'writableNeedDrain' | 'once'>;
}

interface LiveStreamOptions extends GroupDetailsOptions {
  readonly supervisor: Supervisor;
  readonly scheduler: Pick<Scheduler, 'schedule'>;
  readonly nowUnixMs: () => number;
}

/** All viewers get a message at least this often. */
const ROUND_MS = 1000;
/** How many groups a round refreshes. Groups that are being viewed or have an event are refreshed in addition. */
const GROUPS_PER_ROUND = 200;
/** The delay from an event to its update. Events within this window are coalesced. */
const UPDATE_DELAY_MS = { min: 50, perGroup: 0.5 };
/** The pause after each slice of a long update. */
const REST_MS = 2 * SLICE_MS;
/** The sender under which updates are scheduled, so that a failover in progress takes priority. */
const ALL_VIEWERS = 'live pages';

export class LiveStream {
  readonly #options: LiveStreamOptions;
  readonly #documentOf;
  readonly #viewOf;
  readonly #detailsOf;
  /** Each group as of its last refresh. */
  readonly #views = new Map<string, GroupView>();
  readonly #messages = new LatestMessages();
  /** The sequence number of the last change that each viewer has received. */
  readonly #viewers = new Map<Viewer, number>();
  /** The groups to refresh in the next update. */
  readonly #due = new Set<string>();
  /** The index of the first group of the next round. */
  #cursor = 0;
  #cancelRound: Cancel = () => undefined;
  #cancelUpdate: Cancel | null = null;
  /** Null unless an update is in progress. */
  #cancelSlice: Cancel | null = null;
  #stopListening: () => void = () => undefined;

  constructor(options: LiveStreamOptions) {
    this.#options = options;
    this.#documentOf = createGroupDocuments(options);
    this.#viewOf = createGroupViews(options);
    this.#detailsOf = createGroupDetails(options);
  }

  /** Streams to the viewer until its connection closes. */
  serve(viewer: Viewer): void {
    const isFirst = this.#viewers.size === 0;
    this.#viewers.set(viewer, 0);
    viewer.response.once('close', () => this.#remove(viewer));
    if (isFirst) return this.#start();
    if (viewer.group !== null) this.#refresh(viewer.group, true);
    // An update ends by sending to all viewers.
    if (this.#cancelSlice === null) this.#send(viewer);
  }

  #start(): void {
    const { supervisor } = this.#options;
    this.#stopListening = supervisor.listen((group) => {
      this.#due.add(group);
      this.#planUpdate();
    });
    for (const group of supervisor.groupNames()) this.#due.add(group);
    this.#round();
  }

  #remove(viewer: Viewer): void {
    this.#viewers.delete(viewer);
    if (this.#viewers.size > 0) return;
    this.#stopListening();
    this.#cancelRound();
    this.#cancelUpdate?.();
    this.#cancelSlice?.();
    this.#cancelUpdate = this.#cancelSlice = null;
  }

  #round(): void {
    const groups = this.#options.supervisor.groupNames();
    const end = this.#cursor + GROUPS_PER_ROUND;
    const due = groups.slice(this.#cursor, end);
    this.#cursor = end < groups.length ? end : 0;
    for (const group of [...due, ...this.#viewedGroups()]) this.#due.add(group);
    this.#update();
    this.#cancelRound = this.#options.timers.after(ROUND_MS, () => this.#round());
  }

  #planUpdate(): void {
    const { supervisor, scheduler, timers } = this.#options;
    const update = (): boolean => {
      this.#cancelUpdate = null;
      if (this.#viewers.size > 0) this.#update();
      return false;
    };
    this.#cancelUpdate ??= timers.after(
      Math.max(UPDATE_DELAY_MS.min, UPDATE_DELAY_MS.perGroup * supervisor.groupNames().length),
      () => scheduler.schedule(ALL_VIEWERS, update),
    );
  }

  #viewedGroups(): ReadonlySet<string> {
    return new Set([...this.#viewers.keys()].flatMap(({ group }) => group ?? []));
  }

  #update(): void {
    if (this.#cancelSlice !== null) return;
    const groups = [...this.#due];
    this.#due.clear();
    this.#refreshInSlices(groups);
  }

  #refreshInSlices(groups: readonly string[]): void {
    const { timers } = this.#options;
    const [viewedGroups, untilMs] = [this.#viewedGroups(), timers.nowMs() + SLICE_MS];
    for (const [index, group] of groups.entries()) {
      if (index > 0 && timers.nowMs() >= untilMs) {
        this.#cancelSlice = timers.after(REST_MS, () => this.#refreshInSlices(groups.slice(index)));
        return;
      }
      this.#refresh(group, viewedGroups.has(group));
    }
    this.#cancelSlice = null;
    this.#broadcast();
    if (this.#due.size > 0) this.#planUpdate();
  }

  #broadcast(): void {
    this.#refreshStatus();
    // A viewer that is not reading is skipped, and gets only the latest state once it catches up.
    for (const viewer of this.#viewers.keys()) {
      if (!viewer.response.writableNeedDrain) this.#scheduleSend(viewer);
    }
  }

  #refresh(group: string, isViewed: boolean): void {
    const snapshot = this.#options.supervisor.snapshot(group);
    if (snapshot === undefined) return;
    const view = this.#viewOf(snapshot);
    this.#views.set(group, view);
    this.#messages.set(`overview ${group}`, null, messageOf('overview', view.overview));
    if (!isViewed) return;
    const details: GroupDetails = { group: this.#documentOf(snapshot), ...this.#detailsOf(snapshot) };
    for (const [name, part] of Object.entries(details)) this.#messages.set(name, group, messageOf(name, part));
  }

  #refreshStatus(): void {
    const { supervisor } = this.#options;
    const names = new Set(supervisor.groupNames());
    for (const group of this.#views.keys()) {
      if (names.has(group)) continue;
      this.#views.delete(group);
      this.#messages.forget(group);
    }
    const views = [...names].flatMap((group) => this.#views.get(group) ?? []);
    const groups = views.map(({ overview }) => overview.group);
    const status: LiveStatus = { ...statusDocument(supervisor, views), groups };
    this.#messages.set('status', null, messageOf('status', status));
  }

  #scheduleSend(viewer: Viewer): void {
    this.#options.scheduler.schedule(viewer.sender, () => {
      if (this.#viewers.has(viewer)) this.#send(viewer);
      return false;
    });
  }

  #send(viewer: Viewer): void {
    const changes = this.#messages.since(this.#viewers.get(viewer) ?? 0, viewer.group);
    this.#viewers.set(viewer, changes.sequence);
    viewer.response.write(changes.text + messageOf('now', isoTime(this.#options.nowUnixMs())));
  }
}

/** Formats a server-sent event. Serialized JSON contains no line breaks, so one `data` line suffices. */
function messageOf(event: string, data: unknown): string {
  return `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`;
}

/** The latest version of each message, numbered from 1 in the order of their changes. */
class LatestMessages {
  readonly #latest = new Map<
    string,
    { readonly group: string | null; readonly text: string; readonly sequence: number }
  >();
  #sequence = 0;

  /** `group` restricts the message to the viewers of that group; null sends it to all. */
  set(name: string, group: string | null, text: string): void {
    const key = JSON.stringify([group, name]);
    if (this.#latest.get(key)?.text === text) return;
    this.#sequence += 1;
    this.#latest.set(key, { group, text, sequence: this.#sequence });
  }

  /** Drops the overview and the details of a group that was removed. */
  forget(group: string): void {
    this.#latest.delete(JSON.stringify([null, `overview ${group}`]));
    for (const [key, message] of this.#latest) if (message.group === group) this.#latest.delete(key);
  }

  /** The messages for a viewer of `group` that changed after `seen`, and the current sequence number. */
  since(seen: number, group: string | null): { readonly text: string; readonly sequence: number } {
    const text = [...this.#latest.values()]
      .filter((each) => each.sequence > seen && (each.group === null || each.group === group))
      .map((each) => each.text)
      .join('');
    return { text, sequence: this.#sequence };
  }
}

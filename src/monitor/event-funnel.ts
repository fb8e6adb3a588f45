// The single path for this monitor's events: assigns an ID, calls the listeners, and appends to the history, which
// feeds the notifications.

import type { GroupEvent, MonitorId } from '../../sentinel/index.js';
import { eventDocument } from '../api/event.js';
import type { EventRemark } from '../texts/events.js';
import type { CrashPoint, Supervisor } from '../api/supervisor.js';
import { createEventIds } from '../api/event-id.js';
import { groupNameOf } from '../config/cluster/revision.js';
import type { EventFile } from '../events/history/event-file.js';
import { EventHistory } from '../events/history/event-history.js';
import type { Channel } from '../events/notifications/channels/channel.js';
import { createNotifier, type Notifier } from '../events/notifications/notifier.js';
import type { ProgressFile } from '../events/notifications/progress-file.js';
import type { TopicMessage } from '../net/peers/message-codec.js';
import type { Log } from '../platform/log.js';
import type { Timers } from '../platform/timers.js';

export interface EventFunnel extends Pick<Supervisor, 'listen' | 'simulateFailure'> {
  /** `key` is that of the group in the state file. */
  emitEvent(key: string, event: GroupEvent, remark: EventRemark | null): void;
  setGroups(groups: readonly string[]): void;
  readonly history: EventHistory;
  readonly notifier: Notifier;
  /** Call when a link to `peer` is established. */
  greet(peer: MonitorId): void;
  /** Handles a message from another monitor's funnel. */
  receive(from: MonitorId, message: TopicMessage): void;
  close(): Promise<void>;
}

export interface EventFunnelOptions {
  readonly monitor: MonitorId;
  readonly groups: readonly string[];
  readonly eventFile: EventFile;
  readonly progressFile: ProgressFile;
  readonly channels: readonly Channel[];
  readonly send: (to: MonitorId | 'all', message: TopicMessage) => void;
  readonly isLive: (group: string, monitor: MonitorId) => boolean;
  readonly isBusy: () => boolean;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
  /** Exits immediately, to simulate a crash. */
  readonly crash: () => void;
}

const CRASH_POINTS = new Map<GroupEvent['kind'], CrashPoint>([
  ['leaderElected', 'crash-after-election'],
  ['serverPromoted', 'crash-after-promotion'],
]);

export function createEventFunnel(options: EventFunnelOptions): EventFunnel {
  const { monitor, eventFile, progressFile, send, crash } = options;
  const sendOn = (topic: string) => (to: MonitorId | 'all', group: string, body: unknown) =>
    send(to, { group, topic, body });
  const withId = createEventIds(monitor);
  const history = new EventHistory({ ...options, file: eventFile, send: sendOn('events') });
  const notifier = createNotifier({
    ...options,
    self: monitor,
    file: progressFile,
    history,
    send: sendOn('notifications'),
  });
  const parts = { events: history, notifications: notifier };
  const listeners = new Set<Parameters<Supervisor['listen']>[0]>();
  let crashPoints: readonly CrashPoint[] = [];
  return {
    history,
    notifier,
    setGroups: (groups) => {
      history.setGroups(groups);
      notifier.update({ groups });
    },
    emitEvent: (key, event, remark) => {
      // A group that is added again counts its epochs from the start, so its IDs must differ in another way.
      const [group, reported] = [groupNameOf(key), withId(key, event)];
      for (const listener of listeners) listener(group, reported);
      history.add(eventDocument(group, reported, monitor, remark));
      const point = CRASH_POINTS.get(event.kind);
      if (point !== undefined && crashPoints.includes(point)) crash();
    },
    listen: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    simulateFailure: (points) => {
      crashPoints = points;
    },
    greet: (peer) => {
      for (const part of Object.values(parts)) part.greet(peer);
    },
    receive: (from, { group, topic, body }) => {
      if (topic === 'events' || topic === 'notifications') parts[topic].receive(from, group, body);
    },
    close: async () => {
      await notifier.close();
      await history.close();
    },
  };
}

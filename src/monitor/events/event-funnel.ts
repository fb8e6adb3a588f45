// The single path for this monitor's events: assigns an ID, calls the listeners, and appends to the history, which
// feeds the notifications.

import * as z from 'zod/mini';
import type { GroupEvent, MonitorId } from '../../../sentinel/index.js';
import { eventDocument } from '../../api/event.js';
import type { EventRemark } from '../../texts/events.js';
import type { CrashPoint, Supervisor } from '../../api/supervisor.js';
import { createEventIds } from '../../api/event-id.js';
import { groupNameOf } from '../../config/cluster/revision.js';
import type { EventFile } from '../../events/history/event-file.js';
import { EventHistory } from '../../events/history/event-history.js';
import type { Channel } from '../../events/notifications/channels/channel.js';
import { createNotifier, type Notifier } from '../../events/notifications/notifier.js';
import type { ProgressFile } from '../../events/notifications/progress-file.js';
import type { PeerChannel } from '../../net/peers/channel.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';

export interface EventFunnel extends Pick<Supervisor, 'listen' | 'simulateFailure'> {
  /** `key` is that of the group in the state file. */
  emitEvent(key: string, event: GroupEvent, remark: EventRemark | null): void;
  setGroups(groups: readonly string[]): void;
  readonly history: EventHistory;
  readonly notifier: Notifier;
  close(): Promise<void>;
}

export interface EventFunnelOptions {
  readonly monitor: MonitorId;
  readonly groups: readonly string[];
  readonly eventFile: EventFile;
  readonly progressFile: ProgressFile;
  readonly channels: readonly Channel[];
  readonly channel: PeerChannel;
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
  const { monitor, eventFile, progressFile, channel, crash } = options;
  const sendOn = (topic: 'events' | 'notifications') =>
    channel.subscribe(topic, z.unknown(), (...message) => parts[topic].receive(...message));
  const withId = createEventIds(monitor);
  const history = new EventHistory({ ...options, file: eventFile, send: sendOn('events') });
  const notifier = createNotifier({
    ...options,
    self: monitor,
    file: progressFile,
    history,
    send: sendOn('notifications'),
  });
  const parts: { events: EventHistory; notifications: Notifier } = { events: history, notifications: notifier };
  channel.onLinked((peer) => Object.values(parts).forEach((part) => part.greet(peer)));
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
    close: async () => {
      await notifier.close();
      await history.close();
    },
  };
}

// Assigns the IDs by which consumers recognize an event that several monitors report.

import type { GroupEvent, MonitorId } from '../../sentinel/index.js';
import { EVENTS, eventName } from '../texts/events.js';

export type ReportedEvent = GroupEvent & { readonly id: string };

/**
 * An ID is `GROUP/EPOCH/VERSION/NAME`, followed by the event's `sharedId`, or else by the monitor and a sequence number.
 * The number is at least the Unix time in ms, so a restarted monitor does not reuse one.
 */
export function createEventIds(monitor: MonitorId): (group: string, event: GroupEvent) => ReportedEvent {
  let number = 0;
  return (group, event) => {
    number = Math.max(number + 1, event.atUnixMs);
    const { epoch, version } = event.version ?? { epoch: 0, version: 0 };
    const rest = EVENTS[event.kind].sharedId?.(event) ?? [monitor, number];
    return { ...event, id: [group, epoch, version, eventName(event), ...rest].join('/') };
  };
}

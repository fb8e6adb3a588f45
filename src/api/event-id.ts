import type { GroupEvent, MonitorId } from '../../sentinel/index.js';
import { eventName } from '../texts/event-names.js';

/** An event with its id. */
export type ReportedEvent = GroupEvent & {
  /**
   * `GROUP/EPOCH/VERSION/NAME`, and then a part that makes the id unique. If the table itself shows the event, that
   * part is the server or the monitor concerned, and the id is the same on all monitors. Otherwise it is the monitor
   * that reported the event, and a number.
   */
  readonly id: string;
};

/**
 * Gives ids to the events of one monitor. The number is the time in ms, or one more than the last one: so it grows with
 * every event, and a restarted monitor does not use a number again.
 */
export function createEventIds(monitor: MonitorId): (group: string, event: GroupEvent) => ReportedEvent {
  let number = 0;
  return (group, event) => {
    number = Math.max(number + 1, event.atUnixMs);
    const { epoch, version } = event.version ?? { epoch: 0, version: 0 };
    const rest = partsInTable(event) ?? [monitor, number];
    return { ...event, id: [group, epoch, version, eventName(event), ...rest].join('/') };
  };
}

/** The last part of the id, if the table itself shows the event; null for an event of one monitor. */
function partsInTable(event: GroupEvent): readonly string[] | null {
  switch (event.kind) {
    case 'masterChanged':
      return [event.master];
    case 'orderChanged':
    case 'pauseEnded':
      return [];
    case 'memberAdded':
    case 'memberRemoved':
      return ['server' in event ? event.server : event.monitor];
    default:
      return null;
  }
}

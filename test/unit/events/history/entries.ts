import { eventDocument, type EventDocument } from '../../../../src/api/event.js';
import { createEventList, type Entry } from '../../../../src/events/history/event-list.js';
import { M } from '../../../kit/worlds/lab.js';
import { eventsOfTwoFailovers } from '../../../kit/worlds/recording-world.js';

/** An event that the monitor on host `n` reports. */
export function entry(n: number, number: number, changes: Partial<EventDocument> = {}): Entry {
  const event: EventDocument = {
    id: `g/1/1/server-up/${M(n)}/${number}`,
    group: 'g',
    event: 'server-up',
    at: new Date(number).toISOString(),
    text: 'a server is up',
    reported_by: M(n),
    epoch: 1,
    version: 1,
    master: null,
    data: {},
    ...changes,
  };
  return { number, event };
}

/** The history of a group whose master was lost twice, oldest first. */
export function twoFailovers(): readonly EventDocument[] {
  const list = createEventList();
  for (const [monitor, events] of eventsOfTwoFailovers()) {
    for (const [place, event] of events.entries()) {
      list.add({ number: place + 1, event: eventDocument('g', event, monitor) });
    }
  }
  return list.events();
}

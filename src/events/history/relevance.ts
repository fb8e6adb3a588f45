// Decides which events are worth showing in the history and sending as notifications.

import type { EventDocument } from '../../api/event.js';
import type { ErrorCode } from '../../platform/errors.js';
import { eventNames } from '../../texts/events.js';

const VERBOSE = new Set(eventNames((definition) => definition.isVerbose === true));

export function isVerbose(event: string): boolean {
  return VERBOSE.has(event);
}

/** Outcomes of mistyped requests, which changed nothing. */
const MISTAKES: ReadonlySet<string> = new Set<ErrorCode>([
  'E_USAGE',
  'E_HOST_NAME',
  'E_UNKNOWN_SERVER',
  'E_DUPLICATE_SERVER',
  'E_MISSING_SERVER',
  'E_NO_DIVERGED_WRITES',
]);

/** Whether the event is shown and sent by default. */
export function isNotable({ event, data }: EventDocument): boolean {
  return !isVerbose(event) && !MISTAKES.has(String(data['outcome']));
}

/**
 * Finds the events that add no information: every `no-successor` after the first of an outage, and `monitor-connected`
 * without an earlier disconnection. Expects the oldest event first.
 */
export function redundantEvents(events: readonly EventDocument[]): ReadonlySet<EventDocument> {
  const old = new Set<EventDocument>();
  const lost = new Set<string>();
  let isReported = false;
  for (const each of events) {
    const pair = `${each.reported_by} ${String(each.data['monitor'])}`;
    switch (each.event) {
      case 'master-up':
      case 'master-changed':
        isReported = false;
        break;
      case 'no-successor':
        if (isReported) old.add(each);
        isReported = true;
        break;
      case 'monitor-disconnected':
        lost.add(pair);
        break;
      case 'monitor-connected':
        if (!lost.delete(pair)) old.add(each);
    }
  }
  return old;
}

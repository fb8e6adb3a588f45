import type { EventDocument } from '../../../api/event.js';
import { timelineOf } from '../../history/timeline.js';
import { printable } from '../../../platform/values/printable.js';

/** An event as other programs get it; docs/guides/notifications.md explains the fields. */
export interface EventMessage extends EventDocument {
  /** Version of this form. New fields may come without a new version. */
  readonly schema: 1;
  /** If there is a new master: why, how long the change took, and what was lost, as far as it is known already. */
  readonly details: readonly string[];
}

/** `events` returns the history of the group, which explains a new master. */
export function messageOf(event: EventDocument, events: () => readonly EventDocument[]): EventMessage {
  const isExplained = event.event === 'master-changed';
  const entry = isExplained ? timelineOf(events()).find(({ id }) => id === event.id) : undefined;
  return { schema: 1, ...event, text: printable(event.text), details: entry?.details.map(printable) ?? [] };
}

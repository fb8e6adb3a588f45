// The event document, as served over HTTP, stored in the history and sent in notifications.

import * as z from 'zod/mini';
import type { MonitorId, GroupSnapshot } from '../../sentinel/index.js';
import type { AuditEntry } from '../net/client-limits/audit.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { printable } from '../platform/values/printable.js';
import { isoTime } from '../platform/values/times.js';
import { withGroup } from '../texts/advice.js';
import { eventName, eventText, type EventRemark } from '../texts/events.js';
import { operatorText, requestText } from '../texts/request-text.js';
import type { ReportedEvent } from './event-id.js';
import { publicFields } from './fact.js';
import { documentSchema, number, string, stringOrNull, type Infer } from './schema.js';

export const eventDocumentSchema = documentSchema(() => ({
  /** The [event ID](events.md#the-id-of-an-event). For changes of the group state, it is identical on all monitors. */
  id: string,
  /** The name of the group. */
  group: string,
  /** The [event name](events.md). */
  event: string,
  /** When it happened, by the reporting monitor's clock. */
  at: string,
  /** A human-readable sentence. The wording may change. */
  text: string,
  /** The reporting monitor. */
  reported_by: string,
  /** The epoch of the group state at that moment; 0 if there was none. */
  epoch: number,
  /** The version of the group state at that moment; 0 if there was none. */
  version: number,
  /** The master according to that group state; null if there was none. */
  master: stringOrNull,
  /** Fields specific to this kind of event. */
  data: z.record(string, z.unknown()),
}));
export type EventDocument = Infer<typeof eventDocumentSchema>;

export function eventDocument(
  group: string,
  event: ReportedEvent,
  reportedBy: MonitorId,
  remark: EventRemark | null = null,
): EventDocument {
  const { id, kind, atUnixMs, version, master, ...data } = event;
  return {
    id,
    group,
    event: eventName({ kind }),
    at: isoTime(atUnixMs),
    // An event is stored, and there may be more groups by the time it is read.
    text: withGroup(eventText(event, reportedBy) + (remark?.text ?? ''), group),
    reported_by: reportedBy,
    epoch: version?.epoch ?? 0,
    version: version?.version ?? 0,
    master,
    data: { ...publicFields(data), ...remark?.data },
  };
}

/** The event for an operator's request. `snapshot` was taken after the request completed. */
export function requestEvent(entry: AuditEntry, snapshot: GroupSnapshot, atUnixMs: number): EventDocument {
  const { from, user, key = null, request, args, outcome, text = outcome, durationMs } = entry;
  const { group, epoch, version, self, master } = snapshot;
  const { host } = splitAddress(from);
  const operator = operatorText(user ?? 'an unknown user', key, host);
  const result =
    outcome === 'done' || outcome === 'submitted' ? outcome : `${outcome === 'failed' ? outcome : 'refused'}, ${text}`;
  return {
    id: [group, epoch, version, 'request', self, atUnixMs, from].join('/'),
    group,
    event: 'request',
    at: isoTime(atUnixMs),
    text: printable(`${operator} requested ${requestText(request, args, splitAddress(self).host)}: ${result}`),
    reported_by: self,
    epoch,
    version,
    master,
    data: { from, user: user ?? null, request, args, outcome, duration_ms: durationMs },
  };
}

/** The event that `ts check notifications` sends. */
export function sampleEvent({ group, epoch, version, self, master }: GroupSnapshot, atUnixMs: number): EventDocument {
  return {
    id: [group, epoch, version, 'test', self, atUnixMs].join('/'),
    group,
    event: 'test',
    at: isoTime(atUnixMs),
    text: `test notification from ${self}`,
    reported_by: self,
    epoch,
    version,
    master,
    data: {},
  };
}

import type { MonitorId } from '../../../../sentinel/index.js';
import { eventName } from '../../../texts/event-names.js';
import { eventText } from '../../../texts/event-text.js';
import type { ReportedEvent } from './event-id.js';
import { isoTime } from '../../../platform/values/times.js';
import { publicFields } from '../fact.js';

/** An event as every program outside a monitor gets it (docs/reference/events.md). */
export interface EventDocument {
  /** The same on all monitors, if the table says it. */
  readonly id: string;
  readonly group: string;
  readonly event: string;
  readonly at: string;
  /** One sentence for people; its words may change. */
  readonly text: string;
  /** The monitor that reports the event. */
  readonly reported_by: string;
  /** Version of the table at that moment; 0 if there is none yet. */
  readonly epoch: number;
  readonly version: number;
  readonly master: string | null;
  /** The fields of this kind of event. */
  readonly data: Readonly<Record<string, unknown>>;
}

/** What a monitor adds to an event: the end of its sentence, and more fields. */
export interface EventRemark {
  readonly text: string;
  readonly data: EventDocument['data'];
}

/** Makes the public document of an event; pure. */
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
    text: eventText(event, reportedBy) + (remark?.text ?? ''),
    reported_by: reportedBy,
    epoch: version?.epoch ?? 0,
    version: version?.version ?? 0,
    master,
    data: { ...publicFields(data), ...remark?.data },
  };
}

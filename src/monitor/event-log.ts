// Writes one log line per event.

import type { ReportedEvent } from '../api/event-id.js';
import { RateLimitedLog } from '../platform/rate-limited-log.js';
import type { Log } from '../platform/log.js';
import type { Supervisor } from '../api/supervisor.js';
import type { Timers } from '../platform/timers.js';
import { eventDetail, eventName } from '../texts/events.js';

export interface EventLogOptions {
  readonly supervisor: Pick<Supervisor, 'listen'>;
  readonly log: Pick<Log, 'info'>;
  readonly timers: Timers;
}

/**
 * Repeated restarts of a server are aggregated, because a service that forks per connection appears to restart
 * constantly. Returns a function that stops logging.
 */
export function logEvents({ supervisor, log, timers }: EventLogOptions): () => void {
  const restarts = new RateLimitedLog({ log: { warn: (fields, text) => log.info(fields, text) }, timers });
  const stopListening = supervisor.listen((group, event) => {
    const fields = { group, ...fieldsOf(event) };
    if (event.kind === 'serverRestarted') restarts.warnCounted(`${group} ${event.server}`, fields, 'event');
    else log.info(fields, 'event');
  });
  return () => {
    stopListening();
    restarts.close();
  };
}

/** Renames the event's `monitor` field, which in a log line always identifies the writer. */
function fieldsOf(event: ReportedEvent) {
  const { kind, id, monitor: aboutMonitor, ...data } = { monitor: undefined, ...event };
  return { event: eventName({ kind }), id, ...data, aboutMonitor, text: eventDetail(event) };
}

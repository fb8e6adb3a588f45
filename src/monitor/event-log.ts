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
 * Logs every event, one line each. Only restarts of the same server are counted after the first: a service that starts
 * a process for each connection seems to restart all the time. Returns a function that ends the log.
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

/** The name of the event, its data, and its sentence. In every line `monitor` is the one that writes the log. */
function fieldsOf(event: ReportedEvent) {
  const { kind, id, monitor: aboutMonitor, ...data } = { monitor: undefined, ...event };
  return { event: eventName({ kind }), id, ...data, aboutMonitor, text: eventDetail(event) };
}

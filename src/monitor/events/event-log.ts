// Writes one log line per event.

import type { ReportedEvent } from '../../api/event-id.js';
import { isVerbose } from '../../events/history/relevance.js';
import { RateLimitedLog } from '../../platform/rate-limited-log.js';
import type { Log } from '../../platform/log.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { eventDetail, eventName } from '../../texts/events.js';

export interface EventLogOptions {
  readonly supervisor: Pick<Supervisor, 'listen'>;
  readonly log: Pick<Log, 'info'>;
  readonly timers: Timers;
}

/** The journal of systemd drops lines of any level once a service has written too many. */
const VERBOSE_LIMIT = { lines: 1000, periodMs: 10_000 };

/**
 * Repeated restarts of a server are aggregated, because a service that forks per connection appears to restart
 * constantly. Returns a function that stops logging.
 */
export function logEvents({ supervisor, log, timers }: EventLogOptions): () => void {
  const restarts = new RateLimitedLog({ log: { warn: (fields, text) => log.info(fields, text) }, timers });
  let verbose = { count: 0, untilMs: 0 };
  let cancelSummary: Cancel = () => undefined;
  const hasRoom = (): boolean => {
    if (timers.nowMs() >= verbose.untilMs) verbose = { count: 0, untilMs: timers.nowMs() + VERBOSE_LIMIT.periodMs };
    const period = verbose;
    period.count += 1;
    if (period.count === VERBOSE_LIMIT.lines + 1)
      cancelSummary = timers.after(period.untilMs - timers.nowMs(), () =>
        log.info({ count: period.count - VERBOSE_LIMIT.lines }, 'verbose events omitted'),
      );
    return period.count <= VERBOSE_LIMIT.lines;
  };
  const stopListening = supervisor.listen((group, event) => {
    if (event.kind !== 'serverRestarted' && isVerbose(eventName(event)) && !hasRoom()) return;
    const fields = { group, ...fieldsOf(event) };
    if (event.kind === 'serverRestarted') restarts.warnCounted(`${group} ${event.server}`, fields, 'event');
    else log.info(fields, 'event');
  });
  return () => {
    stopListening();
    cancelSummary();
    restarts.close();
  };
}

/** Renames the event's `monitor` field, which in a log line always identifies the writer. */
function fieldsOf(event: ReportedEvent) {
  const { kind, id, monitor: aboutMonitor, ...data } = { monitor: undefined, ...event };
  return { event: eventName({ kind }), id, ...data, aboutMonitor, text: eventDetail(event) };
}

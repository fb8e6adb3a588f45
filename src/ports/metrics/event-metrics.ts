import { Counter, Histogram, type Registry } from 'prom-client';
import type { Announcement } from '../../../sentinel/index.js';
import { eventName, eventNames } from '../../texts/event-names.js';
import type { Supervisor } from '../../api/supervisor.js';
import { CAUSES, OUTCOMES, PHASES, RESULTS, RUNGS } from './label-values.js';

/** Counts events. Returns a function that stops listening. */
export function registerEventMetrics(supervisor: Supervisor, registry: Registry): () => void {
  const events = new Counter({
    name: 'quorate_events_total',
    help: 'Events of the group, by the name of the event.',
    labelNames: ['group', 'event'],
    registers: [registry],
  });
  const failovers = new Counter({
    name: 'quorate_failovers_total',
    help: 'Failovers and planned moves that this monitor led, by cause and outcome.',
    labelNames: ['group', 'cause', 'outcome'],
    registers: [registry],
  });
  const phases = new Histogram({
    name: 'quorate_failover_phase_duration_seconds',
    help: 'Duration of each phase of the failovers that this monitor led.',
    labelNames: ['group', 'phase'],
    buckets: PHASE_BUCKETS_SECONDS,
    registers: [registry],
  });
  const rungs = new Counter({
    name: 'quorate_fence_rungs_total',
    help: 'Rungs of a fence that this monitor has tried, by result.',
    labelNames: ['group', 'rung', 'result'],
    registers: [registry],
  });
  const rungTimes = new Histogram({
    name: 'quorate_fence_rung_duration_seconds',
    help: 'Duration of each rung of a fence.',
    labelNames: ['group', 'rung'],
    buckets: PHASE_BUCKETS_SECONDS,
    registers: [registry],
  });
  const stopRungs = supervisor.listenToRungs((group, { rung, result, durationMs }) => {
    rungs.inc({ group, rung, result });
    rungTimes.observe({ group, rung }, durationMs / 1000);
  });
  const groups = supervisor.groupNames();
  for (const group of groups.length > MOST_GROUPS_FROM_ZERO ? [] : groups) {
    for (const event of eventNames()) events.inc({ group, event }, 0);
    for (const cause of CAUSES) for (const outcome of OUTCOMES) failovers.inc({ group, cause, outcome }, 0);
    for (const phase of PHASES) phases.zero({ group, phase });
    for (const rung of RUNGS) for (const result of RESULTS) rungs.inc({ group, rung, result }, 0);
  }
  const stopEvents = supervisor.listen((group, announcement: Announcement) => {
    events.inc({ group, event: eventName(announcement) });
    if (announcement.kind !== 'failoverEnded') return;
    const { failover } = announcement;
    failovers.inc({ group, cause: failover.cause, outcome: failover.outcome });
    for (const { phase, durationMs } of failover.phases) phases.observe({ group, phase }, durationMs / 1000);
  });
  return () => {
    stopRungs();
    stopEvents();
  };
}

/** With ten times as many groups a scrape would block the monitor for most of a second. */
const MOST_GROUPS_FROM_ZERO = 100;
const PHASE_BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

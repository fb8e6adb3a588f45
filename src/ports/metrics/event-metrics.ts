import { Counter, Histogram, type Registry } from 'prom-client';
import type { GroupEvent } from '../../../sentinel/index.js';
import { eventName, eventNames } from '../../texts/events.js';
import type { Supervisor } from '../../api/supervisor.js';
import { CAUSES, OUTCOMES, PHASES, RESULTS, FENCE_METHODS } from './label-values.js';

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
    help: 'Failovers and switchovers that this monitor led, by cause and outcome.',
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
  const methods = new Counter({
    name: 'quorate_fence_attempts_total',
    help: 'Fencing methods of a fence that this monitor has tried, by result.',
    labelNames: ['group', 'method', 'result'],
    registers: [registry],
  });
  const methodTimes = new Histogram({
    name: 'quorate_fence_duration_seconds',
    help: 'Duration of each fencing method of a fence.',
    labelNames: ['group', 'method'],
    buckets: PHASE_BUCKETS_SECONDS,
    registers: [registry],
  });
  const stopFenceAttempts = supervisor.listenToFenceAttempts((group, { method, result, durationMs }) => {
    methods.inc({ group, method, result });
    methodTimes.observe({ group, method }, durationMs / 1000);
  });
  const groups = supervisor.groupNames();
  for (const group of groups.length > MAX_GROUPS_FROM_ZERO ? [] : groups) {
    for (const event of eventNames()) events.inc({ group, event }, 0);
    for (const cause of CAUSES) for (const outcome of OUTCOMES) failovers.inc({ group, cause, outcome }, 0);
    for (const phase of PHASES) phases.zero({ group, phase });
    for (const method of FENCE_METHODS) for (const result of RESULTS) methods.inc({ group, method, result }, 0);
  }
  const stopEvents = supervisor.listen((group, event: GroupEvent) => {
    events.inc({ group, event: eventName(event) });
    if (event.kind !== 'failoverEnded') return;
    const { failover } = event;
    failovers.inc({ group, cause: failover.cause, outcome: failover.outcome });
    for (const { phase, durationMs } of failover.phases) phases.observe({ group, phase }, durationMs / 1000);
  });
  return () => {
    stopFenceAttempts();
    stopEvents();
  };
}

/** With ten times as many groups a scrape would block the monitor for most of a second. */
const MAX_GROUPS_FROM_ZERO = 100;
const PHASE_BUCKETS_SECONDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

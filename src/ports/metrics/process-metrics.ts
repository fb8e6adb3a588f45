import type { ReadMetric } from './sample.js';

/**
 * The metrics of the process itself, under the names that every Prometheus client uses. They are read when scraped:
 * those of the client library would keep observers and a 10 ms timer running.
 */
export const PROCESS_METRICS: readonly ReadMetric[] = [
  {
    name: 'quorate_build_info',
    kind: 'gauge',
    help: 'Always 1; the labels name the monitor and its version.',
    labels: ['version', 'monitor'],
    read: ({ version, monitor }) => [{ labels: { version, monitor }, value: 1 }],
  },
  {
    name: 'process_start_time_seconds',
    kind: 'gauge',
    help: 'Unix time at which the monitor started.',
    labels: [],
    read: ({ startedUnixMs }) => [{ labels: {}, value: startedUnixMs / 1000 }],
  },
  {
    name: 'process_resident_memory_bytes',
    kind: 'gauge',
    help: 'Resident memory of the monitor.',
    labels: [],
    read: () => [{ labels: {}, value: process.memoryUsage.rss() }],
  },
  {
    name: 'process_cpu_seconds_total',
    kind: 'counter',
    help: 'Processor time of the monitor, user and system.',
    labels: [],
    read: () => {
      const { user, system } = process.cpuUsage();
      return [{ labels: {}, value: (user + system) / 1e6 }];
    },
  },
];

import type { ReadMetric } from './sample.js';

/** The metrics of the clients that connect to the monitor's ports. */
export const CLIENT_METRICS: readonly ReadMetric[] = [
  {
    name: 'quorate_client_limits_total',
    kind: 'counter',
    help: 'How often clients have reached each limit.',
    labels: ['limit'],
    read: ({ clientLimits }) => [...clientLimits].map(([limit, value]) => ({ labels: { limit }, value })),
  },
];

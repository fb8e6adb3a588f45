import { Counter, Gauge, Registry } from 'prom-client';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Timers } from '../../platform/timers.js';
import { CLIENT_METRICS } from './client-metrics.js';
import { registerEventMetrics } from './event-metrics.js';
import { GROUP_METRICS } from './group-metrics.js';
import { measureLoop } from './loop-metrics.js';
import { PROCESS_METRICS } from './process-metrics.js';
import type { ReadMetric } from './sample.js';
import { takeScrape, type Scrape } from './scrape.js';
import { SERVER_METRICS } from './server-metrics.js';

/** The metrics of a monitor for Prometheus. */
export interface Metrics {
  /** The answer to a scrape, in Prometheus' text format. */
  text(): Promise<string>;
  readonly contentType: string;
  close(): void;
}

export interface MetricsOptions {
  readonly supervisor: Supervisor;
  readonly limits: Pick<ClientLimits, 'counts'>;
  readonly timers: Timers;
}

/** The metrics of a monitor, in a registry of their own. */
export function createMetrics({ supervisor, limits, timers }: MetricsOptions): Metrics {
  const registry = new Registry();
  let scrape: Scrape | null = null;
  for (const metric of [...PROCESS_METRICS, ...CLIENT_METRICS, ...GROUP_METRICS, ...SERVER_METRICS]) {
    register(metric, registry, () => scrape ?? takeScrape(supervisor, limits));
  }
  const stopListening = registerEventMetrics(supervisor, registry);
  const stopMeasuring = measureLoop(timers, registry);
  return {
    text: () => {
      scrape = takeScrape(supervisor, limits);
      return registry.metrics();
    },
    contentType: registry.contentType,
    close: () => {
      stopListening();
      stopMeasuring();
      registry.clear();
    },
  };
}

function register({ name, kind, help, labels, read }: ReadMetric, registry: Registry, scrape: () => Scrape): void {
  const options = { name, help, labelNames: [...labels], registers: [registry] };
  if (kind === 'gauge') {
    new Gauge({
      ...options,
      collect() {
        this.reset();
        for (const sample of read(scrape())) this.set(sample.labels, sample.value);
      },
    });
    return;
  }
  new Counter({
    ...options,
    collect() {
      this.reset();
      for (const sample of read(scrape())) this.inc(sample.labels, sample.value);
    },
  });
}

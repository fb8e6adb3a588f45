// Serves the metrics of `definitions.ts` from a prom-client registry. Each instance has its own registry, so several
// monitors can run in one process.

import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Supervisor } from '../../api/supervisor.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import {
  METRICS,
  type Hooks,
  type RecordedMetric,
  type Sample,
  type Scrape,
  type ScrapedMetric,
} from './definitions.js';

interface MetricsOptions {
  readonly supervisor: Supervisor;
  readonly limits: Pick<ClientLimits, 'counts'>;
  readonly timers: Timers;
}

/** With ten times as many groups, the initial series would make a scrape block the monitor for most of a second. */
const MAX_GROUPS_WITH_INITIAL_SERIES = 100;
/** Catches any delay as long as the shortest lease. Sampling more often would be a third of an idle monitor's work. */
const DELAY_SAMPLE_MS = 500;

export class Metrics {
  readonly #options: MetricsOptions;
  readonly #registry = new Registry();
  readonly #recorders: { readonly hooks: Hooks; readonly record: (sample: Sample) => void }[] = [];
  readonly #stopListening: readonly Cancel[];
  #cancelDelaySample: Cancel = () => undefined;
  #scrape: Scrape | null = null;

  constructor(options: MetricsOptions) {
    const { supervisor } = options;
    this.#options = options;
    const groups = supervisor.groupNames();
    for (const metric of Object.values(METRICS).flat()) {
      if ('read' in metric) this.#registerScraped(metric);
      else this.#registerRecorded(metric, groups.length > MAX_GROUPS_WITH_INITIAL_SERIES ? [] : groups);
    }
    this.#stopListening = [
      supervisor.listen((group, event) => this.#record((hooks) => hooks.onEvent?.(group, event))),
      supervisor.listenToFenceAttempts((group, attempt) =>
        this.#record((hooks) => hooks.onFenceAttempt?.(group, attempt)),
      ),
    ];
    this.#sampleDelay();
  }

  get contentType(): string {
    return this.#registry.contentType;
  }

  /** The response to a scrape, in the Prometheus text format. */
  text(): Promise<string> {
    this.#scrape = takeScrape(this.#options);
    return this.#registry.metrics();
  }

  close(): void {
    for (const stop of this.#stopListening) stop();
    this.#cancelDelaySample();
    this.#registry.clear();
  }

  #registerScraped({ name, kind, help, labels: labelNames, read }: ScrapedMetric): void {
    const samples = (): readonly Sample[] => read(this.#scrape ?? takeScrape(this.#options));
    const options = { name, help, labelNames, registers: [this.#registry] };
    if (kind === 'gauge') {
      new Gauge({
        ...options,
        collect() {
          this.reset();
          for (const { labels, value } of samples()) this.set(labels, value);
        },
      });
      return;
    }
    new Counter({
      ...options,
      collect() {
        this.reset();
        for (const { labels, value } of samples()) this.inc(labels, value);
      },
    });
  }

  #registerRecorded(metric: RecordedMetric, groups: readonly string[]): void {
    const options = { name: metric.name, help: metric.help, labelNames: metric.labels, registers: [this.#registry] };
    const initialSeries = groups.flatMap((group) => metric.initialSeries?.(group) ?? []);
    if (metric.kind === 'counter') {
      const counter = new Counter(options);
      for (const labels of initialSeries) counter.inc(labels, 0);
      this.#recorders.push({ hooks: metric, record: ({ labels, value }) => counter.inc(labels, value) });
      return;
    }
    const histogram = new Histogram({ ...options, buckets: [...metric.buckets] });
    for (const labels of initialSeries) histogram.zero(labels);
    this.#recorders.push({ hooks: metric, record: ({ labels, value }) => histogram.observe(labels, value) });
  }

  #record(samplesOf: (hooks: Hooks) => readonly Sample[] | undefined): void {
    for (const { hooks, record } of this.#recorders) for (const sample of samplesOf(hooks) ?? []) record(sample);
  }

  /** Measures how late a timer fires, because votes and lease renewals would be just as late. */
  #sampleDelay(): void {
    const { timers } = this.#options;
    const dueMs = timers.nowMs() + DELAY_SAMPLE_MS;
    this.#cancelDelaySample = timers.after(DELAY_SAMPLE_MS, () => {
      const delayMs = Math.max(0, timers.nowMs() - dueMs);
      this.#record((hooks) => hooks.onTimerDelay?.(delayMs));
      this.#sampleDelay();
    });
  }
}

function takeScrape({ supervisor, limits }: MetricsOptions): Scrape {
  return {
    monitor: supervisor.monitor,
    version: supervisor.version,
    featureLevel: supervisor.cluster.describeUpgrade().feature_level,
    startedUnixMs: supervisor.startedUnixMs,
    clientLimits: limits.counts(),
    groups: supervisor.groupNames().flatMap((name) => {
      const snapshot = supervisor.snapshot(name);
      if (snapshot === undefined) return [];
      return [{ snapshot, statistics: supervisor.statistics(name), channels: supervisor.notifications(name) }];
    }),
  };
}

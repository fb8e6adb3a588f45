// Serves the metrics of `definitions.ts` in the Prometheus text format. A scrape is rendered in slices, so that thousands
// of groups do not delay a lease renewal. Each instance has its own series, so several monitors can run in one process.

import { Histogram, Registry } from 'prom-client';
import type { Supervisor } from '../../api/supervisor.js';
import type { CertificateEnds } from '../../host/preflight/certificate-ends.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import { mapInSlices, type Cancel, type Timers } from '../../platform/timers.js';
import { METRICS, type Hooks, type Metric, type RecordedMetric, type Sample, type Scrape } from './definitions.js';

interface MetricsOptions {
  readonly supervisor: Supervisor;
  readonly limits: Pick<ClientLimits, 'counts'>;
  readonly certificates: Pick<CertificateEnds, 'ofMonitor' | 'ofGroup'>;
  readonly timers: Timers;
}

/** With more groups, series appear with their first event, and histograms have no `group` label. */
const MAX_DETAILED_GROUPS = 100;
/** Catches any delay as long as the shortest lease. Sampling more often would be a third of an idle monitor's work. */
const DELAY_SAMPLE_MS = 500;

const ALL_METRICS = Object.values(METRICS).flat();

export class Metrics {
  readonly #options: MetricsOptions;
  /** Has the histograms. */
  readonly #registry = new Registry();
  /** By metric, then by series. */
  readonly #counters = new Map<Metric, Map<string, number>>();
  readonly #recorders: { readonly hooks: Hooks; readonly record: (sample: Sample) => void }[] = [];
  readonly #stopListening: readonly Cancel[];
  #cancelDelaySample: Cancel = () => undefined;

  constructor(options: MetricsOptions) {
    const { supervisor } = options;
    this.#options = options;
    const groups = this.#isDetailed() ? supervisor.groupNames() : [];
    for (const metric of ALL_METRICS) if (!('read' in metric)) this.#register(metric, groups);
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
  async text(): Promise<string> {
    const { supervisor, timers } = this.#options;
    const scrape = processScrape(this.#options);
    const scraped = new Map(
      ALL_METRICS.flatMap((metric) => ('read' in metric ? [[metric, [] as string[]] as const] : [])),
    );
    const read = (part: Scrape, isOfGroup: boolean): void => {
      for (const [{ name, labels, read: samplesOf }, lines] of scraped) {
        if (labels.includes('group') !== isOfGroup) continue;
        for (const sample of samplesOf(part)) lines.push(lineOf(seriesOf(name, sample.labels), sample.value));
      }
    };
    read(scrape, false);
    await mapInSlices(timers, supervisor.groupNames(), (name) =>
      read({ ...scrape, groups: groupScrape(this.#options, name) }, true),
    );
    const families = await mapInSlices(timers, ALL_METRICS, async (metric) => {
      const { name, help, kind } = metric;
      if (kind === 'histogram') return `${await this.#registry.getSingleMetricAsString(name)}\n`;
      const lines =
        'read' in metric
          ? scraped.get(metric)
          : await mapInSlices(timers, this.#counters.get(metric) ?? [], ([series, value]) => lineOf(series, value));
      return `# HELP ${name} ${help}\n# TYPE ${name} ${kind}\n${lines?.join('') ?? ''}`;
    });
    return families.join('\n');
  }

  close(): void {
    for (const stop of this.#stopListening) stop();
    this.#cancelDelaySample();
  }

  #isDetailed(): boolean {
    return this.#options.supervisor.groupNames().length <= MAX_DETAILED_GROUPS;
  }

  #register(metric: RecordedMetric, groups: readonly string[]): void {
    const { name, help, labels: labelNames } = metric;
    const initialSeries = groups.flatMap((group) => metric.initialSeries?.(group) ?? []);
    if (metric.kind === 'counter') {
      const values = new Map(initialSeries.map((labels) => [seriesOf(name, labels), 0]));
      const record = ({ labels, value }: Sample): void => {
        const series = seriesOf(name, labels);
        values.set(series, (values.get(series) ?? 0) + value);
      };
      this.#counters.set(metric, values);
      this.#recorders.push({ hooks: metric, record });
      return;
    }
    const histogram = new Histogram({
      name,
      help,
      labelNames,
      registers: [this.#registry],
      buckets: [...metric.buckets],
    });
    for (const labels of initialSeries) histogram.zero(labels);
    const record = ({ labels, value }: Sample): void => {
      const { group: _, ...others } = labels;
      histogram.observe(this.#isDetailed() ? labels : others, value);
    };
    this.#recorders.push({ hooks: metric, record });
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

/** Without the groups. */
function processScrape({ supervisor, limits, certificates }: MetricsOptions): Scrape {
  return {
    monitor: supervisor.monitor,
    version: supervisor.version,
    featureLevel: supervisor.cluster.describeUpgrade().feature_level,
    startedUnixMs: supervisor.startedUnixMs,
    clientLimits: limits.counts(),
    certificates: certificates.ofMonitor(),
    groups: [],
  };
}

function groupScrape({ supervisor, certificates }: MetricsOptions, name: string): Scrape['groups'] {
  const snapshot = supervisor.snapshot(name);
  if (snapshot === undefined) return [];
  return [
    {
      snapshot,
      statistics: supervisor.statistics(name),
      channels: supervisor.notifications(name),
      guarantees: supervisor.guarantees(snapshot),
      certificates: certificates.ofGroup(name),
      hasReaderAddresses: supervisor.settings(name)?.readerAddresses !== undefined,
    },
  ];
}

function seriesOf(name: string, labels: Sample['labels']): string {
  const escaped = (value: string) => value.replaceAll(/["\\\n]/g, (found) => (found === '\n' ? '\\n' : `\\${found}`));
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${escaped(value)}"`);
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`;
}

function lineOf(series: string, value: number): string {
  return `${series} ${String(value).replace('Infinity', 'Inf')}\n`;
}

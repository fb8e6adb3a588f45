// Tests the alerting rules with promtool: records a series of scrapes and the alerts that must be firing.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { ROOT } from '../../../tools/root.js';
import { runCommand } from '../run-command.js';
import { parseExposition } from '../../unit/ports/metrics/exposition.js';

const RULES = join(ROOT, 'conf/prometheus/quorate.rules.yml');

/** Rejects unless exactly these alerts would fire if the monitors went on for an hour to respond with these metrics. */
export function expectLastingAlerts(responses: readonly (string | null)[], alerts: readonly string[]): Promise<void> {
  const trial = new AlertTrial(300, Date.now());
  trial.scrape(Object.fromEntries(responses.map((text, index) => [`m${index}`, text])));
  trial.stay(3600);
  trial.expectFiring(alerts);
  return trial.judge();
}

export class AlertTrial {
  readonly #everySeconds: number;
  readonly #startSeconds: number;
  /** Other series would only slow promtool down. */
  readonly #used = new Set(readFileSync(RULES, 'utf8').match(/\w+/g));
  readonly #series = new Map<string, string[]>();
  readonly #expected: object[] = [];
  #scrapes = 0;

  /** The clock of promtool starts at 0, so timestamps are shifted by `startUnixMs`. */
  constructor(everySeconds: number, startUnixMs = 0) {
    this.#everySeconds = everySeconds;
    this.#startSeconds = Math.floor(startUnixMs / 1000);
  }

  /** The response of each monitor, by instance name; null if it did not respond. */
  scrape(responses: Readonly<Record<string, string | null>>): void {
    for (const [instance, text] of Object.entries(responses)) {
      this.#put('up', { instance }, text === null ? 0 : 1);
      for (const { samples } of text === null ? [] : parseExposition(text)) {
        for (const { name, labels, value } of samples)
          this.#put(
            name,
            { ...labels, instance },
            name.endsWith('_timestamp_seconds') ? value - this.#startSeconds : value,
          );
      }
    }
    this.#scrapes += 1;
    for (const values of this.#series.values()) if (values.length < this.#scrapes) values.push(absent(values));
  }

  /** Repeats the last values for this long. */
  stay(seconds: number): void {
    const scrapes = seconds / this.#everySeconds;
    for (const values of this.#series.values()) {
      const last = values.at(-1) === 'stale' ? '_' : (values.at(-1) ?? '_');
      values.push(...Array.from({ length: scrapes }, () => last));
    }
    this.#scrapes += scrapes;
  }

  /** Exactly these alerts must fire at the last scrape. */
  expectFiring(alerts: readonly string[]): void {
    this.#expected.push({
      expr: 'max by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: `${(this.#scrapes - 1) * this.#everySeconds}s`,
      exp_samples: alerts.map((alertname) => ({ labels: `{alertname="${alertname}"}`, value: 1 })),
    });
  }

  /** Rejects with the output of promtool if other alerts fire. */
  async judge(): Promise<void> {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-alerts-'));
    const file = join(directory, 'test.yml');
    const interval = `${this.#everySeconds}s`;
    const input_series = [...this.#series].map(([series, values]) => ({ series, values: values.join(' ') }));
    const tests = [{ interval, input_series, promql_expr_test: this.#expected }];
    writeFileSync(file, stringify({ rule_files: [RULES], evaluation_interval: interval, tests }));
    try {
      await runCommand('promtool', ['test', 'rules', file], 60_000);
    } finally {
      rmSync(directory, { recursive: true });
    }
  }

  #put(name: string, labels: Readonly<Record<string, string>>, value: number): void {
    if (!this.#used.has(name)) return;
    const pairs = Object.entries({ ...labels, job: 'quorate' }).map(([key, text]) => `${key}=${JSON.stringify(text)}`);
    const key = `${name}{${pairs.join(',')}}`;
    const values = this.#series.get(key) ?? Array.from({ length: this.#scrapes }, () => '_');
    this.#series.set(key, values);
    values.push(String(value));
  }
}

/** Marks a missing series as stale, as Prometheus does. Otherwise its last value would persist for five minutes. */
function absent(values: readonly string[]): string {
  return ['stale', '_'].includes(values.at(-1) ?? '_') ? '_' : 'stale';
}

// What a scenario of the failover benchmark is, and what it runs on.

import type { Cluster } from '../../local-hosts/cluster.js';
import type { MonitorKind } from '../../local-hosts/monitor-process.js';
import type { Timers } from '../../../src/platform/timers.js';
import type { Sample } from '../report.js';

/** Quorate's default `down_after`. */
export const DEFAULT_DOWN_AFTER_MS = 5000;

/** Measured in the same way for each kind of monitor. */
export interface Scenario {
  readonly name: string;
  readonly title: string;
  /** Overrides the benchmark's `down_after`. */
  readonly downAfterMs?: number;
  /** The actual number of runs, given the number requested. */
  runsOf(runs: number): number;
  /** Performs one run, on a fresh cluster. */
  measure(context: BenchContext): Promise<readonly Sample[]>;
}

export interface BenchContext {
  readonly cluster: Cluster;
  readonly kind: MonitorKind;
  readonly group: string;
  readonly timers: Timers;
  /** The password for changes over RESP; undefined if none is required. */
  readonly password: string | undefined;
  /** Switches over to the given host, as an operator of this kind of monitor would. */
  readonly switchover: (to: string) => Promise<void>;
}

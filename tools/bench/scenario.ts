import type { Cluster } from '../local-hosts/cluster.js';
import type { MonitorKind } from '../local-hosts/monitor-process.js';
import type { Timers } from '../../src/platform/timers.js';

/** What is measured, for each kind of monitor in the same way. */
export interface Scenario {
  readonly name: string;
  readonly title: string;
  /** Given only if it differs from that of the other scenarios. */
  readonly downAfterMs?: number;
  /** How many times it is measured when the user asks for `runs`. */
  runsOf(runs: number): number;
  /** Measures once, on a new cluster that is ended afterwards. */
  measure(stage: BenchStage): Promise<readonly Sample[]>;
}

export interface BenchStage {
  readonly cluster: Cluster;
  readonly kind: MonitorKind;
  readonly group: string;
  readonly timers: Timers;
  /** The password for changes through the monitors' RESP ports; undefined if none is needed. */
  readonly password: string | undefined;
  /** Moves the master to the given host as the monitors' operators do it. */
  readonly moveMaster: (to: string) => Promise<void>;
}

/** One measured value. Samples of one metric are put together over the runs. */
export interface Sample {
  readonly metric: string;
  readonly unit: 'ms' | '%' | 'MB' | 'writes' | 'answers';
  readonly value: number;
}

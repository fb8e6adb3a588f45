// The command line that the failover and split-brain benchmarks share.

import { parseArgs } from 'node:util';

export interface BenchOptions {
  readonly runs: number;
  /** Scenario names; empty for the default set. */
  readonly only: readonly string[];
  readonly monitors: readonly string[];
  readonly jsonFile: string | null;
  readonly wantsHelp: boolean;
}

export interface BenchDefaults {
  readonly runs: string;
  readonly monitors: string;
}

/** Throws on invalid arguments. */
export function readBenchOptions(
  args: readonly string[],
  { runs: defaultRuns, monitors }: BenchDefaults,
): BenchOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      runs: { type: 'string', default: defaultRuns },
      only: { type: 'string', default: '' },
      monitors: { type: 'string', default: monitors },
      json: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  const runs = Number(values.runs);
  if (!Number.isSafeInteger(runs) || runs < 1 || runs > 100)
    throw new Error(`--runs must be from 1 to 100, not ${values.runs}`);
  return {
    runs,
    only: values.only.split(',').filter((name) => name !== ''),
    monitors: values.monitors.split(','),
    jsonFile: values.json ?? null,
    wantsHelp: values.help,
  };
}

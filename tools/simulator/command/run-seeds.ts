// Runs a range of seeds on all cores, and prints the result.

import { EXIT } from '../../../src/platform/errors.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { BATCH_SEEDS, replay, simulate, type SimulateOptions, type Totals } from '../simulate.js';
import { renderTrace } from '../world/trace.js';
import { inlineRunner } from '../runners.js';
import { startRunners } from '../threads.js';
import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { renderFailedSeeds, renderProgress, renderTotals, renderViolation, totalsDocument } from './report.js';

export interface Simulation extends Omit<SimulateOptions, 'nowMs' | 'runners' | 'onSeed'> {
  readonly jobs: number;
  readonly isTraced: boolean;
  readonly isJson: boolean;
  /** For the replay command: a seed produces the same world only with the same options. */
  readonly worldArgs: readonly string[];
}

export const PROGRAM = 'npm run simulate --';
/** How much of the trace is shown for a violation without `--trace`. */
const TRACE_LINES = 60;
const PROGRESS_INTERVAL_MS = 5000;
export const UNLIMITED = Number.MAX_SAFE_INTEGER;

/** Prints the report and returns the exit code. */
export async function runSeeds(io: Io, simulation: Simulation): Promise<number> {
  const { from, seeds, scenario, rules, isJson, isTraced } = simulation;
  const totals = await runInThreads(io, simulation);
  io.stdout.write(isJson ? renderJson(totalsDocument(totals)) : `${renderTotals(totals)}\n`);
  if (totals.first === null) {
    if (isTraced) io.stderr.write(`${renderTrace(replay(from + seeds - 1, scenario, rules).log, UNLIMITED)}\n`);
    return EXIT.ok;
  }
  const { seed } = totals.first;
  const command = [PROGRAM, '--seed', seed, ...simulation.worldArgs, '--trace'].join(' ');
  const lines = isTraced ? UNLIMITED : TRACE_LINES;
  io.stderr.write(`${renderViolation(replay(seed, scenario, rules), { command, lines })}\n`);
  const failedSeeds = isJson ? null : renderFailedSeeds(totals);
  if (failedSeeds !== null) io.stderr.write(`${failedSeeds}\n`);
  return EXIT.failed;
}

async function runInThreads(io: Io, simulation: Simulation): Promise<Totals> {
  // A thread is slow to start, but its bundle runs faster than the modules do under tsx, even if it is the only one.
  const batches = Math.ceil(simulation.seeds / BATCH_SEEDS);
  const runners = batches > 1 ? await startRunners(Math.min(simulation.jobs, batches)) : [inlineRunner()];
  const { nowMs, report } = createProgress(io);
  const onSeed = ({ seeds, failedSeeds }: Totals): void => report(renderProgress(seeds, simulation.seeds, failedSeeds));
  try {
    return await simulate({ ...simulation, nowMs, runners, onSeed });
  } finally {
    await Promise.all(runners.map((runner) => runner.close()));
  }
}

/** The clock of a run, and progress messages on stderr, which become rarer in a long run. */
export function createProgress(io: Io): { nowMs: () => number; report: (text: string) => void } {
  const nowMs = (): number => (io.timers ?? systemTimers).nowMs();
  const startMs = nowMs();
  let nextMs = startMs + PROGRESS_INTERVAL_MS;
  const report = (text: string): void => {
    if (nowMs() < nextMs) return;
    nextMs = nowMs() + Math.max(PROGRESS_INTERVAL_MS, (nowMs() - startMs) / 10);
    io.stderr.write(`${text}\n`);
  };
  return { nowMs, report };
}

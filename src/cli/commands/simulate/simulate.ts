// `ts simulate`: runs the voting core in simulated clusters and reports safety violations. The developers' version in
// tools/simulate adds its own options on top of these functions.

import { availableParallelism } from 'node:os';
import { AppError, EXIT } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import { BATCH_SEEDS, replay, simulate, type SimulateOptions, type Totals } from '../../../simulator/simulate.js';
import { renderTrace } from '../../../simulator/world/trace.js';
import { inlineRunner, startRunner } from '../../../simulator/runners.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { renderFailedSeeds, renderTotals, renderViolation, totalsDocument } from './simulate-report.js';

/** The options as given on the command line. */
export interface SimulateFlags {
  readonly seeds?: string | undefined;
  readonly from?: string | undefined;
  readonly seed?: string | undefined;
  readonly jobs?: string | undefined;
  readonly monitors?: string | undefined;
  readonly servers?: string | undefined;
  readonly mixed?: boolean | undefined;
  readonly trace?: boolean | undefined;
  readonly json?: boolean | undefined;
}

export interface Simulation extends Omit<SimulateOptions, 'nowMs' | 'runners' | 'onSeed'> {
  readonly jobs: number;
  /** The compiled program of the worker threads, if this code itself runs from source. */
  readonly worker?: URL;
  readonly isTraced: boolean;
  readonly isJson: boolean;
  /** For the replay command: a seed produces the same world only with the same options. */
  readonly program: string;
  readonly worldArgs: readonly string[];
}

/** How much of the trace is shown for a violation without `--trace`. */
const TRACE_LINES = 60;
const PROGRESS_INTERVAL_MS = 5000;
const UNLIMITED = Number.MAX_SAFE_INTEGER;

export async function runSimulation(io: Io, flags: SimulateFlags): Promise<number> {
  return runSeeds(io, parseSimulation(flags));
}

/** Throws E_USAGE. */
export function parseSimulation(flags: SimulateFlags): Simulation {
  const seed = parseInteger('--seed', flags.seed, [0, UNLIMITED]);
  const monitors = parseInteger('--monitors', flags.monitors, [2, 7]);
  const servers = parseInteger('--servers', flags.servers, [2, monitors ?? 7]);
  const isMixed = flags.mixed === true;
  const size = toArgs({ monitors: flags.monitors, servers: flags.servers });
  if (isMixed) rejectWithMixed(size);
  return {
    from: seed ?? parseInteger('--from', flags.from, [0, UNLIMITED]) ?? 1,
    seeds: seed === null ? (parseInteger('--seeds', flags.seeds, [1, 10_000_000]) ?? 100) : 1,
    jobs: parseInteger('--jobs', flags.jobs, [1, 64]) ?? availableParallelism(),
    scenario: {
      monitors,
      servers,
      isMixed,
      hasArbiters: false,
      hasLeases: true,
      hasExcessiveDrift: false,
    },
    rules: new Set(),
    stopsAtViolation: false,
    isTraced: flags.trace === true,
    isJson: flags.json === true,
    program: 'ts simulate',
    worldArgs: isMixed ? ['--mixed'] : size,
  };
}

export function parseInteger(name: string, text: string | undefined, [min, max]: [number, number]): number | null {
  if (text === undefined) return null;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  const range = max === UNLIMITED ? `of at least ${min}` : `from ${min} to ${max}`;
  throw new AppError('E_USAGE', `${name} must be an integer ${range}, not "${text}"`, { hint: 'See --help.' });
}

/** Turns parsed options back into command-line arguments. */
export function toArgs(flags: Readonly<Record<string, string | true | string[] | undefined>>): string[] {
  return Object.entries(flags).flatMap(([name, value]) =>
    value === undefined ? [] : [`--${name}`].concat(value === true ? [] : value),
  );
}

export function rejectWithMixed([option]: readonly string[]): void {
  if (option === undefined) return;
  const hint = 'With --mixed, the seed determines the kind of world.';
  throw new AppError('E_USAGE', `--mixed and ${option} cannot be used together`, { hint });
}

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
  const command = [simulation.program, '--seed', seed, ...simulation.worldArgs, '--trace'].join(' ');
  const lines = isTraced ? UNLIMITED : TRACE_LINES;
  io.stderr.write(`${renderViolation(replay(seed, scenario, rules), { command, lines })}\n`);
  const failedSeeds = isJson ? null : renderFailedSeeds(totals);
  if (failedSeeds !== null) io.stderr.write(`${failedSeeds}\n`);
  return EXIT.failed;
}

async function runInThreads(io: Io, simulation: Simulation): Promise<Totals> {
  // Threads are slow to start, so start no more than there are batches.
  const count = Math.min(simulation.jobs, Math.ceil(simulation.seeds / BATCH_SEEDS));
  const runners = count > 1 ? Array.from({ length: count }, () => startRunner(simulation.worker)) : [inlineRunner()];
  const { nowMs, report } = createProgress(io);
  const onSeed = ({ seeds, violations }: Totals): void =>
    report(`${seeds} of ${simulation.seeds} seeds; ${violations} violations`);
  try {
    return await simulate({ ...simulation, nowMs, runners, onSeed });
  } finally {
    await Promise.all(runners.map((runner) => runner.close()));
  }
}

/** The clock of a run, and rate-limited progress messages on stderr. */
export function createProgress(io: Io): { nowMs: () => number; report: (text: string) => void } {
  const nowMs = (): number => (io.timers ?? systemTimers).nowMs();
  let nextMs = nowMs() + PROGRESS_INTERVAL_MS;
  const report = (text: string): void => {
    if (nowMs() < nextMs) return;
    nextMs = nowMs() + PROGRESS_INTERVAL_MS;
    io.stderr.write(`${text}\n`);
  };
  return { nowMs, report };
}

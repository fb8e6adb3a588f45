// Runs a range of seeds on this thread, with whole monitors or with the kernel alone, and prints the result.

import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { EXIT } from '../../../src/platform/errors.js';
import { runKernel } from '../kernel/kernel-world.js';
import { renderProgress } from './report.js';
import { createProgress, PROGRAM, type Simulation } from './run-seeds.js';

interface Runner<Count extends string> {
  readonly option: string;
  readonly counts: readonly Count[];
  readonly run: (seed: number) => Promise<Result<Count>> | Result<Count>;
  readonly summarize: (totals: Readonly<Record<Count, number>>) => string;
}

type Result<Count extends string> = Readonly<Record<Count, number>> & {
  readonly violation: { readonly rule: string; readonly text: string } | null;
  readonly trace: readonly string[];
};

/** Prints the report and returns the exit code. */
export async function runWhole(io: Io, simulation: Simulation): Promise<number> {
  // Loading the whole product would slow down every other run.
  const { runOperations } = await import('../whole/operations.js');
  return runInOrder(io, simulation, {
    option: '--whole',
    counts: ['commands', 'succeeded', 'faults'],
    run: runOperations,
    summarize: ({ commands, succeeded, faults }) =>
      `${commands} commands, of which ${succeeded} succeeded; ${faults} faults`,
  });
}

/** Prints the report and returns the exit code. */
export async function runPairs(io: Io, simulation: Simulation): Promise<number> {
  const { runPair, CASE_COUNT } = await import('../whole/pairs.js');
  return runInOrder(io, simulation, {
    option: '--pairs',
    counts: ['interrupted', 'done', 'stopped'],
    run: runPair,
    summarize: ({ interrupted, done, stopped }) =>
      `${CASE_COUNT} seeds cover all cases once; ${interrupted} interruptions; ${done} operations done, ${stopped} failed or cancelled`,
  });
}

/** Prints the report and returns the exit code. */
export function runKernelAlone(io: Io, simulation: Simulation): Promise<number> {
  const rules = simulation.rules;
  return runInOrder(io, simulation, {
    option: '--kernel',
    counts: ['handovers'],
    run: (seed) => runKernel(seed, rules, simulation.isTraced),
    summarize: ({ handovers }) => `${handovers} changes of the writable server`,
  });
}

async function runInOrder<Count extends string>(
  io: Io,
  simulation: Simulation,
  runner: Runner<Count>,
): Promise<number> {
  const { from, seeds, isJson, isTraced, stopsAtViolation, worldArgs } = simulation;
  const { report } = createProgress(io);
  const totals = Object.fromEntries(runner.counts.map((name) => [name, 0])) as Record<Count, number>;
  const violations: { seed: number; rule: string; text: string }[] = [];
  let done = 0;
  for (let isLast = false; !isLast; ) {
    const seed = from + done++;
    const result = await runner.run(seed);
    for (const name of runner.counts) totals[name] += result[name];
    if (result.violation !== null) violations.push({ seed, ...result.violation });
    isLast = done === seeds || (stopsAtViolation && violations.length > 0);
    if (isTraced && isLast) io.stderr.write(`${result.trace.join('\n')}\n`);
    report(renderProgress(done, seeds, violations));
  }
  const summary = `${done} seeds; ${runner.summarize(totals)}; ${violations.length} violations\n`;
  io.stdout.write(isJson ? renderJson({ seeds: done, ...totals, violations }) : summary);
  for (const { seed, rule, text } of violations) {
    const command = [PROGRAM, runner.option, '--seed', seed, ...worldArgs, '--trace'].join(' ');
    io.stderr.write(`seed ${seed} violates ${rule}: ${text}\nreproduce with: ${command}\n`);
  }
  return violations.length === 0 ? EXIT.ok : EXIT.failed;
}

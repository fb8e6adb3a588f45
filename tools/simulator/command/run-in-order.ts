// Runs a range of seeds with whole monitors or with the kernel alone, and prints the result.

import { fork } from 'node:child_process';
import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { EXIT } from '../../../src/platform/errors.js';
import { compile, V8_FLAGS } from '../../test/compile.js';
import { runKernel } from '../kernel/kernel-world.js';
import type { Order } from '../whole/worker.js';
import { renderProgress } from './report.js';
import { createProgress, PROGRAM, type Simulation } from './run-seeds.js';

interface Mode<Count extends string> {
  readonly option: string;
  readonly counts: readonly Count[];
  readonly summarize: (totals: Readonly<Record<Count, number>>) => string;
}

type Result<Count extends string> = Readonly<Record<Count, number>> & {
  readonly violation: { readonly rule: string; readonly text: string } | null;
  readonly trace: readonly string[];
};

/** Runs one seed at a time. */
type Runner<Count extends string> = (seed: number) => Promise<Result<Count>> | Result<Count>;

const WORKER = 'tools/simulator/whole/worker.ts';

/** Prints the report and returns the exit code. */
export function runWhole(io: Io, simulation: Simulation): Promise<number> {
  return runInProcesses(io, simulation, {
    option: '--whole',
    counts: ['commands', 'succeeded', 'faults'],
    summarize: ({ commands, succeeded, faults }) =>
      `${commands} commands, of which ${succeeded} succeeded; ${faults} faults`,
  });
}

/** Prints the report and returns the exit code. */
export async function runPairs(io: Io, simulation: Simulation): Promise<number> {
  const { CASES } = await import('../whole/pair-cases.js');
  return runInProcesses(io, simulation, {
    option: '--pairs',
    counts: ['interrupted', 'done', 'stopped'],
    summarize: ({ interrupted, done, stopped }) =>
      `${CASES.length} seeds cover all cases once; ${interrupted} interruptions; ${done} operations done, ${stopped} failed or cancelled`,
  });
}

/** Prints the report and returns the exit code. */
export function runKernelAlone(io: Io, simulation: Simulation): Promise<number> {
  return runInOrder(io, simulation, [(seed) => runKernel(seed, simulation.rules, simulation.isTraced)], {
    option: '--kernel',
    counts: ['handovers'],
    summarize: ({ handovers }) => `${handovers} changes of the writable server`,
  });
}

/** A virtual clock needs a process of its own. */
async function runInProcesses<Count extends string>(
  io: Io,
  simulation: Simulation,
  mode: Mode<Count> & Pick<Order, 'option'>,
): Promise<number> {
  const { moduleOf, remove } = await compile([WORKER]);
  const workers = Array.from({ length: Math.min(simulation.jobs, simulation.seeds) }, () =>
    fork(moduleOf(WORKER), { execArgv: V8_FLAGS }),
  );
  const runners = workers.map(
    (worker): Runner<Count> =>
      (seed) =>
        new Promise((resolve, reject) => {
          worker.removeAllListeners('exit').once('exit', () => reject(new Error(`seed ${seed} has crashed`)));
          worker.once('message', resolve).send({ option: mode.option, seed } satisfies Order);
        }),
  );
  try {
    return await runInOrder(io, simulation, runners, mode);
  } finally {
    for (const worker of workers) worker.kill();
    remove();
  }
}

async function runInOrder<Count extends string>(
  io: Io,
  simulation: Simulation,
  runners: readonly Runner<Count>[],
  mode: Mode<Count>,
): Promise<number> {
  const { from, seeds, isJson, isTraced, stopsAtViolation, worldArgs } = simulation;
  const { report } = createProgress(io);
  const totals = Object.fromEntries(mode.counts.map((name) => [name, 0])) as Record<Count, number>;
  const violations: { seed: number; rule: string; text: string }[] = [];
  let [begun, done, end] = [0, 0, seeds];
  const work = async (run: Runner<Count>): Promise<void> => {
    while (begun < end) {
      const seed = from + begun++;
      const result = await run(seed);
      for (const name of mode.counts) totals[name] += result[name];
      if (result.violation !== null) violations.push({ seed, ...result.violation });
      if (result.violation !== null && stopsAtViolation) end = Math.min(end, seed - from + 1);
      if (isTraced && seed === from + end - 1) io.stderr.write(`${result.trace.join('\n')}\n`);
      report(renderProgress(++done, seeds, violations));
    }
  };
  await Promise.all(runners.map(work));
  violations.sort((a, b) => a.seed - b.seed);
  const summary = `${done} seeds; ${mode.summarize(totals)}; ${violations.length} violations\n`;
  io.stdout.write(isJson ? renderJson({ seeds: done, ...totals, violations }) : summary);
  for (const { seed, rule, text } of violations) {
    const command = [PROGRAM, mode.option, '--seed', seed, ...worldArgs, '--trace'].join(' ');
    io.stderr.write(`seed ${seed} violates ${rule}: ${text}\nreproduce with: ${command}\n`);
  }
  return violations.length === 0 ? EXIT.ok : EXIT.failed;
}

// Runs a range of seeds with the kernel alone, and prints the result.

import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { EXIT } from '../../../src/platform/errors.js';
import { runKernel } from '../kernel/kernel-world.js';
import { renderProgress } from './report.js';
import { createProgress, PROGRAM, type Simulation } from './run-seeds.js';

/** Prints the report and returns the exit code. */
export function runKernelSeeds(io: Io, simulation: Simulation): number {
  const { from, seeds, isJson, isTraced, stopsAtViolation, worldArgs } = simulation;
  const { report } = createProgress(io);
  const rules = new Set([...simulation.rules].filter((rule) => rule !== 'persist-before-send'));
  const totals = { seeds: 0, handovers: 0 };
  const violations: { seed: number; rule: string; text: string }[] = [];
  for (let seed = from; seed < from + seeds && !(stopsAtViolation && violations.length > 0); seed++) {
    const trace = isTraced && seed === from + seeds - 1 ? (line: string) => io.stderr.write(`${line}\n`) : undefined;
    const { handovers, violation } = runKernel(seed, rules, trace);
    totals.seeds += 1;
    totals.handovers += handovers;
    if (violation !== null) violations.push({ seed, ...violation });
    report(renderProgress(totals.seeds, seeds, violations));
  }
  const summary = `${totals.seeds} seeds; ${totals.handovers} changes of the writable server; ${violations.length} violations\n`;
  io.stdout.write(isJson ? renderJson({ ...totals, violations }) : summary);
  for (const { seed, rule, text } of violations) {
    const command = [PROGRAM, '--kernel --seed', seed, ...worldArgs, '--trace'].join(' ');
    io.stderr.write(`seed ${seed} violates ${rule}: ${text}\nreproduce with: ${command}\n`);
  }
  return violations.length === 0 ? EXIT.ok : EXIT.failed;
}

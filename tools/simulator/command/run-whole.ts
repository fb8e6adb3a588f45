// Runs a range of seeds with whole monitors, and prints the result.

import type { Io } from '../../../src/cli/terminal/io.js';
import { renderJson } from '../../../src/cli/terminal/json-output.js';
import { EXIT } from '../../../src/platform/errors.js';
import { runOperations } from '../whole/operations.js';
import { renderProgress } from './report.js';
import { createProgress, PROGRAM, type Simulation } from './run-seeds.js';

/** Prints the report and returns the exit code. */
export async function runWhole(
  io: Io,
  { from, seeds, isJson, isTraced, stopsAtViolation }: Simulation,
): Promise<number> {
  const { report } = createProgress(io);
  const totals = { seeds: 0, commands: 0, succeeded: 0, faults: 0 };
  const violations: { seed: number; rule: string; text: string }[] = [];
  for (let seed = from; seed < from + seeds && !(stopsAtViolation && violations.length > 0); seed++) {
    const { commands, succeeded, faults, violation, trace } = await runOperations(seed);
    totals.seeds += 1;
    totals.commands += commands;
    totals.succeeded += succeeded;
    totals.faults += faults;
    const isLast = seed === from + seeds - 1 || (stopsAtViolation && violation !== null);
    if (isTraced && isLast) io.stderr.write(`${trace.join('\n')}\n`);
    if (violation !== null) violations.push({ seed, ...violation });
    report(renderProgress(totals.seeds, seeds, violations));
  }
  const summary = `${totals.seeds} seeds; ${totals.commands} commands, of which ${totals.succeeded} succeeded; ${totals.faults} faults; ${violations.length} violations\n`;
  io.stdout.write(isJson ? renderJson({ ...totals, violations }) : summary);
  for (const { seed, rule, text } of violations)
    io.stderr.write(
      `seed ${seed} violates ${rule}: ${text}\nreproduce with: ${PROGRAM} --whole --seed ${seed} --trace\n`,
    );
  return violations.length === 0 ? EXIT.ok : EXIT.failed;
}

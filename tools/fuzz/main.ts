// `npm run fuzz`: runs one fuzzing trial and prints its result.

import { parseArgs } from 'node:util';
import type { Sent } from './sender.js';
import { tryFuzz } from './trial.js';

const USAGE = `usage: npm run fuzz [-- OPTIONS]

Sends random and mutated input to both ports of a real monitor while its master accepts writes. Exits with 1 if the
monitor crashes, logs an error, uses too much memory or delays other clients, or if writes are interrupted.

  --inputs N   number of inputs (default: 1000000)
  --seed N     reproduce the inputs of an earlier run
`;

const { values } = parseArgs({
  options: {
    inputs: { type: 'string', default: '1000000' },
    seed: { type: 'string', default: String(Date.now() % 1_000_000) },
    help: { type: 'boolean', default: false },
  },
});
process.exit(values.help ? help() : await fuzz(wholeNumber('inputs'), wholeNumber('seed')));

function help(): number {
  process.stdout.write(USAGE);
  return 0;
}

function wholeNumber(name: 'inputs' | 'seed'): number {
  const value = Number(values[name]);
  if (!Number.isSafeInteger(value) || value < 0)
    throw new Error(`--${name} must be a non-negative integer, not ${values[name]}`);
  return value;
}

async function fuzz(inputs: number, seed: number): Promise<number> {
  process.stdout.write(`fuzz: ${inputs} inputs, seed ${seed}\n`);
  let reported = 0;
  const onProgress = ({ RESP, HTTP }: Sent): void => {
    const tenth = Math.floor((10 * (RESP + HTTP)) / inputs);
    if (tenth > reported && tenth < 10) process.stdout.write(`  ${tenth}0 %\n`);
    reported = tenth;
  };
  const verdict = await tryFuzz({ seed, inputs, onProgress });
  const { sent, seconds, pingP99Ms, peakMb, longestGapMs, faults } = verdict;
  process.stdout.write(
    `${sent.RESP} inputs for RESP and ${sent.HTTP} for HTTP in ${seconds.toFixed(0)} s
PING latency of another client, p99: ${pingP99Ms.toFixed(1)} ms
peak RSS of the monitor: ${peakMb.toFixed(0)} MB
longest write outage: ${longestGapMs.toFixed(0)} ms
${faults.length === 0 ? 'PASSED' : `FAILED: ${faults.join('; ')}`}
`,
  );
  return faults.length === 0 ? 0 : 1;
}

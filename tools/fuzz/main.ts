import { parseArgs } from 'node:util';
import type { Sent } from './fuzz-sender.js';
import { tryFuzz } from './fuzz-trial.js';

const USAGE = `usage: npm run fuzz [-- OPTIONS]

Sends random and mutated inputs to both ports of a real monitor, beside a master that takes writes, and says how they came
through. Exit code 1: the monitor ended, logged an error, grew too much, kept others waiting, or its master took no writes.

  --inputs N   how many (default 1000000)
  --seed N     repeats the same inputs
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
  if (!Number.isSafeInteger(value) || value < 0) throw new Error(`--${name} ${values[name]} is not a whole number`);
  return value;
}

async function fuzz(inputs: number, seed: number): Promise<number> {
  process.stdout.write(`fuzz: ${inputs} inputs, seed ${seed}\n`);
  let told = 0;
  const onProgress = ({ RESP, HTTP }: Sent): void => {
    const tenth = Math.floor((10 * (RESP + HTTP)) / inputs);
    if (tenth > told && tenth < 10) process.stdout.write(`  ${tenth}0 %\n`);
    told = tenth;
  };
  const verdict = await tryFuzz(67, { seed, inputs, onProgress });
  const { sent, seconds, pingP99Ms, largestMb, longestGapMs, faults } = verdict;
  process.stdout.write(
    `${sent.RESP} inputs for RESP and ${sent.HTTP} for HTTP in ${seconds.toFixed(0)} s
another client's PING: 99 % within ${pingP99Ms.toFixed(1)} ms
largest size of the monitor: ${largestMb.toFixed(0)} MB
longest time without a write to the master: ${longestGapMs.toFixed(0)} ms
${faults.length === 0 ? 'PASSED' : `FAILED: ${faults.join('; ')}`}
`,
  );
  return faults.length === 0 ? 0 : 1;
}

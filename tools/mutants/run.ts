// Mutation testing: breaks one rule of the core at a time in a copy of the project, and checks that this is detected.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { usableProcessors } from '../processors.js';
import { ROOT } from '../root.js';
import { failedSeed } from './by-seeds.js';
import { failedTest } from './by-tests.js';
import { MUTANTS, type Mutant } from './mutants.js';

/** How many of the mutants the seeds have to detect; the unit tests have to detect all. */
const MIN_DETECTED_BY_SEEDS = 32;

const { only, by, ...seeds } = new Command('npm run mutants --')
  .description('Break one rule of the core at a time in a copy, and report whether it is detected.')
  .option('--only <pattern>', 'only the rules that match', (text) => new RegExp(text))
  .addOption(new Option('--by <detector>', 'only the unit tests, or only the simulator').choices(['tests', 'seeds']))
  .option('--seeds <count>', 'seeds per mutant', Number, 1000)
  .option('--from <seed>', 'the first seed', Number, Math.floor(Math.random() * 1e9))
  .option('--jobs <count>', 'number of parallel simulations', Number, usableProcessors())
  .parse()
  .opts<{ only?: RegExp; by?: string; seeds: number; from: number; jobs: number }>();

const wanted = MUTANTS.filter(({ rule }) => only?.test(rule) ?? true);
const stop = new AbortController();
let isTesting = false;
const tree = copyProject();
const detectors = [
  { name: 'tests', min: wanted.length, detected: 0, find: ({ file }: Mutant) => runTests(file) },
  {
    name: 'seeds',
    min: Math.min(MIN_DETECTED_BY_SEEDS, wanted.length),
    detected: 0,
    find: () => failedSeed({ tree, ...seeds }),
  },
].filter(({ name }) => by === undefined || name === by);

print(`${wanted.length} mutants; ${seeds.seeds} seeds from ${seeds.from} for each`);
// A test that fails without any change would count as detected for every mutant.
const failed = by === 'seeds' ? null : await runTests();
if (failed !== null) throw new Error(`the unmodified core fails: ${failed}`);
for (const mutant of wanted) await tryMutant(mutant);
for (const { name, detected, min } of detectors)
  print(`the ${name} detected ${detected} of ${wanted.length}; ${min} required`);
process.exitCode = detectors.every(({ detected, min }) => detected >= min) ? 0 : 1;

/** The copy is removed when the process ends. */
function copyProject(): string {
  const copy = mkdtempSync(join(tmpdir(), 'quorate-mutants-'));
  process.once('exit', () => rmSync(copy, { recursive: true, force: true }));
  process.on('SIGINT', () => {
    stop.abort();
    if (!isTesting) process.exit(130);
  });
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: ROOT, encoding: 'utf8' });
  for (const file of files.trim().split('\n')) cpSync(join(ROOT, file), join(copy, file), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

/** After Ctrl-C the process exits here, once the tests have stopped and their compiled files are removed. */
async function runTests(changedFile?: string): Promise<string | null> {
  isTesting = true;
  try {
    return await failedTest(tree, stop.signal, changedFile);
  } finally {
    isTesting = false;
    if (stop.signal.aborted) process.exit(130);
  }
}

async function tryMutant(mutant: Mutant): Promise<void> {
  const path = join(tree, 'sentinel', mutant.file);
  const source = readFileSync(path, 'utf8');
  print(mutant.rule);
  writeFileSync(path, source.split(mutant.from).join(mutant.to));
  for (const detector of detectors) {
    const finding = await detector.find(mutant);
    detector.detected += Number(finding !== null);
    print(`  ${detector.name}: ${finding ?? 'NOT DETECTED'}`);
  }
  writeFileSync(path, source);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

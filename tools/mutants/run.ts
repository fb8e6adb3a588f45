import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Command, Option } from 'commander';
import { brokenSeed } from './by-seeds.js';
import { failedTest } from './by-tests.js';
import { MUTANTS, type Mutant } from './mutants.js';

/** How many of the mutants the seeds have to notice; the unit tests have to notice all. */
const NOTICED_BY_SEEDS = 32;

const { only, by, ...seeds } = new Command('npm run mutants --')
  .description('Breaks one rule of the core after the other in a copy, and says whether that is noticed.')
  .option('--only <pattern>', 'only the rules that match', (text) => new RegExp(text))
  .addOption(new Option('--by <judge>', 'only the unit tests, or only the simulator').choices(['tests', 'seeds']))
  .option('--seeds <count>', 'how many seeds for each mutant', Number, 1000)
  .option('--from <seed>', 'the first seed', Number, Math.floor(Math.random() * 1e9))
  .option('--jobs <count>', 'how many worlds at the same time', Number, availableParallelism())
  .parse()
  .opts<{ only?: RegExp; by?: string; seeds: number; from: number; jobs: number }>();

const wanted = MUTANTS.filter(({ rule }) => only?.test(rule) ?? true);
const tree = copyProject();
const judges = [
  { name: 'tests', min: wanted.length, noticed: 0, find: ({ file }: Mutant) => failedTest(tree, file) },
  {
    name: 'seeds',
    min: Math.min(NOTICED_BY_SEEDS, wanted.length),
    noticed: 0,
    find: () => brokenSeed({ tree, ...seeds }),
  },
].filter(({ name }) => by === undefined || name === by);

say(`${wanted.length} mutants; ${seeds.seeds} seeds from ${seeds.from} for each`);
// A test that fails without any change would count as noticed for every mutant.
const failed = by === 'seeds' ? null : failedTest(tree);
if (failed !== null) throw new Error(`the core fails as it is: ${failed}`);
for (const mutant of wanted) await tryMutant(mutant);
for (const { name, noticed, min } of judges)
  say(`the ${name} noticed ${noticed} of ${wanted.length}; ${min} are asked for`);
process.exitCode = judges.every(({ noticed, min }) => noticed >= min) ? 0 : 1;

/** The copy is removed when the process ends. */
function copyProject(): string {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  const copy = mkdtempSync(join(tmpdir(), 'quorate-mutants-'));
  process.once('exit', () => rmSync(copy, { recursive: true, force: true }));
  process.once('SIGINT', () => process.exit(130));
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], { cwd: root, encoding: 'utf8' });
  for (const file of files.trim().split('\n')) cpSync(join(root, file), join(copy, file), { recursive: true });
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'));
  return copy;
}

async function tryMutant(mutant: Mutant): Promise<void> {
  const path = join(tree, 'sentinel', mutant.file);
  const source = readFileSync(path, 'utf8');
  say(mutant.rule);
  writeFileSync(path, source.split(mutant.from).join(mutant.to));
  for (const judge of judges) {
    const finding = await judge.find(mutant);
    judge.noticed += Number(finding !== null);
    say(`  ${judge.name}: ${finding ?? 'NOT NOTICED'}`);
  }
  writeFileSync(path, source);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

// Runs test files with mocha, and collects the numbers of tests and the time of each file from `mocha-plugin.ts`.

import {
  chmodSync,
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { toError } from '../../src/platform/errors.js';
import { usableProcessors } from '../processors.js';
import { ROOT } from '../root.js';
import { compile, V8_FLAGS, type Compiled } from './compile.js';
import { launch, type LaunchOptions } from './launch.js';
import { Pool, type Started } from './side-by-side.js';
import { isSideBySide, type CommandLine, type Mode } from './suites.js';

export interface MochaRun {
  /** Absolute, or relative to the root of the checkout. */
  readonly files: readonly string[];
  readonly mode: Mode;
  /** Leaves out the tests that have `@long` in their titles, and samples the sweeps. */
  readonly isShort: boolean;
  /** A regular expression that selects tests by their titles. */
  readonly grep?: string;
  /** Starts another version of Node. */
  readonly node?: CommandLine;
  /** For mocha. */
  readonly flags?: readonly string[];
}

export interface Tally {
  readonly passed: number;
  /** Includes failed hooks, as mocha's own number does. */
  readonly failures: readonly FailedTest[];
  readonly skipped: number;
  readonly files: readonly FileTime[];
}

export interface FailedTest {
  /** With the titles of the `describe` blocks around it. */
  readonly title: string;
  /** The message and the stack of the error. */
  readonly error: string;
}

export interface FileTime {
  readonly file: string;
  /** The tests and their hooks. It includes the loading of the file, unless several files share a process. */
  readonly ms: number;
  /** The processor time of all its processes. It is known only for an isolated file. */
  readonly cpuMs?: number;
}

export interface WorkResult {
  /** Null on success; otherwise how the command ended. */
  readonly failure: string | null;
  /** Only mocha has one. After a crash or an interruption, it covers what had ended by then. */
  readonly tally?: Tally;
}

const TALLY_LINE = z.union([
  z.object({ kind: z.enum(['passed', 'skipped', 'begun', 'ended']) }),
  z.object({ kind: z.literal('failed'), title: z.string(), error: z.string() }),
  z.object({ kind: z.literal('time'), file: z.string(), ms: z.number() }),
]);
export type TallyLine = z.infer<typeof TALLY_LINE>;

const MOCHA = 'node_modules/mocha/bin/mocha.js';
const SETTINGS = '.mocharc.json';
const PLUGIN = 'tools/test/mocha-plugin.ts';
const ISOLATE = 'tools/test/isolate.sh';
/** An unhandled rejection ends a monitor. Mocha ignores one, unless Node raises it as an uncaught exception. */
const NODE_FLAGS = ['--enable-source-maps', '--unhandled-rejections=strict'];
const NOTHING: Tally = { passed: 0, failures: [], skipped: 0, files: [] };

type Result = Required<WorkResult>;

/** `options.cwd` is the root of the checkout. A run without any test, or with a skipped one, is a failure. */
export async function runMocha(run: MochaRun, options: LaunchOptions): Promise<Result> {
  return await (await startMocha(run, options, new Pool())).ended;
}

/** Like `runMocha`, beside the other jobs of the pool. Resolves when the last file has started. */
export async function startMocha(run: MochaRun, options: LaunchOptions, pool: Pool): Promise<Started<Result>> {
  const compiled = await compile([...run.files, PLUGIN]).catch(toError);
  if (compiled instanceof Error)
    return { ended: Promise.resolve(failedWith('the tests cannot be compiled', compiled)) };
  // The user's options for mocha could leave tests out.
  const env = { ...options.env, MOCHA_OPTIONS: '', SHORT_TESTS: run.isShort ? '1' : '' };
  const session = { ...run, compiled, directory: makeDirectory(), options: { ...options, env } };
  const batches = isSideBySide(run.mode) ? run.files.map((file) => [file]) : [run.files];
  const results: Promise<Result>[] = [];
  for (const [place, files] of batches.entries()) {
    if (options.stop.aborted) break;
    const job = () =>
      runBatch(session, files, join(session.directory, String(place))).catch((error: unknown) =>
        failedWith('the runner failed', toError(error)),
      );
    results.push((await pool.start(job, filesPerProcessor(run))).ended);
  }
  const ended = Promise.all(results).finally(() => {
    compiled.remove();
    rmSync(session.directory, { recursive: true, force: true });
  });
  return { ended: ended.then((all) => combine(all, batches)) };
}

interface Session extends MochaRun {
  readonly compiled: Compiled;
  /** For the files of this run. */
  readonly directory: string;
  readonly options: LaunchOptions;
}

/**
 * The pool sees only the present load, and a long file may need much more later: a PostgreSQL lab over half a processor,
 * and three stock hosts a whole one.
 */
function filesPerProcessor({ mode, isShort }: MochaRun): number {
  if (mode !== 'isolated') return 1;
  return isShort ? 4 : 1.5;
}

function makeDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-'));
  // Servers run as other users, and keep their files below it.
  chmodSync(directory, 0o755);
  mkdirSync(join(directory, 't'));
  // Compiled tests need no tsx. With any option for Node, mocha would start another process, without the flags of `node`.
  const settings = z.looseObject({}).parse(JSON.parse(readFileSync(join(ROOT, SETTINGS), 'utf8')));
  const forNode = { import: undefined, 'unhandled-rejections': undefined };
  writeFileSync(join(directory, SETTINGS), JSON.stringify({ ...settings, ...forNode }));
  return directory;
}

/** Runs mocha once. The names of the run's own files begin with `prefix`. */
async function runBatch(session: Session, files: readonly string[], prefix: string): Promise<Result> {
  const { mode, compiled, directory, options } = session;
  const [tallyFile, timesFile] = [`${prefix}.tally`, `${prefix}.times`];
  const isIsolated = mode === 'isolated';
  const isolation = isIsolated ? { TIMES_FILE: timesFile, TMPDIR: join(directory, 't') } : {};
  const env = { ...options.env, ...isolation, TALLY_FILE: tallyFile };
  const launching = { ...options, env, killsDescendants: true };
  const command = commandFor(session, files);
  const exit = await (isSideBySide(mode)
    ? launchBeside(command, launching, { files, prefix })
    : launch(command, launching));
  const { failure, tally } = readResult(exit, tallyFile, compiled);
  const cpu = isIsolated ? { cpuMs: cpuMsIn(readIfPresent(timesFile)) } : {};
  return { failure, tally: { ...tally, files: tally.files.map((time) => ({ ...time, ...cpu })) } };
}

/** Like `launch`, but prints the output in one piece at the end, because other files are running too. */
async function launchBeside(
  command: CommandLine,
  options: LaunchOptions,
  { files, prefix }: { files: readonly string[]; prefix: string },
): Promise<string | null> {
  const output = openSync(`${prefix}.output`, 'a');
  const exit = await launch(command, { ...options, output });
  closeSync(output);
  const text = readIfPresent(`${prefix}.output`).trim();
  if (text !== '') print(`--- ${files.join(', ')}\n  ${text}\n\n`, options.output);
  return exit;
}

function failedWith(what: string, { message }: Error): Result {
  return { failure: `${what}: ${message.replaceAll('\n', ' ')}`, tally: NOTHING };
}

function combine(results: readonly Result[], batches: readonly (readonly string[])[]): Result {
  const sum = (kind: 'passed' | 'skipped') => results.reduce((total, { tally }) => total + tally[kind], 0);
  const failures = results.flatMap(({ tally }) => tally.failures);
  const files = results.flatMap(({ tally }) => tally.files);
  const tally = { passed: sum('passed'), failures, skipped: sum('skipped'), files };
  const failed = batches.filter((_, place) => results[place]?.failure !== null).flat();
  if (failed.length === 0) return { failure: hiddenFailure(tally), tally };
  const cause = batches.length === 1 ? results[0]?.failure : null;
  return { failure: cause ?? `failures in ${failed.join(', ')}`, tally };
}

function commandFor(session: Session, files: readonly string[]): CommandLine {
  const { node = [process.execPath, ...V8_FLAGS], flags = [], mode, isShort, grep = '', compiled, directory } = session;
  const titles = `^${isShort ? '(?![^]*@long)' : ''}[^]*(?:${grep})`;
  const jobs = mode === 'parallel' ? ['--parallel', '--jobs', String(usableProcessors())] : [];
  const mocha = [
    MOCHA,
    '--config',
    join(directory, SETTINGS),
    '--require',
    compiled.moduleOf(PLUGIN),
    ...flags,
    ...jobs,
  ];
  const command = [...node, ...NODE_FLAGS, ...mocha, '--grep', titles, ...files.map(compiled.moduleOf)] as const;
  return mode === 'isolated' ? [ISOLATE, ...command] : command;
}

/** `exit` is the result of `launch`. A test that ends the process with status 0 must not hide the tests after it. */
function readResult(exit: string | null, tallyFile: string, { sourceOf }: Compiled): Result {
  const counts = { passed: 0, skipped: 0, begun: 0, ended: 0 };
  const failures: FailedTest[] = [];
  const times = new Map<string, number>();
  for (const json of readIfPresent(tallyFile).split('\n').slice(0, -1)) {
    const line = TALLY_LINE.parse(JSON.parse(json));
    if (line.kind === 'time') times.set(line.file, (times.get(line.file) ?? 0) + line.ms);
    else if (line.kind === 'failed') failures.push({ title: line.title, error: line.error });
    else counts[line.kind]++;
  }
  const { begun, ended, ...tests } = counts;
  return {
    failure: exit ?? (ended > 0 && ended === begun ? null : 'exit status 0 before the last test'),
    tally: { ...tests, failures, files: [...times].map(([module, ms]) => ({ file: sourceOf(module), ms })) },
  };
}

/** Adds up the output of the shell's `times`, in which each figure has the form `1m2.345s`. */
function cpuMsIn(times: string): number {
  const figures = [...times.matchAll(/(\d+)m(\d+)\D(\d{3})s/g)];
  return figures.reduce(
    (sum, [, minutes, seconds, ms]) => sum + 60_000 * Number(minutes) + Number(`${seconds}${ms}`),
    0,
  );
}

/** What is wrong with a run although mocha exited with status 0. */
function hiddenFailure({ passed, failures, skipped }: Tally): string | null {
  if (failures.length > 0) return 'exit status 0 after a failed test';
  if (skipped > 0) return 'a test was skipped';
  return passed === 0 ? 'no test ran' : null;
}

function readIfPresent(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

function print(text: string, descriptor: number | undefined): void {
  if (descriptor === undefined) process.stdout.write(text);
  else writeSync(descriptor, text);
}

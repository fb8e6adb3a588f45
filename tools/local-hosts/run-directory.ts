// The working directory of a demo or benchmark run. It records the run's processes, so that the next run can
// distinguish a live run from a crashed one.

import { lstatSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AppError } from '../../src/platform/errors.js';
import { readProcStat } from '../../src/platform/processes/proc-stat.js';

const RUN_FILE = 'run.json';

export interface RunDirectory {
  readonly dir: string;
  /** Whether files left by a crashed run were removed. */
  readonly hadStaleRun: boolean;
  /** Must be called whenever a process was started. */
  record(processes: readonly NamedPid[]): void;
  remove(): void;
}

export interface NamedPid {
  readonly name: string;
  readonly pid: number;
}

interface RecordedProcess extends NamedPid {
  readonly startTicks: number;
}

/**
 * Removes what a crashed run left behind. Throws `E_STATE_LOCKED` if processes of an earlier run are still alive, and
 * `E_STATE_FOREIGN` if another program created the directory.
 */
export function claimRunDirectory({ dir, owner }: { dir: string; owner: NamedPid }): RunDirectory {
  const hadStaleRun = clearStaleRun(dir);
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  const record = (processes: readonly NamedPid[]) => writeRunFile(dir, [owner, ...processes]);
  record([]);
  return { dir, hadStaleRun, record, remove: () => rmSync(dir, { recursive: true, force: true }) };
}

function clearStaleRun(dir: string): boolean {
  const found = lstatSync(dir, { throwIfNoEntry: false });
  if (found === undefined) return false;
  const foreign = (text: string) =>
    new AppError('E_STATE_FOREIGN', `${dir} ${text}`, { hint: 'Remove it, or choose another directory with --dir.' });
  if (!found.isDirectory()) throw foreign('is not a directory');
  if (found.uid !== process.getuid?.()) throw foreign('belongs to another user');
  if (readdirSync(dir).length === 0) return false;
  const recorded = readRunFile(dir);
  if (recorded === null) throw foreign('was not created by the demo');
  refuseLiveRun(recorded);
  rmSync(dir, { recursive: true });
  return true;
}

function refuseLiveRun(recorded: readonly RecordedProcess[]): void {
  const alive = recorded.filter(({ pid, startTicks }) => readProcStat(pid)?.startTicks === startTicks);
  if (alive.length === 0) return;
  const names = alive.map(({ name, pid }) => `${name} (${pid})`).join(', ');
  throw new AppError('E_STATE_LOCKED', `a demo is already running, or was left behind: ${names}`, {
    hint: `Stop it with: kill ${alive.map(({ pid }) => pid).join(' ')}`,
  });
}

function readRunFile(dir: string): readonly RecordedProcess[] | null {
  try {
    const parsed: unknown = JSON.parse(readFileSync(join(dir, RUN_FILE), 'utf8'));
    return Array.isArray(parsed) && parsed.every(isRecordedProcess) ? parsed : null;
  } catch {
    // Without a valid list, the directory could belong to anything.
    return null;
  }
}

function isRecordedProcess(value: unknown): value is RecordedProcess {
  if (typeof value !== 'object' || value === null) return false;
  const { name, pid, startTicks } = value as Record<string, unknown>;
  return typeof name === 'string' && Number.isSafeInteger(pid) && typeof startTicks === 'number';
}

function writeRunFile(dir: string, processes: readonly NamedPid[]): void {
  const recorded = processes.map(({ name, pid }) => ({ name, pid, startTicks: readProcStat(pid)?.startTicks ?? 0 }));
  const temporary = join(dir, `${RUN_FILE}.new`);
  writeFileSync(temporary, `${JSON.stringify(recorded, null, 2)}\n`, { mode: 0o600 });
  renameSync(temporary, join(dir, RUN_FILE));
}

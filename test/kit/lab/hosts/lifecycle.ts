// Creates and removes a lab's directory and namespaces, including those left by a run that was killed.

import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readProcStat } from '../../../../src/platform/processes/proc-stat.js';
import { runTool } from './system-tool.js';

export interface LabLife {
  readonly dir: string;
  /** Kills every process in the lab's namespaces, and removes the lab. */
  readonly close: () => void;
}

/** A process may have only one lab open at a time. The lab is removed even if the run is interrupted. */
export function beginLab(): LabLife {
  const dir = inTurn(() => {
    removeLeftovers();
    return claimLabDirectory();
  });
  const remove = () => removeLab(process.pid);
  process.once('exit', remove);
  const signals = watchSignals();
  const close = () => {
    signals.stop();
    process.off('exit', remove);
    remove();
  };
  return { dir, close };
}

/** Other labs of this machine may begin at the same moment. */
function inTurn<T>(work: () => T): T {
  const lock = openSync('/run/lock/qlab', 'w');
  try {
    execFileSync('flock', ['3'], { stdio: ['ignore', 'ignore', 'inherit', lock] });
    return work();
  } finally {
    closeSync(lock);
  }
}

/** Turns signals into a normal exit, so that the `exit` handler runs. */
function watchSignals(): { stop(): void } {
  const ends = (['SIGTERM', 'SIGHUP', 'SIGINT'] as const).map((signal) => {
    const end = () => process.exit(signal === 'SIGINT' ? 130 : 143);
    process.on(signal, end);
    return () => process.off(signal, end);
  });
  return {
    stop: () => {
      for (const end of ends) end();
    },
  };
}

const NAMESPACES = '/run/netns';
export const NAMESPACE_FILES = '/etc/netns';
const NAME = /^qlab-(\d+)(?:-|$)/;

/** Records the owner's start time, so that a later run can check whether the owner is still alive. */
export function claimLabDirectory(): string {
  const dir = directoryOf(process.pid);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { mode: 0o700 });
  writeFileSync(join(dir, 'owner'), String(readProcStat(process.pid)?.startTicks));
  return dir;
}

/** The namespace of a host, or of the switch, in this process's lab. */
export function namespaceName(what: number | 'switch'): string {
  return `qlab-${process.pid}-${what}`;
}

/** Removes the labs whose owners have died. @returns the PIDs of those owners */
export function removeLeftovers(): readonly number[] {
  const dead = [...new Set([...namesIn(NAMESPACES), ...namesIn(tmpdir())].map(ownerOf))].filter(
    (owner) => owner !== null && owner !== process.pid && !isAlive(owner),
  );
  for (const owner of dead) if (owner !== null) removeLab(owner);
  return dead.filter((owner) => owner !== null);
}

/** Kills every process in the lab's namespaces, then removes the namespaces and the directory. */
export function removeLab(owner: number): void {
  const namespaces = namesIn(NAMESPACES).filter((name) => ownerOf(name) === owner);
  for (const name of namespaces) killWithin(name);
  for (const name of namespaces) runTool('ip', ['netns', 'del', name]);
  for (const name of namespaces) rmSync(join(NAMESPACE_FILES, name), { recursive: true, force: true });
  rmSync(directoryOf(owner), { recursive: true, force: true, maxRetries: 5 });
}

function killWithin(namespace: string): void {
  const pids = runTool('ip', ['netns', 'pids', namespace]).split('\n').filter(Boolean).map(Number);
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
  }
}

function isAlive(owner: number): boolean {
  const stat = readProcStat(owner);
  const file = join(directoryOf(owner), 'owner');
  return stat !== null && (!existsSync(file) || readFileSync(file, 'utf8') === String(stat.startTicks));
}

function ownerOf(name: string): number | null {
  const pid = NAME.exec(name)?.[1];
  return pid === undefined ? null : Number(pid);
}

function namesIn(folder: string): readonly string[] {
  return existsSync(folder) ? readdirSync(folder).filter((name) => NAME.test(name)) : [];
}

function directoryOf(owner: number): string {
  return join(tmpdir(), `qlab-${owner}`);
}

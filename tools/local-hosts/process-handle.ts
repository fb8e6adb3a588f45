// Child processes that log to a file, and can be signaled, restarted and stopped.

import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { AppError } from '../../src/platform/errors.js';
import { pause, type Timers } from '../../src/platform/timers.js';

/** Output is appended to `logFile`. */
export interface Launch {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly logFile: string;
}

/** The caller must stop the process. `restart` changes its PID. */
export interface ProcessHandle {
  readonly name: string;
  pid(): number;
  isAlive(): boolean;
  kill(signal: NodeJS.Signals): void;
  /** Resolves with the exit code, or with null if a signal ended the process. */
  ended(): Promise<number | null>;
  /** Does nothing while the process is running. */
  restart(): Promise<void>;
  /** Sends SIGTERM, then SIGKILL after `timeoutMs`. Never rejects. */
  stop(timeoutMs: number): Promise<void>;
  /** The last lines of the log, for error messages. For a process that has logged nothing, what it waits for. */
  logTail(): string;
}

/** The process gets its own session, so that Ctrl-C in the terminal reaches only its parent. */
export async function startProcess({ launch, timers }: { launch: Launch; timers: Timers }): Promise<ProcessHandle> {
  let child = await spawnLogged(launch);
  const isAlive = () => child.exitCode === null && child.signalCode === null;
  const kill = (signal: NodeJS.Signals) => {
    if (isAlive()) child.kill(signal);
  };
  const ended = async () => {
    if (isAlive()) await once(child, 'exit');
    return child.exitCode;
  };
  return {
    name: launch.name,
    pid: () => child.pid ?? 0,
    isAlive,
    kill,
    ended,
    restart: async () => {
      if (!isAlive()) child = await spawnLogged(launch);
    },
    stop: async (timeoutMs) => {
      kill('SIGTERM');
      // A stopped process handles SIGTERM only after it continues.
      kill('SIGCONT');
      await Promise.race([ended(), pause(timers, timeoutMs)]);
      kill('SIGKILL');
      await ended();
    },
    logTail: () => lastLines(launch.logFile) || (isAlive() ? waitsOf(child.pid ?? 0) : ''),
  };
}

async function spawnLogged({ name, command, args, cwd, logFile }: Launch): Promise<ChildProcess> {
  const log = openSync(logFile, 'a', 0o600);
  try {
    const child = spawn(command, args, { cwd, stdio: ['ignore', log, log], detached: true });
    await once(child, 'spawn');
    return child;
  } catch (cause) {
    throw new AppError('E_UNREACHABLE', `${name}: cannot start ${command}`, { cause });
  } finally {
    closeSync(log);
  }
}

function lastLines(logFile: string): string {
  try {
    return readFileSync(logFile, 'utf8').trimEnd().split('\n').slice(-4).join('\n');
  } catch (cause) {
    return `(no log: ${String(cause)})`;
  }
}

/** What the threads of a process wait for, and its open files: the only trace of one that hangs before it logs. */
function waitsOf(pid: number): string {
  const isStuck = `grep -q futex /proc/${pid}/wchan && [ $(ps -o etimes= -p ${pid}) -gt 20 ]`;
  const stacks = `${isStuck} && timeout 20 gdb -q -batch -p ${pid} -ex "thread apply all backtrace 20"`;
  const script = `ps -L -o stat,time,wchan:30,comm -p ${pid}; ls -l /proc/${pid}/fd; ${stacks}`;
  return spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout;
}

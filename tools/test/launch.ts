// Runs a command in a process group of its own, so that an interruption reaches all its processes, and only once.

import { spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { descendantsOf, killAll } from './descendants.js';
import type { CommandLine } from './suites.js';

export interface LaunchOptions {
  readonly cwd: string;
  readonly stop: AbortSignal;
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** A file descriptor for standard output and standard error. By default they are those of this process. */
  readonly output?: number;
  /** Receives standard error instead. */
  readonly onStderr?: (text: string) => void;
  /**
   * Whether an interruption also ends the processes that have left the group, such as the servers of a test. It is off by
   * default, because a killed package manager would leave the machine half configured.
   */
  readonly killsDescendants?: boolean;
}

/** Less than the 30 s after which `.ci/run` kills the runner. */
const CLEAN_UP_MS = 20_000;
const POLL_MS = 50;

/**
 * When `stop` is aborted, the group receives SIGINT. The promise then resolves when all its processes have exited;
 * those that remain after 20 s are killed.
 *
 * @returns null if the command exited with status 0, and otherwise how it ended. It never rejects.
 */
export async function launch([program, ...args]: CommandLine, options: LaunchOptions): Promise<string | null> {
  const { cwd, stop, env, output = 'inherit', onStderr, killsDescendants = false } = options;
  if (stop.aborted) return 'interrupted';
  const child = spawn(program === 'node' ? process.execPath : program, args, {
    cwd,
    env: { ...process.env, ...env },
    stdio: ['ignore', output, onStderr === undefined ? output : 'pipe'],
    detached: true,
  });
  if (onStderr !== undefined) child.stderr?.setEncoding('utf8').on('data', onStderr);
  let groupEnded = Promise.resolve();
  const interrupt = (): void => {
    if (child.pid === undefined) return;
    // They are listed before the signal, because a process is no longer a descendant when its parent has exited.
    const descendants = killsDescendants ? descendantsOf(child.pid) : [];
    groupEnded = endGroup(child.pid).then(() => killAll(descendants));
  };
  stop.addEventListener('abort', interrupt);
  const failure = await new Promise<string | null>((resolve) => {
    child.once('error', ({ message }) => resolve(`cannot run ${program}: ${message}`));
    child.once('close', (status, signal) => {
      if (status === 0) resolve(null);
      else resolve(signal === null ? `exit status ${status}` : `killed by ${signal}`);
    });
  });
  stop.removeEventListener('abort', interrupt);
  await groupEnded;
  return failure;
}

async function endGroup(leader: number): Promise<void> {
  const deadlineMs = performance.now() + CLEAN_UP_MS;
  signalGroup(leader, 'SIGINT');
  while (signalGroup(leader, 0)) {
    if (performance.now() > deadlineMs) {
      signalGroup(leader, 'SIGKILL');
      return;
    }
    await sleep(POLL_MS);
  }
}

/** @returns whether the group still has a process that can be signalled */
function signalGroup(leader: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(-leader, signal);
  } catch {
    return false;
  }
}

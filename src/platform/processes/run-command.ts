import { spawn } from 'node:child_process';
import type { Timers } from '../timers.js';

/**
 * Runs a command. Resolves with null, or with the reason of a failure; never rejects. At the limit, or on the signal,
 * the command is killed with everything that it has started.
 */
export type RunCommand = (command: readonly string[], limitMs: number, signal?: AbortSignal) => Promise<string | null>;

const MAX_COMPLAINT_CHARS = 4096;
const MAX_REASON_CHARS = 200;
/** How long to wait for the end of the output after a command has ended: another process may hold it open. */
const CLOSE_LIMIT_MS = 100;

/** Runs commands without a shell. The reason of a failure is the first line of the error output. */
export function createRunCommand({ timers }: { readonly timers: Timers }): RunCommand {
  return async (command, limitMs, signal) => (await runToEnd({ command, limitMs, signal, timers })).problem;
}

/** A command, and how it is run. */
export interface CommandStart {
  readonly command: readonly string[];
  readonly limitMs: number;
  /** Cancels the command. */
  readonly signal?: AbortSignal | undefined;
  /** Its working directory; default: that of this process. */
  readonly directory?: string;
  /** Its whole environment; default: that of this process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Whether its standard output is kept; default: it is dropped. */
  readonly output?: 'keep';
  readonly timers: Timers;
}

/** How a command has ended. */
export interface CommandEnd {
  /** Null if it succeeded. */
  readonly problem: string | null;
  /** Null if a signal ended it; 127 if it could not be started, as in a shell. */
  readonly exitCode: number | null;
  /** The beginning of what it has printed, if that is kept. */
  readonly output?: string;
}

/** Never rejects. */
export function runToEnd(start: CommandStart): Promise<CommandEnd> {
  const { command, limitMs, signal, directory: cwd, env, timers } = start;
  const [program, ...words] = command;
  return new Promise((resolve) => {
    if (program === undefined) return resolve({ problem: 'there is no command', exitCode: 127 });
    if (signal?.aborted === true) return resolve({ problem: `${program}: ${UNWANTED}`, exitCode: null });
    // A process group of its own, so that all of it can be killed. Otherwise a program started by a script would go on
    // alone.
    const stdout = start.output === 'keep' ? 'pipe' : 'ignore';
    const child = spawn(program, words, { stdio: ['ignore', stdout, 'pipe'], detached: true, cwd, env });
    let output = '';
    let complaint = '';
    let broken: string | null = null;
    const end = (reason: string | null, exitCode: number | null): void => {
      cancel();
      signal?.removeEventListener('abort', abort);
      for (const stream of [child.stdout, child.stderr]) stream?.destroy();
      const problem = reason === null ? null : `${program}: ${reason}`.slice(0, MAX_REASON_CHARS);
      resolve({ problem, exitCode, ...(stdout === 'pipe' ? { output } : {}) });
    };
    const breakOff = (reason: string): void => {
      broken ??= killGroup(child.pid) ? reason : `${reason}, and could not be ended`;
      timers.after(CLOSE_LIMIT_MS, () => end(broken, null));
    };
    const abort = (): void => breakOff(UNWANTED);
    const cancel = timers.after(limitMs, () => breakOff(`took longer than ${limitMs} ms`));
    signal?.addEventListener('abort', abort, { once: true });
    child.stdout?.on('data', (piece: Buffer) => {
      output = `${output}${String(piece)}`.slice(0, MAX_COMPLAINT_CHARS);
    });
    child.stderr?.on('data', (piece: Buffer) => {
      complaint = `${complaint}${String(piece)}`.slice(0, MAX_COMPLAINT_CHARS);
    });
    const conclude = (code: number | null, by: string | null): void =>
      end(broken ?? (code === 0 ? null : complaint.split('\n')[0] || `ended with ${code ?? by}`), code);
    child.on('error', (error) => end(error.message, 127));
    child.on('exit', (code, by) => void timers.after(CLOSE_LIMIT_MS, () => conclude(code, by)));
    child.on('close', conclude);
  });
}

const UNWANTED = 'it was cancelled, because the lease is over';

/** False when it has ended meanwhile, or runs with rights that this process does not have. */
function killGroup(pid: number | undefined): boolean {
  if (pid === undefined) return false;
  try {
    return process.kill(-pid, 'SIGKILL');
  } catch {
    return false;
  }
}

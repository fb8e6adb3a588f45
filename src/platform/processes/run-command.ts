import { constants } from 'node:os';
import type { Cancel, Timers } from '../timers.js';
import { ProcessTree, type ExitStatus } from './process-tree.js';

/**
 * Runs a command. Resolves with null, or with the reason of a failure; never rejects. At the limit, or on the signal,
 * the command is killed with everything that it has started.
 */
export type RunCommand = (
  command: readonly string[],
  timeoutMs: number,
  signal?: AbortSignal,
) => Promise<string | null>;

const MAX_OUTPUT_CHARS = 4096;
const MAX_REASON_CHARS = 200;
/** How long to wait for the end of the output after a command has ended: another process may hold it open. */
const CLOSE_TIMEOUT_MS = 100;
/** How long its processes may need to die. The guard also waits this long before it enforces the limit by itself. */
const KILL_TIMEOUT_MS = 1000;

/** Runs commands without a shell. The reason of a failure is the first line of the error output. */
export function createRunCommand({ timers }: { readonly timers: Timers }): RunCommand {
  return async (command, timeoutMs, signal) => (await runToEnd({ command, timeoutMs, signal, timers })).problem;
}

/** A command, and how it is run. */
export interface CommandOptions {
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** Cancels the command. */
  readonly signal?: AbortSignal | undefined;
  /** Its working directory; default: that of this process. */
  readonly directory?: string;
  /** Its whole environment; default: that of this process. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Whether its standard output is kept; default: it is dropped. */
  readonly output?: 'keep';
  /** Whether the processes that it leaves behind are killed; default: they stay if it ends by itself. */
  readonly leftovers?: 'kill';
  readonly timers: Timers;
}

/** How a command has ended. */
export interface CommandResult {
  /** Null if it succeeded. */
  readonly problem: string | null;
  /** Null if a signal ended it; 126 or 127 if it could not be started, as in a shell. */
  readonly exitCode: number | null;
  /** The beginning of what it has printed, if that is kept. */
  readonly output?: string;
}

/** Never rejects. */
export function runToEnd(options: CommandOptions): Promise<CommandResult> {
  const { command, timeoutMs, signal, directory, env, timers } = options;
  const [program] = command;
  return new Promise((resolve) => {
    if (program === undefined) return resolve({ problem: 'there is no command', exitCode: 127 });
    if (signal?.aborted === true) return resolve({ problem: `${program}: ${CANCELLED}`, exitCode: null });
    const stdout = options.output === 'keep' ? 'pipe' : 'ignore';
    const mode = options.leftovers === 'kill' ? 'leased' : signal === undefined ? 'lasting' : 'command';
    const spawnOptions = { outputs: [stdout, 'pipe'], directory, env, timers } as const;
    const tree = new ProcessTree({ command, mode, timeoutMs: timeoutMs + KILL_TIMEOUT_MS, ...spawnOptions });
    const child = tree.guard;
    let output = '';
    let stderr = '';
    let killReason: string | null = null;
    let cancelWait: Cancel | undefined;
    const end = (reason: string | null, exitCode: number | null): void => {
      cancel();
      cancelWait?.();
      signal?.removeEventListener('abort', abort);
      for (const stream of [child.stdout, child.stderr]) stream?.destroy();
      const problem = reason === null ? null : `${program}: ${reason}`.slice(0, MAX_REASON_CHARS);
      resolve({ problem, exitCode, ...(stdout === 'pipe' ? { output } : {}) });
    };
    const kill = (reason: string): void => {
      killReason ??= reason;
      tree.killAfter(0);
      cancelWait ??= timers.after(KILL_TIMEOUT_MS, () => end(`${reason}, and could not be ended`, null));
    };
    const abort = (): void => kill(CANCELLED);
    const cancel = timers.after(timeoutMs, () => kill(`took longer than ${timeoutMs} ms`));
    signal?.addEventListener('abort', abort, { once: true });
    child.stdout?.on('data', (chunk: Buffer) => {
      output = `${output}${String(chunk)}`.slice(0, MAX_OUTPUT_CHARS);
    });
    child.stderr?.on('data', (chunk: Buffer) => {
      stderr = `${stderr}${String(chunk)}`.slice(0, MAX_OUTPUT_CHARS);
    });
    const conclude = async (): Promise<void> => {
      const status = await tree.ended;
      if (killReason !== null) return end(killReason, null);
      if (status.kind === 'exited' && status.code === 0) return end(null, 0);
      end(stderr.split('\n')[0] || textOf(status), status.kind === 'exited' ? status.code : null);
    };
    void tree.ended.then(() => timers.after(CLOSE_TIMEOUT_MS, () => void conclude()));
    child.on('close', () => void conclude());
  });
}

const CANCELLED = 'it was cancelled';

function textOf(end: ExitStatus): string {
  if (end.kind === 'guardLost') return end.reason;
  if (end.kind === 'exited') return `ended with ${end.code}`;
  return `ended with ${Object.entries(constants.signals).find(([, number]) => number === end.signal)?.[0] ?? end.signal}`;
}

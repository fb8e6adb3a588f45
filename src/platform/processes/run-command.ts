// Runs an external command without a shell. On timeout or cancellation it is killed with all its descendants.

import { constants } from 'node:os';
import type { Cancel, Timers } from '../timers.js';
import { ProcessTree, type ExitStatus } from './process-tree.js';

/** Resolves with null on success, or with the reason for the failure. Never rejects. */
export type RunCommand = (
  command: readonly string[],
  timeoutMs: number,
  signal?: AbortSignal,
) => Promise<string | null>;

const MAX_OUTPUT_CHARS = 4096;
const MAX_REASON_CHARS = 200;
/** How long to wait for output after the exit, since a descendant may hold the pipes open. */
const CLOSE_TIMEOUT_MS = 100;
/** How long killed processes may take to die. The guard's own deadline is later by the same amount. */
const KILL_TIMEOUT_MS = 1000;

export function createRunCommand({ timers }: { readonly timers: Timers }): RunCommand {
  return async (command, timeoutMs, signal) => (await runToEnd({ command, timeoutMs, signal, timers })).problem;
}

export interface CommandOptions {
  readonly command: readonly string[];
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
  readonly directory?: string;
  /** Replaces the inherited environment. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Standard output is discarded by default. */
  readonly output?: 'keep';
  /** By default, descendants survive if the command exits by itself. */
  readonly leftovers?: 'kill';
  readonly timers: Timers;
}

export interface CommandResult {
  /** Null on success; otherwise the first line of standard error or a description of the exit. */
  readonly problem: string | null;
  /** Null if the command was killed; 126 or 127 if it could not be started, as in a shell. */
  readonly exitCode: number | null;
  /** Standard output, if kept, truncated to `MAX_OUTPUT_CHARS`. */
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
      cancelWait ??= timers.after(KILL_TIMEOUT_MS, () => end(`${reason}, and could not be killed`, null));
    };
    const abort = (): void => kill(CANCELLED);
    const cancel = timers.after(timeoutMs, () => kill(`timed out after ${timeoutMs} ms`));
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
  if (end.kind === 'exited') return `exited with ${end.code}`;
  return `exited with ${Object.entries(constants.signals).find(([, number]) => number === end.signal)?.[0] ?? end.signal}`;
}

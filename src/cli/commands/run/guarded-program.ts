// Runs a program under a guard, so that neither it nor its descendants can outlive the lease or the wrapper.

import { ProcessTree } from '../../../platform/processes/process-tree.js';
import type { Timers } from '../../../platform/timers.js';

export interface GuardedProgramOptions {
  readonly command: readonly string[];
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** The guard exited or failed to start. The program is no longer running. */
  readonly onGuardLost: (reason: string) => void;
}

type Environment = Readonly<Record<string, string | undefined>>;

export class GuardedProgram {
  readonly #options: GuardedProgramOptions;
  #tree: ProcessTree | null = null;
  #ended: Promise<unknown> = Promise.resolve();

  constructor(options: GuardedProgramOptions) {
    this.#options = options;
  }

  /** The process group of the guard, which exits last. Undefined while the program is not running. */
  get processGroup(): number | undefined {
    return this.#tree?.guard.pid;
  }

  /** Resolves with a shell-style exit code once all of the program's processes have exited. */
  start(env: Environment, leaseMs: number | null): Promise<number> {
    const { command, timers, say, onGuardLost } = this.#options;
    const onStuck = (processId: string): void =>
      say(`process ${processId} survived SIGKILL: kill it as root. Another host takes over when the lease expires`);
    const outputs = ['inherit', 'inherit'] as const;
    this.#tree = new ProcessTree({ command, mode: 'leased', timeoutMs: leaseMs, outputs, env, timers, onStuck });
    const ended = this.#tree.ended.then((end) => {
      this.#tree = null;
      if (end.kind === 'guardLost') onGuardLost(end.reason);
      return end.kind === 'exited' ? end.code : end.kind === 'killed' ? 128 + end.signal : 1;
    });
    this.#ended = ended;
    return ended;
  }

  /** Resets the time until the guard kills the program. Null removes the deadline. */
  allow(leaseMs: number | null): void {
    this.#tree?.killAfter(leaseMs);
  }

  signal(signal: number): void {
    this.#tree?.signal(signal);
  }

  /**
   * Sends SIGTERM, and lets the guard kill the program after the timeout. Resolves once all its processes have exited.
   */
  async stop(timeoutMs: number): Promise<void> {
    if (timeoutMs > 0) this.#tree?.terminate();
    this.allow(timeoutMs);
    await this.#ended;
  }
}

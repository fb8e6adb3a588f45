import { ProcessTree } from '../../../platform/processes/process-tree.js';
import type { Timers } from '../../../platform/timers.js';

export interface GuardedProgramOptions {
  readonly command: readonly string[];
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** The guard has ended, or could not be started. The program does not run any more. */
  readonly onGuardLost: (reason: string) => void;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** A program that cannot outlive its lease, or its wrapper. Nor can any process that it starts. */
export class GuardedProgram {
  readonly #options: GuardedProgramOptions;
  #tree: ProcessTree | null = null;
  #ended: Promise<unknown> = Promise.resolve();

  constructor(options: GuardedProgramOptions) {
    this.#options = options;
  }

  /** That of its guard, which ends last. Undefined while it does not run. */
  get processGroup(): number | undefined {
    return this.#tree?.guard.pid;
  }

  /** Resolves with the exit code, as a shell gives it, when none of its processes is left. */
  start(env: Environment, leaseMs: number | null): Promise<number> {
    const { command, timers, say, onGuardLost } = this.#options;
    const onStuck = (processId: string): void =>
      say(`process ${processId} survives SIGKILL: kill it as root. Another host leads when the lease has ended`);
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

  /** It is killed after this time, unless that is changed before. Null: there is no limit. */
  allow(leaseMs: number | null): void {
    this.#tree?.killAfter(leaseMs);
  }

  signal(signal: number): void {
    this.#tree?.signal(signal);
  }

  /** Asks it to end, and lets the guard kill it after the limit. Resolves when none of its processes is left. */
  async stop(timeoutMs: number): Promise<void> {
    if (timeoutMs > 0) this.#tree?.terminate();
    this.allow(timeoutMs);
    await this.#ended;
  }
}

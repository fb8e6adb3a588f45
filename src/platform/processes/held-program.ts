import { within } from '../limit.js';
import type { Timers } from '../timers.js';
import { openProgram, type OpenProgram } from './open-program.js';
import type { ProgramWay } from './program-way.js';

export interface HeldProgramOptions {
  readonly way: ProgramWay;
  /** Sent first, whenever the program starts. */
  readonly greeting?: Buffer;
  readonly timers: Timers;
  /** The program starts, perhaps again. Earlier output came from a program that has ended. */
  readonly onStart?: () => void;
  readonly onOutput: (piece: Buffer) => void;
  /** The program has ended or could not be started, and why. */
  readonly onEnd: (reason: string) => void;
}

const RESTART_AFTER_MS = 500;
const CLOSE_TIMEOUT_MS = 500;
/** If more than this waits, the program hangs. */
const MAX_WAITING_BYTES = 1024 * 1024;

/**
 * A program that is kept running, for what Node itself cannot or may not do. If it ends, the next message starts it
 * again, but not at once.
 */
export class HeldProgram {
  readonly #options: HeldProgramOptions;
  #program: OpenProgram | null = null;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: HeldProgramOptions) {
    this.#options = options;
    this.#start();
  }

  /** False when it could not be sent: the program does not run. */
  send(bytes: Buffer | string): boolean {
    if (this.#program === null && !this.#isClosed) this.#start();
    const program = this.#program;
    if (program === null || program.input.writableLength > MAX_WAITING_BYTES) return false;
    program.input.write(bytes);
    return true;
  }

  isRunning(): boolean {
    return this.#program !== null;
  }

  kill(): void {
    this.#program?.kill();
  }

  /**
   * Closes the program's input, which should end it.
   * @returns whether it did
   */
  async close(): Promise<boolean> {
    this.#isClosed = true;
    const program = this.#program;
    if (program === null) return true;
    const work = program.ended.then(() => true);
    program.input.end();
    return await within({ timers: this.#options.timers, timeoutMs: CLOSE_TIMEOUT_MS, work, onLimit: () => false });
  }

  async ended(): Promise<void> {
    await this.#program?.ended;
  }

  /** Lets this process end before the program. */
  leave(): void {
    const program = this.#program;
    this.#program = null;
    program?.leave();
  }

  #start(): void {
    const { way, greeting, timers, onStart, onOutput, onEnd } = this.#options;
    if (timers.nowMs() - this.#startedAtMs < RESTART_AFTER_MS) return;
    this.#startedAtMs = timers.nowMs();
    const program = openProgram(way);
    this.#program = program;
    onStart?.();
    if (greeting !== undefined) program.input.write(greeting);
    program.output.on('data', (piece: Buffer) => {
      if (this.#program === program) onOutput(piece);
    });
    void program.ended.then((reason) => {
      if (this.#program !== program) return;
      this.#program = null;
      onEnd(reason);
    });
  }
}

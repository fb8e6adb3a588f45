import { within, type Timers } from '../timers.js';
import { launch, launcherFor, type RunningProgram, type Launcher, type ProgramName } from './launcher.js';
import type { Writable } from 'node:stream';
import { lineSplitter } from '../lines.js';
import type { Log } from '../log.js';

export interface CoprocessOptions {
  readonly launcher: Launcher;
  /** Sent first, whenever the program starts. */
  readonly greeting?: Buffer;
  readonly timers: Timers;
  /** The program starts, perhaps again. Earlier output came from a program that has ended. */
  readonly onStart?: () => void;
  readonly onOutput: (chunk: Buffer) => void;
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
export class Coprocess {
  readonly #options: CoprocessOptions;
  #program: RunningProgram | null = null;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: CoprocessOptions) {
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
    return await within({ timers: this.#options.timers, timeoutMs: CLOSE_TIMEOUT_MS, work, onTimeout: () => false });
  }

  async ended(): Promise<void> {
    await this.#program?.ended;
  }

  /** Lets this process end before the program. */
  detach(): void {
    const program = this.#program;
    this.#program = null;
    program?.detach();
  }

  #start(): void {
    const { launcher, greeting, timers, onStart, onOutput, onEnd } = this.#options;
    if (timers.nowMs() - this.#startedAtMs < RESTART_AFTER_MS) return;
    this.#startedAtMs = timers.nowMs();
    const program = launch(launcher);
    this.#program = program;
    onStart?.();
    if (greeting !== undefined) program.input.write(greeting);
    program.output.on('data', (chunk: Buffer) => {
      if (this.#program === program) onOutput(chunk);
    });
    void program.ended.then((reason) => {
      if (this.#program !== program) return;
      this.#program = null;
      onEnd(reason);
    });
  }
}

/** The answer of a program to a line, or the reason why there is none. */
export type ProgramAnswer =
  | { readonly isAnswered: true; readonly line: string }
  | { readonly isAnswered: false; readonly reason: string };

/** A program that answers each line with a line, in the same order. */
export interface LineCoprocess {
  /** Never rejects. A program that does not answer within the limit is replaced. */
  ask(line: string, timeoutMs: number): Promise<ProgramAnswer>;
  /** Ends the program. If it still has work to do, it finishes that first. */
  close(): Promise<void>;
}

export interface LineCoprocessOptions {
  readonly launcher: Launcher;
  readonly timers: Timers;
  readonly onEnd?: (reason: string) => void;
}

/** Starts the program at once: when it is needed, there may be no time and no memory for that. */
export function openLineCoprocess({ launcher, timers, onEnd }: LineCoprocessOptions): LineCoprocess {
  const { name } = launcher;
  let waiting: ((answer: ProgramAnswer) => void)[] = [];
  let lines: Writable;
  let problem = `${name} does not run`;
  let isClosed = false;
  const refuseAll = (reason: string): void => {
    const all = waiting;
    waiting = [];
    for (const resolve of all) resolve({ isAnswered: false, reason });
  };
  const program: Coprocess = new Coprocess({
    launcher,
    timers,
    onStart: () => {
      lines = lineSplitter(() => program.kill()).on('data', (line: string) =>
        waiting.shift()?.({ isAnswered: true, line }),
      );
    },
    onOutput: (chunk) => void lines.write(chunk),
    onEnd: (reason) => {
      problem = `${name}: ${reason}`;
      refuseAll(problem);
      if (!isClosed) onEnd?.(reason);
    },
  });
  return {
    ask: (line, timeoutMs) => {
      if (!program.send(`${line}\n`)) return Promise.resolve({ isAnswered: false, reason: problem });
      const work = new Promise<ProgramAnswer>((resolve) => void waiting.push(resolve));
      const onTimeout = (): ProgramAnswer => {
        program.kill();
        return { isAnswered: false, reason: `${name} does not answer` };
      };
      return within({ timers, timeoutMs, work, onTimeout });
    },
    close: async () => {
      isClosed = true;
      if (!(await program.close())) program.detach();
    },
  };
}

/**
 * The privileged programs by name. Each is opened at its first use, for the whole monitor, and ends with the monitor.
 */
export type CoprocessPool = (name: ProgramName) => LineCoprocess;

/** Opens nothing yet. */
export function createCoprocessPool({ timers, log }: { readonly timers: Timers; readonly log: Log }): CoprocessPool {
  const opened = new Map<ProgramName, LineCoprocess>();
  return (name) => {
    const onEnd = (reason: string): void => log.warn({ program: name, reason }, 'a privileged program ended');
    const program = opened.get(name) ?? openLineCoprocess({ launcher: launcherFor(name), timers, onEnd });
    opened.set(name, program);
    return program;
  };
}

// Long-running companion programs that do what Node cannot, or what the monitor lacks the privileges for.

import { within, type Timers } from '../timers.js';
import { launch, launcherFor, type RunningProgram, type Launcher, type ProgramName } from './launcher.js';
import type { Writable } from 'node:stream';
import { lineSplitter } from '../lines.js';
import type { Log } from '../log.js';

export interface CoprocessOptions {
  readonly launcher: Launcher;
  /** Sent after every start. */
  readonly greeting?: Buffer;
  readonly timers: Timers;
  /** Called on every start, so that partial output from the previous process can be discarded. */
  readonly onStart?: () => void;
  readonly onOutput: (chunk: Buffer) => void;
  /** Called when the program exits or fails to start. */
  readonly onEnd: (reason: string) => void;
}

const RESTART_AFTER_MS = 500;
const CLOSE_TIMEOUT_MS = 500;
/** A larger backlog means that the program is hung. */
const MAX_WAITING_BYTES = 1024 * 1024;

/** If the program exits, the next message restarts it, at most once every `RESTART_AFTER_MS`. */
export class Coprocess {
  readonly #options: CoprocessOptions;
  #program: RunningProgram | null = null;
  #startedAtMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  constructor(options: CoprocessOptions) {
    this.#options = options;
    this.#start();
  }

  /** Returns false if the program is not running or is hung. */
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

  /** Closes the program's input and returns whether it exited in time. */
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

  /** Lets the program outlive this process. */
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

export type ProgramAnswer =
  | { readonly isAnswered: true; readonly line: string }
  | { readonly isAnswered: false; readonly reason: string };

/** A coprocess that answers each request line with one response line, in order. */
export interface LineCoprocess {
  /**
   * Never rejects. A program that times out is replaced, unless it is still starting or has answered earlier requests
   * meanwhile. Either way, it may yet execute the request.
   */
  ask(line: string, timeoutMs: number): Promise<ProgramAnswer>;
  /** Lets the program finish its outstanding work and exit. */
  close(): Promise<void>;
}

export interface LineCoprocessOptions {
  readonly launcher: Launcher;
  readonly timers: Timers;
  /** For this long, a program that has not answered yet counts as starting. Default: 0. */
  readonly startTimeoutMs?: number;
  readonly onEnd?: (reason: string) => void;
}

/** A reply may list every local server. */
const MAX_REPLY_CHARS = 1024 * 1024;

/** Starts the program eagerly: by the time it is needed, time and memory may be short. */
export function openLineCoprocess(options: LineCoprocessOptions): LineCoprocess {
  const { launcher, timers, startTimeoutMs = 0, onEnd } = options;
  const { name } = launcher;
  let waiting: ((answer: ProgramAnswer) => void)[] = [];
  let lines: Writable;
  let problem = `${name} is not running`;
  let isClosed = false;
  let hasTimedOut = false;
  let startingUntilMs = 0;
  const refuseAll = (reason: string): void => {
    const all = waiting;
    waiting = [];
    for (const resolve of all) resolve({ isAnswered: false, reason });
  };
  const program: Coprocess = new Coprocess({
    launcher,
    timers,
    onStart: () => {
      hasTimedOut = false;
      startingUntilMs = timers.nowMs() + startTimeoutMs;
      lines = lineSplitter(() => program.kill(), MAX_REPLY_CHARS).on('data', (line: string) => {
        startingUntilMs = Number.NEGATIVE_INFINITY;
        waiting.shift()?.({ isAnswered: true, line });
      });
    },
    onOutput: (chunk) => void lines.write(chunk),
    onEnd: (reason) => {
      problem = `${name}: ${reason}`;
      refuseAll(problem);
      if (!isClosed) onEnd?.(hasTimedOut ? 'it did not respond in time, and was stopped' : reason);
    },
  });
  return {
    ask: (line, timeoutMs) => {
      if (!program.send(`${line}\n`)) return Promise.resolve({ isAnswered: false, reason: problem });
      const work = new Promise<ProgramAnswer>((resolve) => void waiting.push(resolve));
      const [oldest] = waiting;
      const onTimeout = (): ProgramAnswer => {
        if (timers.nowMs() >= startingUntilMs && waiting[0] === oldest) {
          hasTimedOut = true;
          program.kill();
        }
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

/** One shared instance of each privileged program, which starts on first use and exits with the monitor. */
export type CoprocessPool = (name: ProgramName) => LineCoprocess;

/** An overloaded host can take this long to start a program. A replacement would only start from the beginning. */
export const START_TIMEOUT_MS = 10_000;

export function createCoprocessPool({ timers, log }: { readonly timers: Timers; readonly log: Log }): CoprocessPool {
  const opened = new Map<ProgramName, LineCoprocess>();
  return (name) => {
    const onEnd = (reason: string): void => log.warn({ program: name, reason }, 'privileged program exited');
    const program =
      opened.get(name) ??
      openLineCoprocess({ launcher: launcherFor(name), timers, startTimeoutMs: START_TIMEOUT_MS, onEnd });
    opened.set(name, program);
    return program;
  };
}

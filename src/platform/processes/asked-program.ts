import type { Writable } from 'node:stream';
import { lineSplitter } from '../lines.js';
import { within } from '../limit.js';
import type { Timers } from '../timers.js';
import { HeldProgram } from './held-program.js';
import type { ProgramWay } from './program-way.js';

/** The answer of a program to a line, or the reason why there is none. */
export type ProgramAnswer =
  | { readonly isAnswered: true; readonly line: string }
  | { readonly isAnswered: false; readonly reason: string };

/** A program that answers each line with a line, in the same order. */
export interface AskedProgram {
  /** Never rejects. A program that does not answer within the limit is replaced. */
  ask(line: string, timeoutMs: number): Promise<ProgramAnswer>;
  /** Ends the program. If it still has work to do, it finishes that first. */
  close(): Promise<void>;
}

export interface AskedProgramOptions {
  readonly way: ProgramWay;
  readonly timers: Timers;
  readonly onEnd?: (reason: string) => void;
}

/** Starts the program at once: when it is needed, there may be no time and no memory for that. */
export function openAskedProgram({ way, timers, onEnd }: AskedProgramOptions): AskedProgram {
  const { name } = way;
  let waiting: ((answer: ProgramAnswer) => void)[] = [];
  let lines: Writable;
  let problem = `${name} does not run`;
  let isClosed = false;
  const refuseAll = (reason: string): void => {
    const all = waiting;
    waiting = [];
    for (const resolve of all) resolve({ isAnswered: false, reason });
  };
  const program: HeldProgram = new HeldProgram({
    way,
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
      const onLimit = (): ProgramAnswer => {
        program.kill();
        return { isAnswered: false, reason: `${name} does not answer` };
      };
      return within({ timers, timeoutMs, work, onLimit });
    },
    close: async () => {
      isClosed = true;
      if (!(await program.close())) program.leave();
    },
  };
}

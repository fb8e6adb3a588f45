import type { Log } from '../log.js';
import type { Timers } from '../timers.js';
import { openAskedProgram, type AskedProgram } from './asked-program.js';
import { wayTo, type ProgramName } from './program-way.js';

/**
 * The privileged programs by name. Each is opened at its first use, for the whole monitor, and ends with the monitor.
 */
export type AskedPrograms = (name: ProgramName) => AskedProgram;

/** Opens nothing yet. */
export function createAskedPrograms({ timers, log }: { readonly timers: Timers; readonly log: Log }): AskedPrograms {
  const opened = new Map<ProgramName, AskedProgram>();
  return (name) => {
    const onEnd = (reason: string): void => log.warn({ program: name, reason }, 'a privileged program ended');
    const program = opened.get(name) ?? openAskedProgram({ way: wayTo(name), timers, onEnd });
    opened.set(name, program);
    return program;
  };
}

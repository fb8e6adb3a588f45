import { AppError } from '../../../platform/errors.js';

/** A line of the configuration, trimmed. */
export interface ConfLine {
  /** From 1. Options of the command line count as lines after the end of the file. */
  readonly number: number;
  readonly text: string;
}

/**
 * A line that keeps the monitor from starting. `reason` has the words of Redis Sentinel, because tools search for them.
 */
export class ConfLineError extends AppError {
  readonly line: ConfLine;
  readonly reason: string;

  constructor(line: ConfLine, reason: string) {
    super('E_CONFIG', `line ${line.number} '${line.text}': ${reason}`);
    this.line = line;
    this.reason = reason;
  }
}

/** What Redis Sentinel prints on standard error for such a line. `redisVersion` is the version that is replaced. */
export function formatFatalConfigError(error: ConfLineError, redisVersion = '7.0.15'): string {
  return [
    '',
    `*** FATAL CONFIG FILE ERROR (Redis ${redisVersion}) ***`,
    `Reading the configuration file, at line ${error.line.number}`,
    `>>> '${error.line.text}'`,
    error.reason,
    '',
  ].join('\n');
}

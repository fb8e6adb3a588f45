// Structured logging as JSON lines. Writes never block: if the reader falls too far behind, lines are dropped.

import { destination as openDestination, pino, stdTimeFunctions } from 'pino';
import { loggedError } from './logged-error.js';

/** Messages are constant; variable data goes in the fields. */
export interface Log {
  debug<T extends object>(fields: T & Without<LineKey>, message: string): void;
  info<T extends object>(fields: T & Without<LineKey>, message: string): void;
  warn<T extends object>(fields: T & Without<LineKey>, message: string): void;
  error<T extends object>(fields: T & Without<LineKey>, message: string): void;
}

/** Reserved field names. Reusing one would produce a duplicate key, which strict JSON parsers reject. */
type LineKey = 'level' | 'time' | 'pid' | 'monitor' | 'msg';
type Without<K extends string> = { readonly [Each in K]?: never };

export interface OwnedLog {
  readonly log: Log;
  readonly setLevel: (level: LogOptions['level']) => void;
  /** Flushes the backlog. Waits indefinitely for a stalled reader. Later lines are discarded. */
  readonly close: () => Promise<void>;
  /** Oldest first, including lines that could not be written. */
  readonly lastLines: () => readonly string[];
}

export interface LogOptions {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  /** A file descriptor. Default: standard output. */
  readonly descriptor?: number;
  /** The monitor's name, included in every line. */
  readonly name: string;
  /** Called when writing fails. */
  readonly onFault: (error: Error) => void;
}

const MAX_BACKLOG_BYTES = 4 * 1024 * 1024;

export function createLog({ level, descriptor = STDOUT, name, onFault }: LogOptions): OwnedLog {
  const stream = openDestination({ dest: descriptor, sync: false, maxLength: MAX_BACKLOG_BYTES });
  stream.on('error', onFault);
  const base = { pid: process.pid, monitor: name };
  const serializers = { err: (error: unknown) => loggedError(error) };
  const lastLines = new LogTail();
  let closed: Promise<void> | null = null;
  const write = (line: string): void => {
    lastLines.add(line);
    if (closed === null) stream.write(line);
  };
  const log = pino({ level, base, serializers, timestamp: stdTimeFunctions.isoTime }, { write });
  reportDroppedLines(stream, log);
  const close = () =>
    (closed ??= new Promise<void>((resolve) => {
      stream.once('close', resolve);
      stream.end();
    }));
  return { log, setLevel: (changed) => void (log.level = changed), close, lastLines: () => lastLines.read() };
}

function reportDroppedLines(stream: ReturnType<typeof openDestination>, log: Pick<Log, 'warn'>): void {
  let lines = 0;
  stream.on('drop', () => {
    lines += 1;
  });
  stream.on('drain', () => {
    if (lines === 0) return;
    const dropped = lines;
    lines = 0;
    log.warn({ lines: dropped }, 'log lines dropped');
  });
}

const STDOUT = 1;

/** Hours of output from an idle monitor, or minutes from a busy one. */
const MAX_TAIL_CHARS = 1024 * 1024;

/** Keeps the most recent lines in memory, for users without access to the log itself. */
export class LogTail {
  readonly #maxChars: number;
  readonly #lines: string[] = [];
  #chars = 0;

  constructor(maxChars = MAX_TAIL_CHARS) {
    this.#maxChars = maxChars;
  }

  add(line: string): void {
    this.#lines.push(line);
    this.#chars += line.length;
    while (this.#chars > this.#maxChars) this.#chars -= this.#lines.shift()?.length ?? this.#chars;
  }

  read(): readonly string[] {
    return this.#lines.map((line) => line.trimEnd());
  }
}

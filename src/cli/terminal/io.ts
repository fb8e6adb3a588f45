// The process environment of a command, injected so that tests can replace it.

import type { HostView } from '../../host/preflight/host-view.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import type { AppError } from '../../platform/errors.js';
import type { Timers } from '../../platform/timers.js';
import { printableLines } from '../../platform/values/printable.js';
import type { Terminal } from './full-screen.js';

export interface Io {
  /** The name under which the program was invoked; default `ts`. */
  readonly programName?: string;
  readonly stdout: TextSink;
  readonly stderr: TextSink;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Default: /etc/quorate/quorate.yaml. */
  readonly configFile?: string;
  readonly timers?: Timers;
  readonly nowUnixMs?: () => number;
  /** Carries the requests to the monitors. */
  readonly tcp?: Tcp;
  /** Replaces the child processes of `ts rolling`. Resolves with the reason for a failure, or null. */
  readonly runProgram?: (args: readonly string[]) => Promise<string | null>;
  /** Sets the message to print if a signal terminates the program. */
  readonly setInterruptMessage?: (text: string) => void;
  /** Handles SIGTERM, SIGINT and SIGHUP, which do not terminate the program until the returned function is called. */
  readonly onStop?: (stop: () => void) => () => void;
  /** Has quorate-container start or reload the monitor. Undefined unless that program runs this command. */
  readonly askContainer?: (request: 'start' | 'reload') => void;
  /** Returns null unless both stdin and stdout are terminals. */
  readonly openTerminal?: () => Terminal | null;
  /** The keepalived executable, or null for none. Located automatically by default. */
  readonly keepalived?: string | null;
  /** The host that `ts check config` inspects. Default: the local host. */
  readonly host?: HostView;
}

export const CHANGE_INTERRUPTED =
  '\nts: interrupted, but the monitors may still complete the change: see ts show server\n';

export interface TextSink {
  write(text: string): unknown;
  /** Undefined unless this is a terminal. */
  readonly columns?: number | undefined;
  readonly isTTY?: boolean;
}

/** Unlimited for pipes and files. watch(1) sets COLUMNS; a serial console may report 0 columns. */
export function widthOf({ stdout, env }: Io): number {
  return Number(env['COLUMNS']) || stdout.columns || Number.POSITIVE_INFINITY;
}

export function printError(io: Io, { code, message, hint }: Pick<AppError, 'code' | 'message' | 'hint'>): void {
  io.stderr.write(`${io.programName ?? 'ts'}: ${printableLines(message)} [${code}]\n`);
  if (hint !== '') io.stderr.write(`${printableLines(hint)}\n`);
}

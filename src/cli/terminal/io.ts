import type { HostView } from '../../host/preflight/host-view.js';
import type { Timers } from '../../platform/timers.js';
import type { Terminal } from './full-screen.js';

/** Everything outside the program that `ts` uses. */
export interface Io {
  /** The name under which the program was invoked; default `ts`. */
  readonly programName?: string;
  readonly stdout: TextSink;
  readonly stderr: TextSink;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Where this host's configuration is looked for; default /etc/quorate/quorate.yaml. */
  readonly configFile?: string;
  readonly timers?: Timers;
  /** Sets the text to print if a signal ends the program from now on. */
  readonly setLastWords?: (text: string) => void;
  /** Calls back on SIGTERM, SIGINT and SIGHUP, which do not end the program any more then. */
  readonly onStop?: (stop: () => void) => void;
  /** The terminal that a command can fill as a whole; null if input or output is something else. */
  readonly openTerminal?: () => Terminal | null;
  /** The program that checks a keepalived.conf, null for none; default: it is searched for. */
  readonly keepalived?: string | null;
  /** The host that `ts check config` compares a configuration with; default: this host. */
  readonly host?: HostView;
}

/** The last words of a command whose change is on its way. */
export const CHANGE_GOES_ON = '\nts: interrupted, but the monitors may go on with the change: see ts show server\n';

/** Where text is written, for example a stream. */
export interface TextSink {
  write(text: string): unknown;
  /** Cells in a line of a terminal; undefined for anything else. */
  readonly columns?: number | undefined;
  readonly isTTY?: boolean;
}

/**
 * The widest possible table. Other programs get each row in one line; `watch` gives its width in COLUMNS. A serial line
 * may say that it has 0 columns.
 */
export function widthOf({ stdout, env }: Io): number {
  return Number(env['COLUMNS']) || stdout.columns || Number.POSITIVE_INFINITY;
}

import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { Cancel, Timers } from '../../../platform/timers.js';

export interface KeepalivedWatchOptions {
  /** The configuration file of keepalived on this host and its expected text; null if this host has no such file. */
  readonly wanted: { readonly file: string; readonly text: string } | null;
  /** The PID file of keepalived. */
  readonly pidFile: string;
  /** Whether keepalived runs, according to its PID file. Never rejects. */
  readonly isRunning: (pidFile: string) => Promise<boolean>;
  /** Rejects where it cannot be read. */
  readonly readText: (file: string, limitBytes: number) => Promise<string>;
  readonly timers: Timers;
  /** Called once for each change: with the problem of keepalived or its file, or with null when all is well again. */
  readonly onChange: (problem: string | null) => void;
}

/** Checks whether keepalived runs, and compares its configuration file with the one that Quorate makes. */
export interface KeepalivedWatch {
  /** Makes the first check, and repeats it from then on. */
  start(): Promise<void>;
  /** What is wrong; null when nothing is. */
  problem(): string | null;
  close(): void;
}

/** Interval of the checks, in ms. */
const PERIOD_MS = 5000;
const MAX_BYTES = 1024 * 1024;

/** Reads the file periodically. A watch of its directory would end unnoticed if the directory were removed. */
export function createKeepalivedWatch(options: KeepalivedWatchOptions): KeepalivedWatch {
  const { wanted, timers, onChange } = options;
  let problem: string | null = null;
  let isClosed = false;
  let next: Cancel = () => undefined;

  const check = async (): Promise<void> => {
    if (wanted === null) return;
    const found = await problemWith(options, wanted);
    if (isClosed) return;
    if (found !== problem) {
      problem = found;
      onChange(found);
    }
    next = timers.after(PERIOD_MS, () => void check());
  };

  return {
    start: check,
    problem: () => problem,
    close: () => {
      isClosed = true;
      next();
    },
  };
}

/** If keepalived does not run, only that is reported. Its file is checked while it runs. */
async function problemWith(options: KeepalivedWatchOptions, wanted: { file: string; text: string }) {
  const { pidFile, isRunning, readText } = options;
  if (!(await isRunning(pidFile))) return deadText(pidFile);
  return await readText(wanted.file, MAX_BYTES).then(
    (text) => (text === wanted.text ? null : editedText(wanted.file)),
    (error: unknown) => unreadText(wanted.file, error),
  );
}

function deadText(pidFile: string): string {
  return `no keepalived runs, according to ${pidFile}: run systemctl start keepalived, or correct monitor.keepalived.pid_file`;
}

function editedText(file: string): string {
  return `${file} is not the file that Quorate made: run ts print keepalived --write --reload, or bring the change into quorate.yaml`;
}

function unreadText(file: string, error: unknown): string {
  if (errorCode(error) === 'ENOENT') {
    return `${file} is missing: run ts print keepalived --write`;
  }
  const reason = errorMessage(error);
  return `${file} cannot be compared with what Quorate makes (${reason}): let the user of the monitor read it`;
}

// Periodically checks that keepalived is running and that its configuration matches the generated one.

import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { Cancel, Timers } from '../../../platform/timers.js';

export interface KeepalivedCheckOptions {
  /** The local keepalived.conf and its expected content, which changes with the members; null if this host needs none. */
  readonly wanted: { readonly file: string; readonly text: () => string } | null;
  readonly pidFile: string;
  /** Never rejects. */
  readonly isRunning: (pidFile: string) => Promise<boolean>;
  /** Rejects if the file is unreadable. */
  readonly readText: (file: string, limitBytes: number) => Promise<string>;
  readonly timers: Timers;
  /** Called when the problem changes, with null when it is resolved. */
  readonly onChange: (problem: string | null) => void;
}

export interface KeepalivedCheck {
  /** Resolves after the first check. */
  start(): Promise<void>;
  problem(): string | null;
  close(): void;
}

const PERIOD_MS = 5000;
const MAX_BYTES = 1024 * 1024;

/** Polls, because an inotify watch would silently stop if the directory were removed. */
export function createKeepalivedCheck(options: KeepalivedCheckOptions): KeepalivedCheck {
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

/** The file is checked only while keepalived is running. */
async function problemWith(options: KeepalivedCheckOptions, wanted: { file: string; text: () => string }) {
  const { pidFile, isRunning, readText } = options;
  if (!(await isRunning(pidFile))) return deadText(pidFile);
  return await readText(wanted.file, MAX_BYTES).then(
    (text) => (text === wanted.text() ? null : editedText(wanted.file)),
    (error: unknown) => unreadText(wanted.file, error),
  );
}

function deadText(pidFile: string): string {
  return `keepalived is not running, according to ${pidFile}: run systemctl start keepalived, or correct monitor.keepalived.pid_file`;
}

function editedText(file: string): string {
  return `${file} differs from the generated configuration: run ts print keepalived --write --reload, or make the change in quorate.yaml`;
}

function unreadText(file: string, error: unknown): string {
  if (errorCode(error) === 'ENOENT') {
    return `${file} is missing: run ts print keepalived --write`;
  }
  const reason = errorMessage(error);
  return `${file} cannot be verified (${reason}): make it readable by the monitor`;
}

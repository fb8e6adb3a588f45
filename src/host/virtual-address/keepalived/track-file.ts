// The track file that permits keepalived to hold addresses, and the watchdog that withdraws the permission.

import { HOLD, RELEASE } from 'keepalived-conf';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { FileSystem } from '../../../platform/files/file-system.js';
import type { Log } from '../../../platform/log.js';
import { openLineCoprocess, START_TIMEOUT_MS } from '../../../platform/processes/coprocess.js';
import { launcherFor, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import { uptimeAfter } from '../../../platform/processes/uptime.js';

/** Contains one number: whether keepalived may hold a group's addresses on this host. */
export interface TrackFile {
  /** Null if the file is missing, unreadable or not a number, which keepalived treats as 0. */
  read(): Promise<boolean | null>;
  /** Resolves with null, or with the reason for failure. Never rejects. */
  write(mayHold: boolean): Promise<string | null>;
}

const MAX_BYTES = 64;

/**
 * keepalived watches the directory and rereads the file after a rename. The directory is not created here, because it
 * must exist before keepalived starts and outlive this process.
 */
export function createTrackFile({ fs, file }: { fs: FileSystem; file: string }): TrackFile {
  const temporary = `${file}.new`;
  return {
    read: async () => {
      const text = await fs.readText(file, MAX_BYTES).catch(() => '');
      return /^\s*\d+\s*$/.test(text) ? Number(text) !== RELEASE : null;
    },
    write: async (mayHold) => {
      try {
        await fs.writeDurably(temporary, `${mayHold ? HOLD : RELEASE}\n`);
        await fs.rename(temporary, file);
        return null;
      } catch (error) {
        return reasonOf(file, error);
      }
    },
  };
}

function reasonOf(file: string, error: unknown): string {
  const code = errorCode(error);
  const advice = ADVICE.get(code) ?? errorMessage(error);
  return `the track file ${file} cannot be written: ${advice}`;
}

const ADVICE: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'its directory is missing; create it before keepalived starts'],
  ['EACCES', 'its directory is not writable by the monitor'],
  ['EROFS', 'its directory is read-only for the monitor; add it to ReadWritePaths in the unit'],
]);

/** Removes the track file when the lease expires, even if the monitor has died. */
export interface TrackFileWatchdog {
  /** Replaces the deadline. Resolves with null, or with the reason for failure. Never rejects. */
  arm(afterMs: number): Promise<string | null>;
  /** If the file still grants permission, the watchdog runs on until its deadline. */
  close(): Promise<void>;
}

export interface TrackFileWatchdogOptions {
  readonly trackFile: string;
  readonly timers: Timers;
  readonly log: Log;
  /** Overridden in tests. */
  readonly launcher?: Launcher;
}

/** Once started, the watchdog normally replies within 1 ms. After this timeout it is considered hung, and is replaced. */
const REPLY_TIMEOUT_MS = 500;

/** Starts `quorate-hold`, a separate process that outlives the monitor. */
export function openTrackFileWatchdog({
  trackFile,
  timers,
  log,
  launcher = launcherFor('quorate-hold'),
}: TrackFileWatchdogOptions): TrackFileWatchdog {
  const program = openLineCoprocess({
    launcher: { ...launcher, command: [...launcher.command, trackFile] },
    timers,
    startTimeoutMs: START_TIMEOUT_MS,
    onEnd: (reason) => log.warn({ file: trackFile, reason }, 'quorate-hold exited'),
  });
  return {
    arm: async (afterMs) => {
      const answer = await program.ask(uptimeAfter(afterMs), REPLY_TIMEOUT_MS);
      return answer.isAnswered ? null : answer.reason;
    },
    close: () => program.close(),
  };
}

// The track file that permits keepalived to hold addresses, and the watchdog that withdraws the permission.

import { HOLD, RELEASE } from 'keepalived-conf';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { FileSystem } from '../../../platform/files/file-system.js';
import type { Log } from '../../../platform/log.js';
import { openLineCoprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import { uptimeAfter } from '../../../platform/processes/uptime.js';

/** The file that tells keepalived, by one number, whether it may hold the addresses of a group on this host. */
export interface TrackFile {
  /**
   * Whether the file allows it; null if it is missing, unreadable or has no number, which keepalived takes for a no.
   */
  read(): Promise<boolean | null>;
  /** Null when it is written, else why not. Never rejects. */
  write(mayHold: boolean): Promise<string | null>;
}

const MAX_BYTES = 64;

/**
 * keepalived watches the directory, and reads a file when it is renamed to this name. The directory is not made here:
 * keepalived would not watch one that disappears with this process, or appears after keepalived has started.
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
  ['ENOENT', 'its directory is missing; make it before keepalived starts'],
  ['EACCES', 'the user of the monitor may not write into its directory'],
  ['EROFS', 'its directory is read-only for the monitor; name it in ReadWritePaths of the service'],
]);

/** Withdraws the permission in a track file when the right to the addresses ends, even if this process is dead. */
export interface HoldGuard {
  /**
   * Tells the guard that the right ends after `afterMs`; replaces the earlier order. Resolves with null, or with the
   * reason of a failure. Never rejects.
   */
  order(afterMs: number): Promise<string | null>;
  /** Ends the guard. If the file still gives permission, the guard first withdraws it when the right ends. */
  close(): Promise<void>;
}

export interface HoldGuardOptions {
  readonly trackFile: string;
  readonly timers: Timers;
  readonly log: Log;
  /** The program; only tests name another one. */
  readonly launcher?: Launcher;
}

/** The guard answers in less than 1 ms. One that takes longer than this limit hangs, and is replaced. */
const ANSWER_TIMEOUT_MS = 500;

/** Starts the program `quorate-hold`, which is a process of its own and outlives this one. */
export function openHoldGuard({
  trackFile,
  timers,
  log,
  launcher = launcherFor('quorate-hold'),
}: HoldGuardOptions): HoldGuard {
  const program = openLineCoprocess({
    launcher: { ...launcher, command: [...launcher.command, trackFile] },
    timers,
    onEnd: (reason) => log.warn({ file: trackFile, reason }, 'quorate-hold ended'),
  });
  return {
    order: async (afterMs) => {
      const answer = await program.ask(uptimeAfter(afterMs), ANSWER_TIMEOUT_MS);
      return answer.isAnswered ? null : answer.reason;
    },
    close: () => program.close(),
  };
}

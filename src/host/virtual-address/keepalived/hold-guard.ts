import type { Log } from '../../../platform/log.js';
import { openLineCoprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor, type Launcher } from '../../../platform/processes/launcher.js';
import type { Timers } from '../../../platform/timers.js';
import { uptimeAfter } from '../../../platform/processes/uptime.js';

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

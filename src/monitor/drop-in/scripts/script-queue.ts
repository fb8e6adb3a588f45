import type { Log } from '../../../platform/log.js';
import type { CommandResult } from '../../../platform/processes/run-command.js';
import type { Timers } from '../../../platform/timers.js';
import type { ScriptCounts } from '../../../ports/resp/context/context.js';

/** Runs scripts by the rules of Redis Sentinel (`src/sentinel.c`, "script execution"). */
export interface ScriptQueue {
  add(command: readonly string[]): void;
  readonly counts: () => ScriptCounts;
  /** Starts nothing more. Running scripts go on. */
  close(): void;
}

export interface ScriptQueueOptions {
  /** Runs a script to its end. Never rejects. */
  readonly run: (command: readonly string[], timeoutMs: number) => Promise<CommandResult>;
  readonly timers: Timers;
  readonly log: Pick<Log, 'warn'>;
}

interface Job {
  readonly command: readonly string[];
  attempts: number;
  state: 'due' | 'running' | 'resting';
}

const MAX_RUNNING = 16;
const MAX_JOBS = 256;
const MAX_ATTEMPTS = 10;
const TIMEOUT_MS = 60_000;
/** Pause before the second attempt, in ms. Each further attempt doubles it. */
const RETRY_MS = 30_000;

/** Starts empty. If it is full, the oldest script that does not run is left out. */
export function createScriptQueue({ run, timers, log }: ScriptQueueOptions): ScriptQueue {
  /** Oldest first. */
  const jobs = new Set<Job>();
  const countRunning = (): number => [...jobs].filter(({ state }) => state === 'running').length;
  const startDue = (): void => {
    let running = countRunning();
    for (const job of jobs) {
      if (job.state !== 'due' || running >= MAX_RUNNING) continue;
      running += 1;
      void start(job);
    }
  };
  const start = async (job: Job): Promise<void> => {
    job.state = 'running';
    job.attempts += 1;
    const { exitCode, problem } = await run(job.command, TIMEOUT_MS);
    if (problem !== null) log.warn({ command: job.command, attempt: job.attempts, reason: problem }, 'a script failed');
    // A script asks for another attempt by 1, and gets one if it was killed.
    if ((exitCode === null || exitCode === 1) && job.attempts < MAX_ATTEMPTS) {
      job.state = 'resting';
      timers.after(RETRY_MS * 2 ** (job.attempts - 1), () => {
        job.state = 'due';
        startDue();
      });
    } else jobs.delete(job);
    startDue();
  };
  return {
    add: (command) => {
      jobs.add({ command, attempts: 0, state: 'due' });
      const waiting = [...jobs].find(({ state }) => state !== 'running');
      if (jobs.size > MAX_JOBS && waiting !== undefined) {
        jobs.delete(waiting);
        log.warn({ command: waiting.command, waiting: MAX_JOBS }, 'a script is left out: too many are waiting');
      }
      startDue();
    },
    counts: () => ({ running: countRunning(), queued: jobs.size }),
    close: () => jobs.clear(),
  };
}

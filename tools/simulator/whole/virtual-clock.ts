// Runs asynchronous code on virtual time. The clock stands still until the event loop has nothing left to do.

import { toError } from '../../../src/platform/errors.js';
import { afterPoll, pause, type Timers } from '../../../src/platform/timers.js';
import { Scheduler } from '../model/scheduler.js';

/** The Unix time at which every simulation begins: 2030-01-01T00:00:00Z. */
const START_UNIX_MS = 1_893_456_000_000;
/** Work that takes longer than this in virtual time is taken to hang. */
const MAX_WAIT_MS = 3_600_000;

/** What Node lists while it reads a file, or has a callback to run. */
const REQUESTS = new Set(['Immediate', 'FSReqCallback', 'FSReqPromise', 'FileHandleCloseReq', 'CloseReq']);
/** What Node lists while it loads a module or runs a program. The surrounding process may have some of its own. */
const HANDLES = new Set(['MessagePort', 'ProcessWrap']);

/** Only one clock of a process may be advancing: each would take the other for unfinished work. */
export class VirtualClock implements Timers {
  readonly #scheduler = new Scheduler();
  readonly #afterEvent: () => void;
  /** The rejection of each promise that `run` is waiting for. */
  readonly #waiting = new Set<(error: unknown) => void>();
  #foreignHandles = Number.POSITIVE_INFINITY;
  #isAdvancing = false;

  /** `afterEvent` is called when all consequences of an event have run. An error that it throws rejects `run`. */
  constructor(afterEvent: () => void) {
    this.#afterEvent = afterEvent;
    this.#isIdle();
  }

  nowMs(): number {
    return this.#scheduler.now;
  }

  nowUnixMs(): number {
    return START_UNIX_MS + Math.floor(this.nowMs());
  }

  /** As in Node, a timer takes at least 1 ms. */
  after(ms: number, run: () => void): () => void {
    let isCancelled = false;
    this.later(Math.max(1, ms), () => (isCancelled ? undefined : run()));
    return () => void (isCancelled = true);
  }

  /** Schedules an event of the model, without a minimum delay. */
  later(ms: number, run: () => void): void {
    this.#scheduler.later(ms, run);
  }

  /** Advances the clock until `work` has settled. Calls may overlap. While there is none, no time passes. */
  run<T>(work: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const cancel = this.after(MAX_WAIT_MS, () => {
        throw new Error('still waiting after an hour of virtual time');
      });
      const fail = (error: unknown): void => reject(toError(error));
      this.#waiting.add(fail);
      void work.then(resolve, fail).finally(() => {
        this.#waiting.delete(fail);
        cancel();
      });
      if (!this.#isAdvancing) void this.#advance();
    });
  }

  sleep(ms: number): Promise<void> {
    return this.run(pause(this, ms));
  }

  /** Abandons all work. The clock would otherwise advance for ever beside that of the next simulation. */
  stop(): void {
    this.#waiting.clear();
  }

  async #advance(): Promise<void> {
    this.#isAdvancing = true;
    try {
      do {
        do await new Promise<void>(afterPoll);
        while (this.#waiting.size > 0 && !this.#isIdle());
        this.#afterEvent();
      } while (this.#waiting.size > 0 && this.#scheduler.runNext(Number.POSITIVE_INFINITY));
    } catch (error) {
      for (const fail of this.#waiting) fail(error);
      this.#waiting.clear();
    }
    this.#isAdvancing = false;
  }

  /** Monitors and `ts` still load modules and read their configuration for real. That takes no virtual time. */
  #isIdle(): boolean {
    const resources = process.getActiveResourcesInfo();
    const handles = resources.filter((kind) => HANDLES.has(kind)).length;
    this.#foreignHandles = Math.min(this.#foreignHandles, handles);
    return handles === this.#foreignHandles && !resources.some((kind) => REQUESTS.has(kind));
  }
}

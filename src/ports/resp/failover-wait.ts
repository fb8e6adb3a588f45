// Lets a lookup of a master that has just failed wait briefly for its successor. The client would otherwise be sent to
// the dead server, and come back at once; many such clients slow down the very failover that they are waiting for.

import type { GroupEvent } from '../../../sentinel/index.js';
import type { Cancel, Timers } from '../../platform/timers.js';

/** Half of the shortest timeout that is common in Sentinel clients. */
const MAX_WAIT_MS = 50;
/** A failover that takes longer is waiting for something that clients do not delay. */
const WINDOW_MS = 500;

interface Failure {
  readonly sinceMs: number;
  /** Shared by all lookups that are waiting. */
  wait: { readonly ended: Promise<void>; readonly end: Cancel } | null;
}

export class FailoverWait {
  readonly #timers: Timers;
  readonly #failures = new Map<string, Failure>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  note(group: string, { kind }: GroupEvent): void {
    if (kind !== 'masterDown' && kind !== 'masterUp' && kind !== 'masterChanged') return;
    this.#failures.get(group)?.wait?.end();
    if (kind === 'masterDown') this.#failures.set(group, { sinceMs: this.#timers.nowMs(), wait: null });
    else this.#failures.delete(group);
  }

  /** Resolves when the lookup is to be answered; null if that is now. */
  of(group: string): Promise<void> | null {
    const failure = this.#failures.get(group);
    if (failure === undefined || this.#timers.nowMs() - failure.sinceMs >= WINDOW_MS) return null;
    return (failure.wait ??= this.#begin(failure)).ended;
  }

  #begin(failure: Failure): NonNullable<Failure['wait']> {
    let resume: () => void;
    const ended = new Promise<void>((resolve) => (resume = resolve));
    const end = (): void => {
      cancel();
      failure.wait = null;
      resume();
    };
    const cancel = this.#timers.after(MAX_WAIT_MS, end);
    return { ended, end };
  }
}

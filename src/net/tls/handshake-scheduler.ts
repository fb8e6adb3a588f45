// Shares CPU time among TLS handshakes. A sender with several in progress waits behind those that have only one.

import { FairScheduler, type SchedulerOptions } from '../client-limits/scheduler.js';

/** Enough CPU time for a few handshakes, so that a single one does not cost a sender its priority. */
const PRIORITY_MS = 10;

export class HandshakeScheduler {
  readonly #scheduler: FairScheduler;
  readonly #queues = new Map<string, (() => boolean)[]>();

  constructor(options: Omit<SchedulerOptions, 'priorityMs'>) {
    this.#scheduler = new FairScheduler({ ...options, priorityMs: PRIORITY_MS });
  }

  /** Runs a handshake step until it returns false. A sender's handshakes in progress precede its new ones. */
  schedule(sender: string, run: () => boolean, hasBegun: boolean): void {
    const queue = this.#queues.get(sender);
    if (queue !== undefined) return void (hasBegun ? queue.unshift(run) : queue.push(run));
    const steps = [run];
    this.#queues.set(sender, steps);
    this.#scheduler.schedule(sender, () => {
      const step = steps.shift();
      if (step?.() === true) steps.unshift(step);
      if (steps.length === 0) this.#queues.delete(sender);
      return steps.length > 0;
    });
  }

  close(): void {
    this.#scheduler.close();
  }
}

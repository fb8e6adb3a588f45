// Serializes the fence and unfence requests for one server.

import type { ActionResult } from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';

export interface ActionRequest {
  /** Requests with the same name are coalesced, and share one result. */
  readonly name: string;
  readonly start: (isWanted: () => boolean) => Promise<ActionResult>;
  /** Whether a later, different request cancels this one by making `isWanted` false. */
  readonly isCancellable: boolean;
  /**
   * Resolves when this request must stop waiting for the running one. Called on submission. Null: wait indefinitely.
   */
  readonly deadline: (() => Promise<void>) | null;
}

interface Entry {
  readonly request: ActionRequest;
  readonly result: Promise<ActionResult>;
  readonly settle: (result: ActionResult) => void;
  isWanted: boolean;
}

/** Holds at most one running and one waiting request. A new request replaces the waiting one. */
export class ActionQueue {
  #running: Entry | null = null;
  #waiting: Entry | null = null;
  #isClosed = false;

  submit(request: ActionRequest): Promise<ActionResult> {
    if (this.#isClosed) return Promise.resolve({ isDone: false, reason: 'the monitor is stopping' });
    if (this.#waiting?.request.name === request.name) return this.#waiting.result;
    this.#dropWaiting('superseded by a later request');
    if (this.#running?.isWanted === true && this.#running.request.name === request.name) return this.#running.result;
    const entry = entryOf(request);
    if (this.#running === null) this.#run(entry);
    else this.#enqueue(entry, this.#running);
    return entry.result;
  }

  isIdle(): boolean {
    return this.#running === null;
  }

  /** Resolves when the running request has finished. Another may have begun by then. */
  async settled(): Promise<void> {
    await this.#running?.result;
  }

  /** Drops the waiting request, and resolves when the running one has finished. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#dropWaiting('the monitor is stopping');
    await this.settled();
  }

  #run(entry: Entry): void {
    this.#running = entry;
    if (this.#waiting === entry) this.#waiting = null;
    const end = (result: ActionResult): void => {
      entry.settle(result);
      if (this.#running !== entry) return;
      this.#running = null;
      if (this.#waiting !== null) this.#run(this.#waiting);
    };
    entry.request
      .start(() => entry.isWanted)
      .then(end, (error: unknown) => {
        end({ isDone: false, reason: errorMessage(error) });
      });
  }

  #dropWaiting(reason: string): void {
    this.#waiting?.settle({ isDone: false, reason });
    this.#waiting = null;
  }

  #enqueue(entry: Entry, before: Entry): void {
    this.#waiting = entry;
    if (before.request.isCancellable) before.isWanted = false;
    void entry.request.deadline?.().then(() => {
      if (this.#waiting === entry) this.#run(entry);
    });
  }
}

function entryOf(request: ActionRequest): Entry {
  let settle: Entry['settle'] = () => undefined;
  const result = new Promise<ActionResult>((resolve) => {
    settle = resolve;
  });
  return { request, result, settle, isWanted: true };
}

import type { ActionResult } from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';

/** An action that a caller wants for one server. */
export interface ActionRequest {
  /** Requests with the same name are one request: a second caller gets the same result. */
  readonly name: string;
  /** Starts the action. */
  readonly begin: (isWanted: () => boolean) => Promise<ActionResult>;
  /** Whether `isWanted` turns false when a later request contradicts it; otherwise it goes on to its end. */
  readonly yields: boolean;
  /**
   * Resolves when this request must not wait any longer for the one before it; null when it always waits. The time
   * counts from the call of `ask`.
   */
  readonly patience: (() => Promise<void>) | null;
}

/** Carries out the actions for one server one at a time. Of the waiting requests, the latest wins. */
export interface ActionQueue {
  ask(request: ActionRequest): Promise<ActionResult>;
  /** Whether no action is under way, for callers that can wait. */
  isIdle(): boolean;
  /** Drops the waiting request, and resolves when the running one has ended. */
  close(): Promise<void>;
}

interface Entry {
  readonly request: ActionRequest;
  readonly result: Promise<ActionResult>;
  readonly settle: (result: ActionResult) => void;
  isWanted: boolean;
}

/** Remembers at most one request that is under way and one that waits. */
export function createActionQueue(): ActionQueue {
  let running: Entry | null = null;
  let waiting: Entry | null = null;
  let isClosed = false;

  const run = (entry: Entry): void => {
    running = entry;
    if (waiting === entry) waiting = null;
    const end = (result: ActionResult): void => {
      entry.settle(result);
      if (running !== entry) return;
      running = null;
      if (waiting !== null) run(waiting);
    };
    entry.request
      .begin(() => entry.isWanted)
      .then(end, (error: unknown) => {
        end({ isDone: false, reason: errorMessage(error) });
      });
  };
  const dropWaiting = (reason: string): void => {
    waiting?.settle({ isDone: false, reason });
    waiting = null;
  };
  const enqueue = (entry: Entry, before: Entry): void => {
    waiting = entry;
    if (before.request.yields) before.isWanted = false;
    void entry.request.patience?.().then(() => {
      if (waiting === entry) run(entry);
    });
  };

  return {
    ask: (request) => {
      if (isClosed) return Promise.resolve({ isDone: false, reason: 'this monitor stops' });
      if (waiting?.request.name === request.name) return waiting.result;
      dropWaiting('a later request took its place');
      if (running?.isWanted === true && running.request.name === request.name) return running.result;
      const entry = entryOf(request);
      if (running === null) run(entry);
      else enqueue(entry, running);
      return entry.result;
    },
    isIdle: () => running === null,
    close: async () => {
      isClosed = true;
      dropWaiting('this monitor stops');
      await running?.result;
    },
  };
}

function entryOf(request: ActionRequest): Entry {
  let settle: Entry['settle'] = () => undefined;
  const result = new Promise<ActionResult>((resolve) => {
    settle = resolve;
  });
  return { request, result, settle, isWanted: true };
}

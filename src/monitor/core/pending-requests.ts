// Matches the core's outcomes to pending requests by ID.

import { randomBytes } from 'node:crypto';
import type { Outcome } from '../../../sentinel/index.js';
import type { Cancel, Timers } from '../../platform/timers.js';

/** Longer than the core's own timeout, so it fires only after a bug or for a stopped group. */
const TIMEOUT_MS = 55_000;
const MAX_WAITING = 64;

export interface Requests {
  /** Submits a request under a new ID; never rejects. */
  ask(submit: (id: string) => void): Promise<Outcome>;
  settle(id: string, outcome: Outcome): void;
}

export function createRequests({ timers }: { readonly timers: Timers }): Requests {
  const waiting = new Map<string, { readonly resolve: (outcome: Outcome) => void; readonly cancel: Cancel }>();

  const settle = (id: string, outcome: Outcome): void => {
    const found = waiting.get(id);
    if (found === undefined) return;
    waiting.delete(id);
    found.cancel();
    found.resolve(outcome);
  };

  const ask = (submit: (id: string) => void): Promise<Outcome> => {
    if (waiting.size >= MAX_WAITING) {
      return Promise.resolve({ kind: 'tooManyRequests' });
    }
    const id = randomBytes(8).toString('hex');
    return new Promise((resolve) => {
      waiting.set(id, { resolve, cancel: timers.after(TIMEOUT_MS, () => settle(id, { kind: 'unanswered' })) });
      submit(id);
    });
  };

  return { ask, settle };
}

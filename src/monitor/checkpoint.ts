// Gives an engine access to the checkpoint in its group's state.

import type { Outcome } from '../../sentinel/index.js';
import type { Checkpoint } from '../engines/contract/engine.js';
import { answerOf } from '../texts/refusals.js';
import type { CoreLoop } from './core-loop.js';

export class GroupCheckpoint implements Checkpoint {
  readonly #core: () => CoreLoop;
  #requests = 0;
  #pending: { readonly id: string; readonly resolve: (problem: string | null) => void } | null = null;

  constructor(core: () => CoreLoop) {
    this.#core = core;
  }

  read(): string | null {
    return this.#core().state.record.groupState?.checkpoint ?? null;
  }

  replace(expected: string | null, checkpoint: string): Promise<string | null> {
    if (this.#pending !== null) return Promise.resolve('another checkpoint is being saved');
    return new Promise((resolve) => {
      const id = `checkpoint-${++this.#requests}`;
      this.#pending = { id, resolve };
      this.#core().feed({ kind: 'requested', id, change: { kind: 'checkpoint', expected, checkpoint } });
    });
  }

  /** Returns false for the answer to another request. */
  settle(id: string, outcome: Outcome): boolean {
    if (this.#pending?.id !== id) return false;
    this.#pending.resolve(outcome.kind === 'checkpointSaved' ? null : answerOf(outcome).text);
    this.#pending = null;
    return true;
  }
}

// Gives an engine access to its checkpoint, which is the value of its group.

import type { Outcome } from '../../../sentinel/index.js';
import type { Checkpoint } from '../../engines/contract/engine.js';
import { answerOf } from '../../texts/refusals.js';
import type { CoreLoop } from './core-loop.js';

const CHANGED = 'the checkpoint has changed; read it again';

export class GroupCheckpoint implements Checkpoint {
  readonly #core: () => CoreLoop;
  #requests = 0;
  #pending: { readonly id: string; readonly resolve: (problem: string | null) => void } | null = null;

  constructor(core: () => CoreLoop) {
    this.#core = core;
  }

  read(): string | null {
    return this.#core().state.record.groupState?.value?.text ?? null;
  }

  replace(expected: string | null, checkpoint: string): Promise<string | null> {
    if (this.#pending !== null) return Promise.resolve('another checkpoint is being saved');
    if (this.read() !== expected) return Promise.resolve(CHANGED);
    const revision = (this.#core().state.record.groupState?.value?.revision ?? 0) + 1;
    return new Promise((resolve) => {
      const id = `checkpoint-${++this.#requests}`;
      this.#pending = { id, resolve };
      this.#core().feed({
        kind: 'requested',
        id,
        change: { kind: 'store', value: { revision, level: 0, text: checkpoint } },
      });
    });
  }

  /** Returns false for the answer to another request. */
  settle(id: string, outcome: Outcome): boolean {
    if (this.#pending?.id !== id) return false;
    const problem = outcome.kind === 'revisionConflict' ? CHANGED : answerOf(outcome).text;
    this.#pending.resolve(outcome.kind === 'stored' ? null : problem);
    this.#pending = null;
    return true;
  }
}

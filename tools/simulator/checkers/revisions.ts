// revisions: each revision of the cluster configuration has one content, and the history agrees with what `ts` said.

import type { ConfigDocument } from '../../../src/api/config.js';
import { Violation } from '../model/violation.js';

/** What `ts` said about a change. After a timeout, the change may still take effect. */
export type ChangeOutcome = 'stored' | 'not stored' | 'unknown';

const ALLOWED_COUNTS: Readonly<Record<ChangeOutcome, readonly number[]>> = {
  stored: [1],
  'not stored': [0],
  unknown: [0, 1],
};

type Revisions = Pick<ConfigDocument, 'revision' | 'configuration' | 'history'>;

export class RevisionLedger {
  /** By what they describe, according to the first monitor that told. */
  readonly #facts = new Map<string, string>();
  readonly #outcomes = new Map<string, ChangeOutcome>();
  #highest = 0;

  /** `reason` must identify the change. */
  record(reason: string, outcome: ChangeOutcome): void {
    this.#outcomes.set(reason, outcome);
  }

  /** Throws a Violation if the document contradicts one that any monitor has shown before. */
  observe({ revision, configuration, history }: Revisions): void {
    this.#highest = Math.max(this.#highest, revision);
    this.#note(`the content of revision ${revision}`, JSON.stringify(configuration));
    for (const entry of history) this.#note(`the origin of revision ${entry.revision}`, JSON.stringify(entry));
  }

  /** Throws a Violation unless the latest document, whose history must be complete, accounts for every change. */
  check(latest: Revisions): void {
    this.observe(latest);
    if (latest.revision < this.#highest) throw new Violation('revisions', `revision ${this.#highest} was lost`);
    for (const [reason, outcome] of this.#outcomes) {
      const count = latest.history.filter((entry) => entry.reason === reason).length;
      if (!ALLOWED_COUNTS[outcome].includes(count))
        throw new Violation('revisions', `${reason} is in ${count} revisions, but its outcome was "${outcome}"`);
    }
  }

  #note(subject: string, value: string): void {
    const known = this.#facts.get(subject) ?? value;
    if (known !== value) throw new Violation('revisions', `${subject} was ${known}, and is now ${value}`);
    this.#facts.set(subject, value);
  }
}

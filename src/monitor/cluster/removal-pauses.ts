// Pauses the failovers of a group for its removal, and resumes them if the removal does not happen.
//
// A removed group leaves its master unfenced. Hosts learn of the removal at different times, so without the pause those
// that still run the group could elect a second master. The pause names the revision that would remove the group. It
// ends only when that revision is known to be another one, because until then a later leader may complete the removal.

import type { Change, GroupSnapshot, PauseNotice } from '../../../sentinel/index.js';
import { nextRevision } from '../../config/cluster/revision.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import type { Answer } from '../../texts/refusals.js';
import type { Cluster } from './cluster.js';
import { RELEASE_PERIOD_MS } from '../release/releases.js';

export interface RemovalPausesOptions {
  readonly cluster: Pick<Cluster, 'revision' | 'store'>;
  readonly local: {
    snapshot(group: string): GroupSnapshot | undefined;
    /** Whether the group state has a pause. Unlike a snapshot, this is cheap enough to ask of all groups. */
    hasPause(group: string): boolean;
    request(group: string, change: Change): Promise<Answer>;
  };
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

const CHECK_MS = 5000;
/** A removal whose revision has not been stored in this time is cancelled. */
const REMOVAL_TIMEOUT_MS = 20_000;

export class RemovalPauses {
  readonly #options: RemovalPausesOptions;
  /** The next revision, while a pause names it. */
  #awaited: { readonly revision: number; readonly sinceMs: number } | null = null;
  #cancel: Cancel | null;

  constructor(options: RemovalPausesOptions) {
    this.#options = options;
    this.#cancel = this.#plan();
  }

  /** An operator's pause is extended, and only the operator ends it. */
  pause(group: string, revision: number): Promise<Answer> {
    const { local, nowUnixMs } = this.#options;
    const current = this.#pauseOf(group);
    const pause = {
      forMs: RELEASE_PERIOD_MS,
      untilUnixMs: nowUnixMs() + RELEASE_PERIOD_MS,
      reason: 'the group is being removed',
      ...((current === undefined || current.revision !== undefined) && { revision }),
    };
    return local.request(group, { kind: 'pause', pause });
  }

  /** Ends the pauses of removals that have failed. What cannot be done now is retried. Never rejects. */
  async check(): Promise<void> {
    const { cluster, local } = this.#options;
    const { number, document, added } = cluster.revision();
    const paused = document.groups.flatMap(({ name }) => {
      const revision = local.hasPause(name) ? this.#pauseOf(name)?.revision : undefined;
      // If the group was removed and added again, this host may still run the old one.
      return revision === undefined || (added.get(name) ?? 0) >= revision ? [] : { name, revision };
    });
    const failed = paused.filter(({ revision }) => revision <= number);
    await Promise.all(
      failed.map(({ name, revision }) => local.request(name, { kind: 'pause', pause: null, revision })),
    );
    if (number > 0 && paused.some(({ revision }) => revision === number + 1)) await this.#cancelIfLate(number + 1);
    else this.#awaited = null;
  }

  close(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  /** Stores the revision without changes. Either that or the removal wins, never both. */
  async #cancelIfLate(revision: number): Promise<void> {
    const { cluster, timers, nowUnixMs } = this.#options;
    if (this.#awaited?.revision !== revision) this.#awaited = { revision, sinceMs: timers.nowMs() };
    const base = cluster.revision();
    if (timers.nowMs() - this.#awaited.sinceMs < REMOVAL_TIMEOUT_MS || base.number + 1 !== revision) return;
    const author = { at: isoTime(nowUnixMs()), by: 'quorated', reason: 'cancel the unfinished removal of a group' };
    // It throws only if the revision is too large.
    await cluster.store(nextRevision(base, { document: base.document }, author)).catch(() => undefined);
  }

  #pauseOf(group: string): PauseNotice | undefined {
    return this.#options.local.snapshot(group)?.notes.find((note) => note.kind === 'paused');
  }

  #plan(): Cancel {
    const planNext = (): void => void (this.#cancel &&= this.#plan());
    return this.#options.timers.after(CHECK_MS, () => void this.check().then(planNext));
  }
}

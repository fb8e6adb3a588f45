// Lists the backups, with what the checks of the repository have found. A restore needs the list, so a slow check must not
// withhold it: the check goes on, and a later listing reports its result.

import { within, type Timers } from '../../../../platform/timers.js';
import type { JobControl, JobOf, JobResult } from '../../../contract/jobs.js';
import { readPidFile } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { checkContinuity, type Continuity } from './continuity.js';
import { Repository } from './repository.js';

/** How long a listing waits for a check, how long that may run, and how long its result stands in for a later one. */
const [WAIT_MS, RUN_MS, STANDS_MS] = [10_000, 120_000, 300_000];
/** A check of the repository host ends a WAL segment, so one that has passed is not repeated before this. */
const PASSED_MS = 15 * 60_000;

export class Listing {
  readonly #site: Site;
  readonly #continuity: SlowCheck<Continuity>;
  readonly #repositoryHost: SlowCheck<string | null>;
  #passedAtMs = Number.NEGATIVE_INFINITY;

  constructor(site: Site) {
    this.#site = site;
    this.#continuity = new SlowCheck(site.timers);
    this.#repositoryHost = new SlowCheck(site.timers);
  }

  async list({ isManaged = false }: JobOf<'list'>, control: JobControl): Promise<JobResult> {
    const site = this.#site;
    const catalog = await new Repository(site, control).catalog();
    const newest = catalog.backups.at(-1);
    const [continuity, obstacle] = await Promise.all([
      this.#continuity.result(newest?.id ?? '', (own) => checkContinuity(site, new Repository(site, own), catalog)),
      isManaged ? this.#obstacle() : null,
    ]);
    const found = continuity ?? { unchecked: 'the check of the archive has not finished' };
    const backups = catalog.backups.map((each) => (each === newest ? { ...each, ...found } : each));
    return { text: obstacle ?? '', backups };
  }

  async #obstacle(): Promise<string | null | undefined> {
    const site = this.#site;
    if (site.timers.nowMs() - this.#passedAtMs < PASSED_MS || readPidFile(site)?.status !== 'ready') return null;
    return this.#repositoryHost.result('', async (own) => {
      const obstacle = await new Repository(site, own).backupObstacle();
      if (obstacle === null) this.#passedAtMs = site.timers.nowMs();
      return obstacle;
    });
  }
}

class SlowCheck<T> {
  readonly #timers: Timers;
  readonly #running = new Map<string, Promise<T>>();
  #last: { readonly subject: string; readonly startedAtMs: number; readonly result: T } | null = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Undefined if neither this check nor a recent one of the same subject has ended. */
  result(subject: string, check: (control: JobControl) => Promise<T>): Promise<T | undefined> {
    const work = this.#running.get(subject) ?? this.#run(subject, check);
    this.#running.set(subject, work);
    const onTimeout = (): T | undefined =>
      this.#last?.subject === subject && this.#timers.nowMs() - this.#last.startedAtMs < STANDS_MS
        ? this.#last.result
        : undefined;
    return within<T | undefined>({ timers: this.#timers, timeoutMs: WAIT_MS, work, onTimeout });
  }

  async #run(subject: string, check: (control: JobControl) => Promise<T>): Promise<T> {
    const startedAtMs = this.#timers.nowMs();
    try {
      const result = await check({ signal: AbortSignal.timeout(RUN_MS), onPercent: () => undefined });
      this.#last = { subject, startedAtMs, result };
      return result;
    } finally {
      this.#running.delete(subject);
    }
  }
}

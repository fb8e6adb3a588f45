// Resynchronizes the local server with a master in the background: by a rewind if possible, otherwise by a clone.

import type { CopyProgress, ServerId } from '../../../../../sentinel/index.js';
import { errorMessage } from '../../../../platform/errors.js';
import { contentOf } from '../../host/data-directory.js';
import { queryServer } from '../../host/connect.js';
import type { Site } from '../../host/site.js';
import { readerOf } from '../../sql/facts.js';
import type { Copy } from '../../sql/startup-probe.js';
import { firstValue } from '../../sql/session.js';
import type { Log } from '../../../../platform/log.js';
import { createMutex } from '../../../../platform/mutex.js';
import { pause } from '../../../../platform/timers.js';
import type { Transfer } from '../clone/fetch-clone.js';
import { forgetOwnTimeline } from '../server/local-wal.js';
import type { Postmaster } from '../server/postmaster.js';
import { readControl } from '../server/run-program.js';
import {
  clone,
  requireReplaceable,
  markUnusable,
  isAdopted,
  isUnusable,
  removeLeftovers,
  rewind,
} from './copy-data.js';
import { overwriteOf } from './overwrite.js';
import { Placeholder } from './placeholder.js';
import { fitSettings } from '../server/launch.js';

export interface RejoinOptions {
  readonly site: Site;
  readonly log: Log;
  readonly postmaster: Postmaster;
}

interface Job {
  copy: Copy;
  readonly control: AbortController;
}

const MAX_RETRY_MS = 30_000;

export class Rejoin {
  /** Why the last attempt failed, if it did. */
  failure: string | null = null;
  /** When the last rewind or clone finished. */
  endedAtMs = Number.NEGATIVE_INFINITY;
  readonly #options: RejoinOptions;
  readonly #placeholder: Placeholder;
  readonly #withLock = createMutex();
  #job: Job | null = null;
  #isReplacing = false;

  constructor(options: RejoinOptions) {
    this.#options = options;
    this.#placeholder = new Placeholder(options.site, () => this.#job?.copy ?? null);
  }

  /** Whether the data is missing or being replaced, so that the server cannot run. */
  isDataUnavailable(): boolean {
    const { site } = this.#options;
    return this.#isReplacing || this.#job !== null || contentOf(site) === 'nothing' || isUnusable(site);
  }

  /** Keeps a server without usable data down, and runs the placeholder instead. */
  async reconcile(): Promise<void> {
    if (this.#isReplacing) return;
    if (!this.isDataUnavailable()) return this.#placeholder.close();
    if (this.#job === null && contentOf(this.#options.site) === 'database') await this.#options.postmaster.kill();
    if (this.isDataUnavailable()) this.#placeholder.open();
  }

  /** For a server without usable data. If a job for another master has not touched the data yet, it is just aborted. */
  follow(master: ServerId): void {
    const { site } = this.#options;
    if (this.#isReplacing || this.#job?.copy.master === master) return;
    if (contentOf(site) !== 'nothing' && !isUnusable(site)) this.#job?.control.abort();
    else this.begin(master, 'cloning', null);
  }

  /** `timeline` is the last one replayed if the server has diverged; otherwise null. */
  begin(master: ServerId, method: CopyProgress['method'], timeline: number | null): void {
    const { site, log } = this.#options;
    if (this.#isReplacing || overwriteOf(site) !== null) return;
    const job = { copy: { master, method, percent: 0 }, control: new AbortController() };
    this.#job?.control.abort();
    this.#job = job;
    void this.#withLock(async () => {
      await this.#run(job, timeline).catch((error: unknown) =>
        log.warn({ master, reason: errorMessage(error) }, 'rewind or clone aborted'),
      );
      // If this fails, so does the start, which reports the reason.
      if (this.#job === job && isAdopted(site)) await fitSettings(site).catch(() => undefined);
      if (this.#job !== job) return;
      this.#job = null;
      this.failure = null;
      this.endedAtMs = site.timers.nowMs();
      if (!this.isDataUnavailable()) this.#resume();
    });
  }

  /** Stops the server and any copy, and runs the work. The server then starts if it has the group's data. */
  async whileStopped<T>(work: () => Promise<T>): Promise<T> {
    this.#isReplacing = true;
    this.#job?.control.abort();
    try {
      return await this.#withLock(() => this.#options.postmaster.stop().then(work));
    } finally {
      this.#isReplacing = false;
      this.#resume();
    }
  }

  #resume(): void {
    const { site, postmaster } = this.#options;
    this.#placeholder.close();
    if (isAdopted(site) && !this.isDataUnavailable()) postmaster.start();
    else postmaster.release();
  }

  /** Frees the space of an interrupted clone, which a healthy server will not resume. */
  cleanUp(): Promise<void> {
    return this.#job === null ? this.#withLock(() => removeLeftovers(this.#options.site)) : Promise.resolve();
  }

  close(): void {
    this.#job?.control.abort();
    this.#placeholder.close();
  }

  async #run(job: Job, timeline: number | null): Promise<void> {
    const { site, log, postmaster } = this.#options;
    const { master } = job.copy;
    const onPercent = (percent: number): void => void (job.copy = { ...job.copy, percent });
    const transfer = { site, log, master, signal: job.control.signal, onPercent };
    const hadData = isAdopted(site);
    await postmaster.stop();
    await forgetOwnTimeline(site);
    this.#placeholder.open();
    if (timeline !== null) {
      await awaitCheckpoint(transfer);
      await markUnusable(site);
      const failure =
        job.copy.method === 'rewinding'
          ? await rewindIfSafe(transfer, timeline).then(() => null, errorMessage)
          : 'both have the same timeline';
      if (failure === null) return log.info({ master }, 'server rewound');
      log.warn({ master, reason: failure }, 'server cannot be rewound: cloning instead');
    }
    const cloning = { ...transfer, onPercent: (percent: number) => this.#noteProgress(job, percent) };
    for (let retryMs = 250; ; retryMs = Math.min(MAX_RETRY_MS, 2 * retryMs)) {
      job.control.signal.throwIfAborted();
      requireReplaceable(site, hadData);
      job.copy = { master, method: 'cloning', percent: 0 };
      const failure = await clone(cloning, hadData).then(() => null, errorMessage);
      if (failure === null) return log.info({ master }, 'server cloned');
      log.warn({ master, reason: failure }, 'clone failed');
      // Early failures are expected: the master may not have created the slot yet.
      if (retryMs >= 2000) this.failure = failure;
      for (let waitedMs = 0; waitedMs < retryMs && !job.control.signal.aborted; waitedMs += 250)
        await pause(site.timers, 250);
    }
  }

  #noteProgress(job: Job, percent: number): void {
    job.copy = { ...job.copy, percent };
    if (percent > 0) this.failure = null;
  }
}

/** Rejects if the master is unreachable. */
async function awaitCheckpoint({ site, master, signal }: Transfer): Promise<void> {
  for (;;) {
    signal.throwIfAborted();
    const isWritten = await queryServer(site, master, async (session) => {
      const { ancestry } = await readerOf(session).location();
      const written = firstValue(
        await session.query('select timeline_id from pg_control_checkpoint() where not pg_is_in_recovery()'),
      );
      return Number(written) === ancestry[0].number;
    });
    if (isWritten) return;
    await pause(site.timers, 500);
  }
}

/** Before version 16, `pg_rewind` assumes that the last checkpoint's timeline is the current one. */
async function rewindIfSafe(transfer: Transfer, timeline: number): Promise<void> {
  const control = await readControl(transfer.site);
  if (Number(control("Latest checkpoint's TimeLineID")) !== timeline)
    throw new Error('it has no checkpoint on its last timeline');
  await rewind(transfer);
}

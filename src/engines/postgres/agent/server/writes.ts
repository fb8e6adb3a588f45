// Controls whether the local server accepts writes: fence, unfence, hold and demote.

import { existsSync } from 'node:fs';
import type { ServerId } from '../../../../../sentinel/index.js';
import { errorMessage } from '../../../../platform/errors.js';
import type { PidFile } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import { followedBy, type AgentFlag, type Facts } from '../../sql/facts.js';
import { firstValue, literal } from '../../sql/session.js';
import { within, type Cancel } from '../../../../platform/timers.js';
import type { Log } from '../../../../platform/log.js';
import { inheritBacklog } from './archive-status.js';
import { asFoundMarker, linkTo, setOffline, startsAsStandby, wasStartedAsStandby } from './files.js';
import type { HbaFence } from './hba-fence.js';
import { pausePoolers, resumePoolers } from './poolers.js';
import type { Postmaster } from './postmaster.js';
import { checkpoint, promoteStandby, wasPromoted } from './promotion.js';
import type { Sessions } from './sessions.js';

export interface WritesOptions {
  readonly site: Site;
  readonly log: Log;
  readonly postmaster: Postmaster;
  readonly sessions: Sessions;
  readonly hbaFence: HbaFence;
  /** The value that replaces `NO_STANDBY`, so that the first commits after a fence wait like all others. */
  readonly syncNames: (facts: Facts) => string;
  readonly servers: () => readonly ServerId[];
}

/** Time until the command's deadline; 0 once the monitor has abandoned it. */
export type LeftMs = () => number;

/** In a switchover, a transaction that has not written by then is treated as a reader and terminated. */
const READER_MS = 500;

/** A slower promotion is reported as in progress, so that the monitors do not abandon the server. */
const SLOW_UNFENCE_MS = 300;

const CHECKPOINT_DELAY_MS = 500;

/** Matches no standby, so as `synchronous_standby_names` it blocks the acknowledgement of commits. */
export const NO_STANDBY = 'quorate_fence';

/** A fence preempts any other operation in progress. */
export class Writes {
  readonly #options: WritesOptions;
  /** Counts of started operations. A fence and an unfence each abort when the other starts. */
  #fences = 0;
  #unfences = 0;
  #fencesInProgress = 0;
  #unfencesInProgress = 0;
  /** Start of the first attempt that has not succeeded yet. */
  #unfencingSinceMs: number | null = null;
  /** The postmaster that is verified to have no clients and to reject new ones. */
  #fenced: { readonly identity: string; readonly sinceMs: number } | null = null;
  #cancelHold: Cancel | null = null;
  /** The postmaster whose clients the current hold has drained; null until then. */
  #drained: string | null = null;
  /** Resolves when the attempt to set `NO_STANDBY` has finished. */
  #blockingCommits: Promise<void> = Promise.resolve();

  constructor(options: WritesOptions) {
    this.#options = options;
  }

  /** Whether the server is a primary, or is about to become one. */
  isPrimary(facts: Facts): boolean {
    const running = this.#options.postmaster.running();
    return !facts.is_standby || (running !== null && wasPromoted(this.#options.site, running));
  }

  /** How long this primary has been fenced; null if it is not. */
  fencedMs(): number | null {
    const { postmaster, site } = this.#options;
    return this.#fenced !== null && this.#fenced.identity === postmaster.running()?.identity
      ? site.timers.nowMs() - this.#fenced.sinceMs
      : null;
  }

  /** Whether the HBA fence is enabled, but no operation in progress will disable or verify it. */
  hasUnverifiedFence(): boolean {
    return (
      this.#options.hbaFence.isEnabled &&
      this.#cancelHold === null &&
      this.#fencesInProgress + this.#unfencesInProgress === 0 &&
      this.fencedMs() === null
    );
  }

  /** Whether a previous agent left `NO_STANDBY` set. Only an unfence clears it, which must follow a fence. */
  hasLeftoverCommitBlock(facts: Facts): boolean {
    return facts.sync_names === NO_STANDBY && this.#unfences === 0 && this.fencedMs() === null;
  }

  /** A hold is not reported as a fence, because the monitors would unfence the server. */
  flags(): readonly AgentFlag[] {
    const { hbaFence, site } = this.#options;
    if (this.fencedMs() !== null) return ['fenced'];
    if (this.#unfencesInProgress > 0 && site.timers.nowMs() - (this.#unfencingSinceMs ?? 0) > SLOW_UNFENCE_MS)
      return ['unfencing'];
    if (hbaFence.isEnabled && this.#cancelHold === null) return [];
    return existsSync(asFoundMarker(site)) ? ['unfenced', 'as-found'] : ['unfenced'];
  }

  /** Resolves when writes can no longer be acknowledged. */
  async fence(): Promise<void> {
    this.#fencesInProgress += 1;
    try {
      await this.#stopWrites();
    } finally {
      this.#fencesInProgress -= 1;
    }
  }

  /** Writes no file. */
  fenceByKilling(): Promise<void> {
    const { site, log, postmaster } = this.#options;
    log.warn({ server: site.server }, 'killing a primary whose disk hangs');
    this.interrupt();
    return postmaster.killPromptly();
  }

  async #stopWrites(): Promise<void> {
    const { site, log, postmaster, sessions, hbaFence } = this.#options;
    const unfences = this.#unfences;
    if (this.#cancelHold !== null && this.#drained !== null)
      this.#fenced = { identity: this.#drained, sinceMs: site.timers.nowMs() };
    this.interrupt();
    const running = postmaster.running();
    // Single-user mode has no clients, and refuses to start with `standby.signal`.
    if (running?.status === 'single') return;
    void startsAsStandby(site).catch((err: unknown) => log.warn({ err }, 'cannot write standby.signal'));
    if (running === null) return postmaster.killPromptly();
    // Recovery can take minutes, during which the server rejects connections.
    const isInTransit = running.status === 'starting' || running.status === 'stopping';
    const isRecovering = running.status === 'standby' || (isInTransit && wasStartedAsStandby(site));
    if (this.fencedMs() !== null || (isRecovering && !wasPromoted(site, running))) return;
    if (running.status === 'stopping') return postmaster.hastenShutdown(running);
    await hbaFence.find();
    if (!this.isPrimary(await sessions.facts())) return;
    const throwIfCancelled = (): string => {
      if (unfences !== this.#unfences) throw new Error('was unfenced in the meantime');
      return 'true';
    };
    const hasWorkers = await hbaFence.hasWorkers();
    throwIfCancelled();
    await hbaFence.enable(throwIfCancelled);
    throwIfCancelled();
    if (hasWorkers) return this.demote(null, { isUrgent: true });
    this.#fenced = { identity: running.identity, sinceMs: site.timers.nowMs() };
  }

  /**
   * Verifies a fence or a hold, and restores it if necessary. If another program replaces `pg_hba.conf`, clients can
   * connect until the next check, so a fenced primary's commits are also made to wait.
   */
  async verify(facts: Facts): Promise<void> {
    const { site, log, sessions, hbaFence } = this.#options;
    const unfences = this.#unfences;
    const isWanted = (): boolean => unfences === this.#unfences && this.#isFencedOrHeld();
    if (!isWanted()) return;
    if (this.fencedMs() !== null && facts.sync_names === '') {
      // This fails on a full disk, which leaves only the HBA fence.
      this.#blockingCommits = this.#blockingCommits
        .then(() => (isWanted() ? sessions.set({ synchronous_standby_names: NO_STANDBY }) : undefined))
        .catch(() => undefined);
    }
    if ((await hbaFence.isIntact()) || !isWanted()) return;
    log.warn({ server: site.server }, 'fence was removed externally: restoring it');
    const filter = (): string => {
      if (!isWanted()) throw new Error('was unfenced in the meantime');
      return 'true';
    };
    await hbaFence.enable(filter).catch((error: unknown) => {
      if (!isWanted()) return undefined;
      log.warn({ reason: errorMessage(error) }, 'cannot restore the fence: restarting as a standby');
      return this.demote(null, { isUrgent: true });
    });
  }

  /** Whether a fence or a hold has terminated all sessions, and nothing is about to readmit clients. */
  #isFencedOrHeld(): boolean {
    const isHeld = this.#cancelHold !== null && this.#drained !== null;
    return (
      (isHeld || this.fencedMs() !== null) && this.#unfencesInProgress === 0 && !this.#options.postmaster.isRestarting
    );
  }

  /** Aborts an unfence in progress, and forgets a hold without resuming writes. */
  interrupt(): void {
    this.#fences += 1;
    this.#unfencingSinceMs = null;
    this.#cancelHold?.();
    this.#cancelHold = null;
  }

  /** Has no effect during a hold. A promotion chooses a timeline above `highestTimeline`. */
  async unfence(leftMs: LeftMs, highestTimeline: number): Promise<void> {
    if (this.#cancelHold !== null) return;
    this.#unfences += 1;
    this.#unfencesInProgress += 1;
    this.#unfencingSinceMs ??= this.#options.site.timers.nowMs();
    try {
      await this.#acceptWrites(this.#cancellationCheck(leftMs), highestTimeline);
      this.#unfencingSinceMs = null;
    } finally {
      this.#unfencesInProgress -= 1;
    }
  }

  /** Lets a primary's transactions finish, and rejects clients for `forMs`. */
  async hold(forMs: number, leftMs: LeftMs): Promise<void> {
    const { site, hbaFence, sessions } = this.#options;
    const throwIfCancelled = this.#cancellationCheck(leftMs);
    await hbaFence.find();
    if ((await sessions.facts()).is_standby || this.fencedMs() !== null) return;
    // A checkpoint now shortens the shutdown. Clients are unaffected if it times out.
    const onTimeout = (): Promise<void> =>
      Promise.reject(new Error('is still writing a checkpoint: try again, or raise action_timeout'));
    await within({
      timers: site.timers,
      timeoutMs: leftMs() / 2,
      work: checkpoint(site).catch(() => undefined),
      onTimeout,
    });
    const { identity } = throwIfCancelled();
    this.#drained = null;
    this.#cancelHold?.();
    this.#cancelHold = site.timers.after(forMs, () => void this.resume().catch(() => undefined));
    try {
      await pausePoolers(this.#options, leftMs() / 2);
      await this.#drain(leftMs);
      this.#drained = identity;
    } catch (error) {
      await this.resume();
      throw error;
    }
  }

  /** Releases a hold. */
  async resume(): Promise<void> {
    if (this.#cancelHold === null) return;
    this.#cancelHold();
    this.#cancelHold = null;
    await this.#options.hbaFence.disable();
    void resumePoolers(this.#options, { awaitsAddresses: true });
  }

  /** Restarts a fenced primary as a standby. `successor` receives its final WAL. Resolves when it is down. */
  async demote(successor: ServerId | null, { isUrgent = false } = {}): Promise<void> {
    const { site, postmaster, sessions } = this.#options;
    this.interrupt();
    // The shutdown would wait for every standby, including unreachable ones.
    const others = `select pg_terminate_backend(pid) from pg_stat_replication where state <> 'startup' and application_name <> ${literal(successor ?? '')}`;
    await postmaster.restart({
      isUrgent,
      before: Promise.allSettled([startsAsStandby(site), sessions.quick().query(others)]),
      // A manual promotion leaves the old `primary_conninfo`, which must not be used before the WAL is compared.
      whileDown: () => setOffline(site, linkTo(site, successor)),
    });
  }

  /** Like `demote`, for a primary that was suspended before it could be fenced. Does not wait for the shutdown. */
  async demoteSuspended(isBlocked: boolean): Promise<void> {
    const { site, log, postmaster } = this.#options;
    if (postmaster.isSuspended()) await startsAsStandby(site);
    if (!postmaster.isSuspended()) return;
    postmaster.wakeToShutDown(isBlocked);
    this.demote(null, { isUrgent: true }).catch((err: unknown) => log.warn({ err }, 'cannot restart as a standby'));
  }

  async #acceptWrites(throwIfCancelled: () => PidFile, highestTimeline: number): Promise<void> {
    const { site, log, hbaFence, sessions, servers, syncNames } = this.#options;
    await hbaFence.find();
    await this.#blockingCommits;
    const facts = await sessions.facts();
    const running = throwIfCancelled();
    if (followedBy(facts) !== null) throw new Error(`follows ${followedBy(facts)}`);
    if (facts.sync_names === NO_STANDBY) await sessions.set({ synchronous_standby_names: syncNames(facts) });
    throwIfCancelled();
    this.#fenced = null;
    if (facts.archive_mode === 'on' && !this.isPrimary(facts)) this.#inheritArchiving(facts);
    if (facts.is_standby)
      await promoteStandby({
        site,
        sessions,
        hbaFence,
        running,
        facts,
        servers: servers(),
        highestTimeline,
        throwIfCancelled,
      });
    await startsAsStandby(site);
    throwIfCancelled();
    if (!hbaFence.isEnabled) return;
    await hbaFence.disable();
    void resumePoolers(this.#options, { awaitsAddresses: true });
    if (!wasPromoted(site, running)) return;
    // Serve the waiting clients first.
    site.timers.after(
      CHECKPOINT_DELAY_MS,
      () => void checkpoint(site).catch((err: unknown) => log.warn({ err }, 'checkpoint after promotion failed')),
    );
  }

  /** A failure must not prevent the promotion. */
  #inheritArchiving(facts: Facts): void {
    const { site, log } = this.#options;
    try {
      inheritBacklog(site, facts);
    } catch (err) {
      log.warn({ err }, 'cannot queue the WAL that the former master has not archived');
    }
  }

  async #drain(leftMs: LeftMs): Promise<void> {
    const { hbaFence, sessions } = this.#options;
    const late = new Error('late');
    const filter = (waitedMs: number): string => {
      if (this.#cancelHold === null) throw new Error('is no longer holding writes');
      if (leftMs() < READER_MS / 2) throw late;
      return waitedMs < READER_MS ? 'xact_start is null' : 'backend_xid is null';
    };
    filter(0);
    await hbaFence.enable(filter).catch(async (error: unknown) => {
      if (error !== late) throw error;
      const oldest = `select 'process ' || pid || ' of user ' || usename from pg_stat_activity where backend_xid is not null order by xact_start limit 1`;
      throw new Error(
        `has a long-running transaction (${firstValue(await sessions.quick().query(oldest)) ?? 'unknown'}): terminate it, or try again later`,
      );
    });
  }

  /** Returns a function that yields the running postmaster, or throws once the command is cancelled. */
  #cancellationCheck(leftMs: LeftMs): () => PidFile {
    const { postmaster } = this.#options;
    const fences = this.#fences;
    return () => {
      const running = postmaster.running();
      if (fences !== this.#fences) throw new Error('was fenced in the meantime');
      if (leftMs() <= 0) throw new Error('timed out');
      if (running === null || postmaster.isRestarting) throw new Error('is not running');
      return running;
    };
  }
}

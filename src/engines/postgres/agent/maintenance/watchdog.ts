// The agent's fast loop: restarts a crashed server, verifies the fence, and publishes status flags.

import { errorCode, errorMessage } from '../../../../platform/errors.js';
import { isDiskFull } from '../../host/data-directory.js';
import { agentName, followedBy, hasReplayedLocalWal, type AgentFlag, type Facts } from '../../sql/facts.js';
import { literal, type Session } from '../../sql/session.js';
import { within } from '../../../../platform/timers.js';
import { isAdopted } from '../rejoin/copy-data.js';
import { hasWalAfter } from '../server/local-wal.js';
import type { AgentContext } from './context.js';
import type { DiskCheck } from './disk-check.js';
import { StandbyTracker } from './standbys.js';
import { StuckStart } from './stuck-start.js';
import { StuckStop } from './stuck-stop.js';

export interface WatchdogOptions extends AgentContext {
  /** Time of the monitor's last status request. */
  readonly lastContactAtMs: () => number;
  /** Whether the monitor has reported the current members. */
  readonly isGroupKnown: () => boolean;
  /** Whether a promotion would fail. */
  readonly isUnfit: () => boolean;
  /** Whether a server that is down may be started. */
  readonly mayStart: () => boolean;
  readonly disks: DiskCheck;
}

/** A monitor polls at least every two seconds. */
const MONITOR_SILENCE_MS = 3000;
/** Timeout for querying the server. */
const QUERY_TIMEOUT_MS = 400;
/** A primary that stays fenced this long is restarted as a standby, so that clients can read again. */
const FENCED_MS = 10_000;

/** Runs twice a second. It must not contact other hosts or block for long. */
export class Watchdog {
  readonly standbys: StandbyTracker;
  readonly stuckStop: StuckStop;
  /** Null while the server is down. */
  facts: Facts | null = null;
  /** Why the agent cannot log in; null when it can. */
  loginFailure: string | null = null;
  readonly #options: WatchdogOptions;
  /** The latest name of each session, with the query that sets it, unless that has failed. */
  readonly #published = new WeakMap<Session, { readonly name: string; readonly query: Promise<unknown> }>();
  readonly #stuckStart: StuckStart;
  #isPolling = false;
  /** Identifies, by its session, the postmaster that has replayed all local WAL. */
  #replayed: Session | null = null;
  /** Identifies, by its session, the postmaster that was detached for this epoch's failover. */
  #detached: { readonly session: Session; readonly epoch: number } | null = null;

  constructor(options: WatchdogOptions) {
    this.#options = options;
    this.standbys = new StandbyTracker(options.site.timers.nowMs());
    this.#stuckStart = new StuckStart(options);
    this.stuckStop = new StuckStop(options.site);
  }

  async check(): Promise<void> {
    const { site, postmaster, rejoin } = this.#options;
    await rejoin.reconcile();
    const isOurs = !rejoin.isDataUnavailable() && isAdopted(site);
    const running = isOurs ? postmaster.running() : null;
    this.stuckStop.note(running);
    if (running === null) {
      this.facts = null;
      this.#options.disks.note(null);
      this.loginFailure = null;
      if (isOurs && this.#options.mayStart()) await postmaster.revive();
      return;
    }
    await this.#stuckStart.check(running);
    if (!this.#isPolling && running.status === 'ready')
      await within({
        timers: site.timers,
        timeoutMs: QUERY_TIMEOUT_MS,
        work: this.#poll(),
        onTimeout: () => undefined,
      });
  }

  /** Publishes the status flags to all monitors, through the session's `application_name`. */
  async publishFlags(): Promise<void> {
    const { site, sessions, writes, group, disks } = this.#options;
    const session = sessions.quick();
    const flags: AgentFlag[] = [...writes.flags()];
    const epoch = group().detachment?.epoch;
    if (this.#detached?.session === session && this.#detached.epoch === epoch) flags.push(`detached-${epoch}`);
    if (disks.isPrimaryHung()) flags.push('hung');
    else if (this.#options.isUnfit() || disks.hungDirectory() !== null) flags.push('unfit');
    if (isDiskFull(site)) flags.push('disk-full');
    if (this.#replayed === session) flags.push('replayed');
    const name = agentName(flags);
    const latest = this.#published.get(session);
    const query = latest?.name === name ? latest.query : session.query(`set application_name = ${literal(name)}`);
    this.#published.set(session, { name, query });
    try {
      await query;
    } catch (error) {
      if (this.#published.get(session)?.query === query) this.#published.delete(session);
      throw error;
    }
  }

  /** Notifies the successor's monitor that this server's position is final. */
  publishDetached(session: Session, epoch: number): Promise<void> {
    this.#detached = { session, epoch };
    return this.publishFlags();
  }

  /** A slow poll outlasts the check that began it. */
  get isPolling(): boolean {
    return this.#isPolling;
  }

  isMonitorSilent(): boolean {
    const { site, lastContactAtMs } = this.#options;
    return site.timers.nowMs() - lastContactAtMs() >= MONITOR_SILENCE_MS;
  }

  async #poll(): Promise<void> {
    const { site, postmaster, sessions, hbaFence, writes } = this.#options;
    this.#isPolling = true;
    try {
      await hbaFence.find();
      const facts = await sessions.facts();
      this.facts = facts;
      this.#options.disks.note(facts);
      this.loginFailure = null;
      this.standbys.note(facts, site.timers.nowMs());
      postmaster.noteResponse();
      await writes.verify(facts);
      if (this.#options.isGroupKnown()) await hbaFence.repair();
      await this.#checkHbaFence(facts);
      await this.#noteReplay(facts);
      await this.publishFlags();
    } catch (error) {
      const code = errorCode(error);
      this.loginFailure = code.startsWith('28') || code === '3D000' ? errorMessage(error) : null;
    } finally {
      this.#isPolling = false;
    }
  }

  /** With a slow `restore_command`, a standby never shows the retry wait event that signals the end of local WAL. */
  async #noteReplay(facts: Facts): Promise<void> {
    const { site, sessions } = this.#options;
    const session = sessions.quick();
    if (hasReplayedLocalWal(facts) || followedBy(facts) !== null || facts.replayed === null) return;
    if (!(await hasWalAfter(site, facts.replayed).catch(() => true))) this.#replayed = session;
  }

  async #checkHbaFence(facts: Facts): Promise<void> {
    const { site, postmaster, hbaFence, writes, group } = this.#options;
    if (postmaster.isRestarting) return;
    if (!writes.isPrimary(facts)) return hbaFence.isEnabled ? hbaFence.disable() : undefined;
    if (writes.hasUnverifiedFence() || writes.hasLeftoverCommitBlock(facts)) await writes.fence();
    const fencedMs = writes.fencedMs();
    const isReplaced = (group().master ?? site.server) !== site.server;
    if (fencedMs !== null && (isReplaced || fencedMs > FENCED_MS)) await writes.demote(null);
  }
}

// Starts, stops and supervises the local server's processes.

import { errorMessage } from '../../../../platform/errors.js';
import { readPidFile, type PidFile } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import type { Log } from '../../../../platform/log.js';
import { pause, pollUntil } from '../../../../platform/timers.js';
import {
  fitSettings,
  overrideParameters,
  prepareStart,
  removeSocketLock,
  startByCommand,
  startByPgCtl,
} from './launch.js';
import { HostStopping } from './launcher.js';
import {
  SERVER_PROGRAMS,
  clientTitleOf,
  isInState,
  killAll,
  processesIn,
  signal,
  titleOf,
  worksIn,
} from './processes.js';
import { readControl } from './run-program.js';

export interface PostmasterOptions {
  readonly site: Site;
  readonly log: Log;
  /** `postgres.start`; null for `pg_ctl`. It may return immediately, or stay in the foreground. */
  readonly startCommand: (() => Promise<void>) | null;
  /** `postgres.stop`, with a timeout; null to send a signal. */
  readonly stopCommand: (() => Promise<void>) | null;
}

/** Delay before restarting a crashed server, so that it does not compete with the failover for resources. */
const RESTART_AFTER_MS = 1000;
/** The delay after a planned stop. */
const PLANNED_RESTART_AFTER_MS = 200;
const MAX_RETRY_MS = 30_000;
/** A server that takes longer to shut down is killed. */
const SHUTDOWN_TIMEOUT_MS = 60_000;

/** Processes that are not stuck in the kernel exit sooner than this after SIGKILL. */
const KILL_WAIT_MS = 100;

/** Longer than any fence waits, so that the monitor treats a session that does not end like a silent server. */
const SESSIONS_END_MS = 10_000;

/** Without `update_process_title`, a title has no activity. */
const SESSION_TITLE = /^(?!walsender ).*? (?<peer>\[local\]|\S+\(\d+\)) ?(?<activity>.*)/s;
const OUTSIDE_STATEMENT = /^(?:idle|authentication|startup)/;

export interface Restart {
  /** The shutdown waits for this. */
  readonly before?: Promise<unknown>;
  readonly whileDown?: () => Promise<void>;
  /** Skips `postgres.stop`. */
  readonly isUrgent?: boolean;
}

type State =
  /** `isWanted`: start it even after a clean shutdown, which otherwise means that an operator stopped it. */
  | { readonly kind: 'down'; readonly startAtMs: number; readonly isWanted: boolean }
  /** Until it responds. `isPlanned`: the agent had stopped it. */
  | { readonly kind: 'starting'; readonly isPlanned: boolean }
  | { readonly kind: 'up' }
  /** Until the next start. */
  | { readonly kind: 'stopped' };

export class Postmaster {
  /** Why the last start failed; null after a successful one. */
  failure: string | null = null;
  readonly #options: PostmasterOptions;
  /** Whether this agent has suspended the server, and has not woken it since. */
  #hasSuspended = false;
  #state: State = { kind: 'down', startAtMs: 0, isWanted: true };
  /** How many start commands have not returned yet. */
  #launches = 0;
  /** Resolves when the latest stop command has exited. */
  #stopping: Promise<void> = Promise.resolve();
  #retryMs = RESTART_AFTER_MS;

  constructor(options: PostmasterOptions) {
    this.#options = options;
  }

  /** Whether the agent stopped the server deliberately, and it has not responded since. */
  get isRestarting(): boolean {
    return this.#state.kind === 'stopped' || (this.#state.kind === 'starting' && this.#state.isPlanned);
  }

  /** Whether the agent is stopping the server, or has stopped it and not started it yet. */
  get isStopped(): boolean {
    return this.#state.kind === 'stopped';
  }

  get isStarting(): boolean {
    return this.#state.kind === 'starting';
  }

  /** Null if no postmaster is running, although its children may be. */
  running(): PidFile | null {
    const { site } = this.#options;
    const found = readPidFile(site);
    return found !== null && worksIn(found.pid, site.dataDir, SERVER_PROGRAMS) ? found : null;
  }

  /** Kills a dead postmaster's children. Returns false if a new postmaster is starting and has no PID file yet. */
  async killOrphans(): Promise<boolean> {
    const titles = processesIn(this.#options.site.dataDir, SERVER_PROGRAMS).map(titleOf);
    if (titles.some((title) => title !== '' && !title.startsWith('postgres: '))) return false;
    if (titles.length > 0) await this.killPromptly();
    return true;
  }

  noteResponse(): void {
    if (this.#state.kind === 'stopped') return;
    this.#state = { kind: 'up' };
    this.failure = null;
    this.#retryMs = RESTART_AFTER_MS;
  }

  /** Call it when no postmaster is running. Kills leftover processes, and restarts the server if it crashed. */
  async revive(): Promise<void> {
    const { site } = this.#options;
    if (this.#state.kind === 'starting' && this.#launches === 0) this.#fail('it exited immediately; see its log');
    if (this.#state.kind === 'up') {
      this.#state = { kind: 'down', startAtMs: site.timers.nowMs() + RESTART_AFTER_MS, isWanted: false };
      return this.kill();
    }
    const state = this.#state;
    if (state.kind !== 'down' || site.timers.nowMs() < state.startAtMs) return;
    const isWanted = state.isWanted || !(await readControl(site))('Database cluster state').startsWith('shut down');
    if (state !== this.#state) return;
    if (isWanted) this.start();
    else this.#state = { ...state, startAtMs: site.timers.nowMs() + MAX_RETRY_MS };
  }

  /** Does not wait for the server. */
  start(): void {
    const { site, log } = this.#options;
    const state = { kind: 'starting', isPlanned: this.#state.kind !== 'down' || this.#state.startAtMs === 0 } as const;
    this.#state = state;
    this.#launches += 1;
    log.info({ server: site.server }, 'starting the server');
    void this.#launch()
      .catch((error: unknown) => (this.#state === state ? this.#onLaunchError(error) : undefined))
      .finally(() => void (this.#launches -= 1));
  }

  /** Shuts the server down cleanly, and starts it again. Resolves when it is down. */
  async restart({ before, whileDown, isUrgent = false }: Restart = {}): Promise<void> {
    const { site, log } = this.#options;
    const state = { kind: 'stopped' } as const;
    this.#state = state;
    await before;
    await this.#shutDown(isUrgent);
    // This fails on a full disk. Start the server anyway.
    const work = whileDown?.().catch((err: unknown) => log.warn({ err }, 'restart preparation failed'));
    void Promise.all([work, pause(site.timers, PLANNED_RESTART_AFTER_MS)]).then(() =>
      this.#state === state ? this.start() : undefined,
    );
  }

  /** Shuts it down until the next `start`. */
  async stop(): Promise<void> {
    this.#state = { kind: 'stopped' };
    await this.#shutDown(false);
    await this.#stopping;
    await this.kill();
    removeSocketLock(this.#options.site);
  }

  /** Cancels a `stop` without starting. The server starts once it has the group's data again. */
  release(): void {
    this.#state = { kind: 'down', startAtMs: 0, isWanted: true };
  }

  async awaitRestart(timeoutMs: number): Promise<void> {
    await pollUntil(this.#options.site.timers, () => !this.isRestarting, { timeoutMs, everyMs: 10 });
  }

  /** Resolves when no process of the server is left. */
  kill(): Promise<void> {
    this.#hasSuspended = false;
    const { dataDir, timers } = this.#options.site;
    return killAll(dataDir, SERVER_PROGRAMS, timers);
  }

  /**
   * Like `kill`, but does not wait for a process that a hung disk holds in the kernel. It runs no further instruction,
   * so it cannot acknowledge a commit.
   */
  async killPromptly(): Promise<void> {
    this.#hasSuspended = false;
    const isGone = (): boolean => this.#signalAll('SIGKILL') === 0;
    await pollUntil(this.#options.site.timers, isGone, { timeoutMs: KILL_WAIT_MS, everyMs: 2 });
  }

  suspend(): void {
    this.#hasSuspended = true;
    this.#signalAll('SIGSTOP');
  }

  /** The postmaster comes first, so that it starts no further process. Returns how many there were. */
  #signalAll(name: 'SIGSTOP' | 'SIGKILL'): number {
    signal(this.running()?.pid ?? 0, name);
    return processesIn(this.#options.site.dataDir, SERVER_PROGRAMS).filter((pid) => signal(pid, name)).length;
  }

  isSuspended(): boolean {
    return isInState(this.running()?.pid ?? 0, 'stopped');
  }

  /** Like `wake`, but leaves a server alone that another program has stopped. */
  endSuspension(): void {
    if (this.#hasSuspended) this.wake();
  }

  wake(): void {
    this.#hasSuspended = false;
    for (const pid of processesIn(this.#options.site.dataDir, SERVER_PROGRAMS)) signal(pid, 'SIGCONT');
  }

  /**
   * Continues a suspended server for nothing but a clean shutdown. A session ends before its next statement, but would
   * finish a commit and acknowledge it. So this throws if a session is in a statement, and its client can be reached.
   */
  wakeToShutDown(isBlocked: boolean): void {
    const sessions = this.#clientSessions();
    const active = sessions.find(
      ({ activity, isLocal }) => (isLocal || !isBlocked) && !OUTSIDE_STATEMENT.test(activity),
    );
    if (active !== undefined) throw new Error(`stays suspended: process ${active.pid} could acknowledge a commit`);
    for (const { pid } of sessions) signal(pid, 'SIGTERM');
    signal(this.running()?.pid ?? 0, 'SIGINT');
    this.wake();
  }

  /**
   * Turns a smart shutdown, during which open sessions still commit, into a fast one. Resolves when no client has a
   * session left.
   */
  async hastenShutdown({ pid }: PidFile): Promise<void> {
    signal(pid, 'SIGINT');
    const hasEnded = (): boolean => this.#clientSessions().length === 0;
    await pollUntil(this.#options.site.timers, hasEnded, { timeoutMs: SESSIONS_END_MS, everyMs: 5 });
    if (!hasEnded()) throw new Error('is shutting down, but still has sessions');
  }

  #clientSessions(): readonly { readonly pid: number; readonly activity: string; readonly isLocal: boolean }[] {
    const { site } = this.#options;
    return processesIn(site.dataDir, SERVER_PROGRAMS).flatMap((pid) => {
      const { peer, activity = '' } = SESSION_TITLE.exec(clientTitleOf(pid, site))?.groups ?? {};
      return peer === undefined ? [] : [{ pid, activity, isLocal: peer === '[local]' }];
    });
  }

  /** Before it exits, a primary sends its remaining WAL to the connected standbys. */
  async #shutDown(isUrgent: boolean): Promise<void> {
    const { site, log } = this.#options;
    const untilMs = site.timers.nowMs() + SHUTDOWN_TIMEOUT_MS;
    log.info({ server: site.server }, 'stopping the server');
    const maySignal = isUrgent ? () => true : this.#runStopCommand();
    for (let signalled = 0, waitMs = 2; ; waitMs = Math.min(100, 1.03 * waitMs)) {
      const running = this.running();
      if (running === null && this.#launches === 0) return;
      if (site.timers.nowMs() > untilMs) return this.kill();
      if (running !== null && running.pid !== signalled && maySignal()) signal((signalled = running.pid), 'SIGINT');
      await pause(site.timers, waitMs);
    }
  }

  /** Returns a test for whether the command has exited. A server that is still running then is signalled. */
  #runStopCommand(): () => boolean {
    const { site, log, stopCommand } = this.#options;
    if (stopCommand === null || (this.running() === null && this.#launches === 0)) return () => true;
    let hasEnded = false;
    this.#stopping = stopCommand()
      .catch((error: unknown) => log.warn({ server: site.server, reason: errorMessage(error) }, 'stop command failed'))
      .finally(() => void (hasEnded = true));
    return () => hasEnded;
  }

  async #launch(): Promise<void> {
    const { site, startCommand } = this.#options;
    await this.#stopping;
    if (this.running() !== null) return;
    await this.kill();
    await prepareStart(site);
    // If this fails and was needed, so does the start, which reports the reason.
    await overrideParameters(site, this.failure !== null).catch(() => undefined);
    if (this.failure !== null) await fitSettings(site);
    await (startCommand === null ? startByPgCtl(site) : startByCommand(site, startCommand));
  }

  /** A start that a shutdown prevents says nothing about the server or its settings. */
  #onLaunchError(error: unknown): void {
    if (!(error instanceof HostStopping)) return this.#fail(errorMessage(error));
    const { site, log } = this.#options;
    this.#state = { kind: 'down', startAtMs: site.timers.nowMs() + MAX_RETRY_MS, isWanted: true };
    log.info({ server: site.server }, 'not starting the server: the host is shutting down');
  }

  #fail(reason: string): void {
    const { site, log } = this.#options;
    this.failure = reason;
    this.#state = { kind: 'down', startAtMs: site.timers.nowMs() + this.#retryMs, isWanted: true };
    this.#retryMs = Math.min(MAX_RETRY_MS, 2 * this.#retryMs);
    log.warn({ server: site.server, reason }, 'server failed to start');
  }
}

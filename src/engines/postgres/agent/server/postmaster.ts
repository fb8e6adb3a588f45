import { errorMessage } from '../../../../platform/errors.js';
import { readPidFile, type PidFile } from '../../host/data-directory.js';
import type { Site } from '../../host/site.js';
import type { Log } from '../../../../platform/log.js';
import { pause } from '../../../../platform/timers.js';
import { clearTheWay, fitSettings, startByPgCtl } from './launch.js';
import { SERVER_PROGRAMS, killAll, processesIn, signal, titleOf, worksIn } from './processes.js';
import { readControl } from './run-program.js';

export interface PostmasterOptions {
  readonly site: Site;
  readonly log: Log;
  /** The operator's command; null for `pg_ctl`. It may return at once, or only when the server ends. */
  readonly startCommand: (() => Promise<void>) | null;
  /** The operator's command for a clean shutdown; null for a signal. It ends within a limit. */
  readonly stopCommand: (() => Promise<void>) | null;
}

/** A crashed master is started again only after this time, in ms: its replacement needs the machine first. */
const RESTART_AFTER_MS = 1000;
/** The same after a planned stop, in ms. */
const REST_MS = 200;
const MAX_RETRY_MS = 30_000;
/** A shutdown that takes longer is ended by force, in ms. */
const SHUTDOWN_TIMEOUT_MS = 60_000;

/** What is done around a restart. */
export interface Restart {
  /** The shutdown waits for this. */
  readonly before?: Promise<unknown>;
  readonly whileDown?: () => Promise<void>;
  /** There is no time for the operator's command. */
  readonly isUrgent?: boolean;
}

type State =
  /** `isWanted`: it is started even if it was shut down cleanly. Otherwise an operator has stopped it on purpose. */
  | { readonly kind: 'down'; readonly startAtMs: number; readonly isWanted: boolean }
  /** Until it answers. `isPlanned`: the agent has stopped it before. */
  | { readonly kind: 'starting'; readonly isPlanned: boolean }
  | { readonly kind: 'up' }
  /** Until the next start. */
  | { readonly kind: 'stopped' };

/** Starts and stops the processes of the server. */
export class Postmaster {
  /** Why the last start has failed; null after one that has succeeded. */
  failure: string | null = null;
  readonly #options: PostmasterOptions;
  #state: State = { kind: 'down', startAtMs: 0, isWanted: true };
  /** How many start commands have not returned yet. */
  #launches = 0;
  /** Resolves when the latest stop command has ended. */
  #stopping: Promise<void> = Promise.resolve();
  #retryMs = RESTART_AFTER_MS;

  constructor(options: PostmasterOptions) {
    this.#options = options;
  }

  /** Whether the agent has stopped the server on purpose, and it does not answer again yet. */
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

  /** Null when no postmaster runs. Its children may still run then. */
  running(): PidFile | null {
    const { site } = this.#options;
    const found = readPidFile(site);
    return found !== null && worksIn(found.pid, site.dataDir, SERVER_PROGRAMS) ? found : null;
  }

  /** Kills the children of a postmaster that has ended. False if a new one runs: it has no PID file at first. */
  async endOrphans(): Promise<boolean> {
    const titles = processesIn(this.#options.site.dataDir, SERVER_PROGRAMS).map(titleOf);
    if (titles.some((title) => title !== '' && !title.startsWith('postgres: '))) return false;
    if (titles.length > 0) await this.kill();
    return true;
  }

  /** The server has answered. */
  noteAnswer(): void {
    if (this.#state.kind === 'stopped') return;
    this.#state = { kind: 'up' };
    this.failure = null;
    this.#retryMs = RESTART_AFTER_MS;
  }

  /** For a server without a postmaster: ends what is left of it, and starts it again if it has crashed. */
  async revive(): Promise<void> {
    const { site } = this.#options;
    if (this.#state.kind === 'starting' && this.#launches === 0) this.#fail('it has ended at once; see its log');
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

  /** Begins a start. */
  start(): void {
    const { site, log } = this.#options;
    const state = { kind: 'starting', isPlanned: this.#state.kind !== 'down' || this.#state.startAtMs === 0 } as const;
    this.#state = state;
    this.#launches += 1;
    log.info({ server: site.server }, 'starting the server');
    void this.#launch()
      .catch((error: unknown) => (this.#state === state ? this.#fail(errorMessage(error)) : undefined))
      .finally(() => void (this.#launches -= 1));
  }

  /** Shuts the server down cleanly, and starts it again. Resolves when it is down. */
  async restart({ before, whileDown, isUrgent = false }: Restart = {}): Promise<void> {
    const { site, log } = this.#options;
    const state = { kind: 'stopped' } as const;
    this.#state = state;
    await before;
    await this.#shutDown(isUrgent);
    // With a full disk this fails. The server is started all the same.
    const work = whileDown?.().catch((err: unknown) => log.warn({ err }, 'the work before the next start has failed'));
    void Promise.all([work, pause(site.timers, REST_MS)]).then(() =>
      this.#state === state ? this.start() : undefined,
    );
  }

  /** Shuts it down until the next `start`. */
  async stop(): Promise<void> {
    this.#state = { kind: 'stopped' };
    await this.#shutDown(false);
    await this.#stopping;
    await this.kill();
  }

  /** Ends a `stop` without a start. The server is started when it has the data of the group again. */
  release(): void {
    this.#state = { kind: 'down', startAtMs: 0, isWanted: true };
  }

  /** Resolves when no process of the server is left. */
  kill(): Promise<void> {
    const { dataDir, timers } = this.#options.site;
    return killAll(dataDir, SERVER_PROGRAMS, timers);
  }

  /** A primary sends all its WAL to the standbys that are connected before it ends. */
  async #shutDown(isUrgent: boolean): Promise<void> {
    const { site, log } = this.#options;
    const untilMs = site.timers.nowMs() + SHUTDOWN_TIMEOUT_MS;
    log.info({ server: site.server }, 'stopping the server');
    const maySignal = isUrgent ? () => true : this.#runStopCommand();
    for (let told = 0, waitMs = 2; ; waitMs = Math.min(100, 1.03 * waitMs)) {
      const running = this.running();
      if (running === null && this.#launches === 0) return;
      if (site.timers.nowMs() > untilMs) return this.kill();
      if (running !== null && running.pid !== told && maySignal()) signal((told = running.pid), 'SIGINT');
      await pause(site.timers, waitMs);
    }
  }

  /** @returns a function that tells whether the command has ended. A server that still runs then gets the signal. */
  #runStopCommand(): () => boolean {
    const { site, log, stopCommand } = this.#options;
    if (stopCommand === null || (this.running() === null && this.#launches === 0)) return () => true;
    let hasEnded = false;
    this.#stopping = stopCommand()
      .catch((error: unknown) =>
        log.warn({ server: site.server, reason: errorMessage(error) }, 'the stop command has failed'),
      )
      .finally(() => void (hasEnded = true));
    return () => hasEnded;
  }

  async #launch(): Promise<void> {
    const { site, startCommand } = this.#options;
    await this.#stopping;
    if (this.running() !== null) return;
    await this.kill();
    await clearTheWay(site);
    if (this.failure !== null) await fitSettings(site);
    await (startCommand === null ? startByPgCtl(site) : startCommand());
  }

  #fail(reason: string): void {
    const { site, log } = this.#options;
    this.failure = reason;
    this.#state = { kind: 'down', startAtMs: site.timers.nowMs() + this.#retryMs, isWanted: true };
    this.#retryMs = Math.min(MAX_RETRY_MS, 2 * this.#retryMs);
    log.warn({ server: site.server, reason }, 'the server does not start');
  }
}

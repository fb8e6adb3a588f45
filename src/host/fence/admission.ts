// Opens a local server that has started closed. A replica is opened as it is. A master is opened once it refuses writes
// and withholds full syncs by its own settings, or when it is unfenced. So to every monitor, it has started fenced.

import {
  MAX_CONCERNS,
  type ActionResult,
  type Concern,
  type ProbeResult,
  type ServerReport,
} from '../../../sentinel/index.js';
import type { EngineServer } from '../../engines/contract/engine.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { ActionQueue } from './action-queue.js';
import type { Gate } from './gate.js';

export interface AdmissionOptions {
  readonly gate: Gate;
  readonly engineServer: Pick<EngineServer, 'server' | 'probe' | 'fence' | 'withholdFullSyncs' | 'onNewSockets'>;
  /** That of the server's fences and unfences. */
  readonly queue: ActionQueue;
  readonly timers: Timers;
  readonly log: Log;
}

const STEP_MS = 2000;
const SAVE_MS = 100;
/** After an attempt that has left the server closed. */
const RETRY_MS = 500;
const DONE = { isDone: true, position: null } as const;

type Preparation = (report: ServerReport) => Promise<ActionResult>;

export class Admission {
  readonly #options: AdmissionOptions;
  /** The process of the latest report that the core was given. */
  #seen: string | null = null;
  /** The latest process that is known not to be closed. `isOpened` is false if it has no socket on this host. */
  #settled: { readonly instance: string; readonly isOpened: boolean } | null = null;
  /** Infinite during an attempt. */
  #attemptAtMs = Number.NEGATIVE_INFINITY;
  /** Why the last attempt has left a process closed. */
  #refusal: { readonly instance: string; readonly reason: string } | null = null;

  constructor(options: AdmissionOptions) {
    this.#options = options;
    const { gate, engineServer } = options;
    engineServer.onNewSockets?.(() => void gate.look(engineServer.server).then(() => this.#maybeAdmit()));
  }

  /** Call when the core fences or unfences the server. Until then, another supervisor may be in charge of it. */
  guard(): void {
    this.#options.gate.guard(this.#options.engineServer.server);
  }

  /** Call with every probe, before the core sees it. A closed master is fenced, whatever its settings are. */
  completeProbe(result: ProbeResult): ProbeResult {
    this.#options.gate.maybeRefresh();
    if (result.kind === 'answered') this.#seen = result.instance;
    if (result.kind === 'answered' || result.kind === 'alive') void this.#maybeAdmit();
    if (result.kind !== 'answered') return result;
    const concern = this.#concernOf(result.instance);
    const concerns = concern && [...(result.concerns ?? []), concern].slice(0, MAX_CONCERNS);
    const report = concerns === null ? result : { ...result, concerns };
    const isClosed = result.role === 'master' && this.#isClosed(result.instance);
    return isClosed ? { ...report, isFenced: true, isClosed } : report;
  }

  /**
   * Call when the core requests an unfence, and call the result when that has succeeded. It opens only the process that
   * the core has judged, although the unfence may have reached its successor.
   */
  prepareOpening(): () => Promise<ActionResult> {
    const judged = this.#seen;
    return async () => (judged !== null && this.#isClosed(judged) ? this.#open(judged, async () => DONE) : DONE);
  }

  /** Every process after the first is closed, before the gate has said so. */
  #isClosed(instance: string): boolean {
    const state = this.#options.gate.stateOf(this.#options.engineServer.server);
    if (state === null || state.kind === 'unguarded') return false;
    if (this.#settled === null) return state.kind !== 'open';
    return this.#settled.instance !== instance || (state.kind === 'closed' && !this.#settled.isOpened);
  }

  async #maybeAdmit(): Promise<void> {
    const { gate, engineServer, queue, timers } = this.#options;
    const [instance, state] = [this.#seen, gate.stateOf(engineServer.server)];
    if (instance === null || state === null || timers.nowMs() < this.#attemptAtMs) return;
    if (this.#settled?.instance === instance && state.kind !== 'closed') return;
    if (state.kind === 'unguarded') return void (this.#settled = { instance, isOpened: false });
    this.#attemptAtMs = Number.POSITIVE_INFINITY;
    const { sockets, ...looked } = await this.#look(instance);
    let isWanted = (): boolean => true;
    const start = (isStillWanted: () => boolean): Promise<ActionResult> => {
      isWanted = isStillWanted;
      return this.#open(instance, (report) => this.#restrain(report, isWanted));
    };
    // Only a server that is closed may hold up a fence or an unfence, and no request may be displaced.
    if (sockets !== null) while (!queue.isIdle()) await queue.settled();
    const request = { name: 'admit', isCancellable: true, start, deadline: null };
    const result = sockets === null ? looked : await queue.submit(request);
    const isRefused = !result.isDone && isWanted() && this.#seen === instance;
    this.#refusal = isRefused ? { instance, reason: result.reason } : null;
    this.#attemptAtMs = timers.nowMs() + (isRefused ? RETRY_MS : 0);
  }

  /** `sockets` is null if the process is not closed. */
  async #look(instance: string): Promise<ActionResult & { readonly sockets: string | null }> {
    const { gate, engineServer } = this.#options;
    const state = await gate.look(engineServer.server);
    if (state === null) return { isDone: false, reason: 'quorate-gate does not work', sockets: null };
    if (state.kind === 'closed') return { ...DONE, sockets: state.sockets };
    this.#settled = { instance, isOpened: state.kind === 'open' };
    return { ...DONE, sockets: null };
  }

  /** If the same sockets exist before the probe and at the end, one process has been there throughout. */
  async #open(instance: string, prepare: Preparation): Promise<ActionResult> {
    const { gate, engineServer, log } = this.#options;
    const { server } = engineServer;
    const { sockets, ...looked } = await this.#look(instance);
    if (sockets === null) return looked;
    const report = await this.#reportOf(instance);
    if (report === null) return { isDone: false, reason: `${server} has restarted, or does not respond` };
    const prepared = await prepare(report);
    if (!prepared.isDone) return prepared;
    let outcome = await gate.open(server, sockets);
    // A process that runs but cannot be opened would stay closed for good.
    if (outcome.result === 'skipped' && (await this.#reportOf(instance)) !== null) {
      outcome = await gate.release(server);
      gate.guard(server);
    }
    if (outcome.result !== 'done') return { isDone: false, reason: `${server} ${outcome.detail}` };
    this.#settled = { instance, isOpened: true };
    log.info({ server, role: report.role }, 'port opened');
    return DONE;
  }

  async #reportOf(instance: string): Promise<ServerReport | null> {
    const result = await this.#options.engineServer.probe(STEP_MS);
    return result.kind === 'answered' && result.instance === instance ? result : null;
  }

  /** A process that was opened before has merely changed its addresses. */
  async #restrain({ role, instance }: ServerReport, isWanted: () => boolean): Promise<ActionResult> {
    const { engineServer } = this.#options;
    if (role === 'replica' || (this.#settled?.instance === instance && this.#settled.isOpened)) return DONE;
    if (isWanted()) {
      const fenced = await engineServer.fence({ timeoutMs: STEP_MS, saveTimeoutMs: SAVE_MS });
      if (!fenced.isDone) return fenced;
    }
    if (!isWanted()) return { isDone: false, reason: 'superseded by a later request' };
    return (await engineServer.withholdFullSyncs?.(STEP_MS)) ?? DONE;
  }

  #concernOf(instance: string): Concern | null {
    const { gate, engineServer } = this.#options;
    const { server } = engineServer;
    const state = gate.stateOf(server);
    if (state?.kind === 'unguarded') {
      const text = `${server} would not start closed (${state.reason}), so only its own configuration can fence it after a restart`;
      return { word: null, text, isNotice: true };
    }
    if (this.#refusal?.instance !== instance || !this.#isClosed(instance)) return null;
    const text = `${server} has been closed since it started, and only its local monitor reaches it: ${this.#refusal.reason}`;
    return { word: null, text };
  }
}

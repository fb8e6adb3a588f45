// One attempt of this monitor at a step, or at its undo: gives the step its context, and collects what it reports.

import type { PreviewedChange } from '../../../sentinel/index.js';
import { AppError, errorMessage, type ErrorCode } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import { pause } from '../../platform/timers.js';
import { switchoverLosses } from '../cluster/consequences.js';
import type { StepContext, Work } from './kinds/kind.js';
import { lossKey, withLine, type OperationRecord } from './record.js';
import type { Services } from './kinds/parts.js';

export interface AttemptOptions {
  readonly record: OperationRecord;
  readonly work: Work<object>;
  readonly patienceMs: number;
  readonly services: Services;
  readonly signal: AbortSignal;
  readonly hasQuorum: () => boolean;
  /** Called when `progress` has changed. */
  readonly onProgress: () => void;
  readonly log: Pick<Log, 'error'>;
}

export interface Progress {
  readonly log: OperationRecord['log'];
  readonly percent: number | null;
  readonly waitingFor: string | null;
}

/** Errors that describe the state of the cluster, which a moment can change, rather than a fault of the request. */
const TRANSIENT: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'E_BUSY',
  'E_CONFLICT',
  'E_NO_MASTER',
  'E_NO_QUORUM',
  'E_NO_REPLICA',
  'E_NOT_ELIGIBLE',
  'E_NOT_READY',
  'E_ROLLED_BACK',
  'E_STARTING',
  'E_TIMEOUT',
  'E_UNREACHABLE',
  'E_UNSAFE',
]);

/** The delay doubles after each transient error. */
const RETRY_MS = { min: 25, max: 500 };

export class Attempt {
  progress: Progress;
  /** The arguments, as amended so far. */
  args: OperationRecord['args'];
  readonly #options: AttemptOptions;

  constructor(options: AttemptOptions) {
    this.#options = options;
    this.progress = { log: options.record.log, percent: null, waitingFor: null };
    this.args = options.record.args;
  }

  /** Resolves with null if the work has succeeded. Never rejects. */
  async run(): Promise<AppError | null> {
    const { record, work, services, signal, log } = this.#options;
    const context: StepContext<object> = {
      ...services,
      signal,
      isRepeated: record.claims > 1,
      say: (text) => void (text === '' || this.#report({ log: withLine(this.progress.log, record.step, text) })),
      noteRequest: (group, request, startedAtMs) =>
        services.supervisor.recordRequest({
          port: 'HTTP',
          by: null,
          from: services.supervisor.monitor,
          user: `operation ${record.id}`,
          group,
          request,
          args: `(${record.title}, by ${record.owner})`,
          outcome: 'done',
          durationMs: Math.round(services.timers.nowMs() - startedAtMs),
        }),
      judge: (group, change) => this.#judge(group, change),
      setPercent: (percent) => this.#report({ percent }),
      amend: (changes) => void (this.args = { ...this.args, ...changes }),
      retry: (attempt, patienceMs) => this.#retry(attempt, patienceMs),
      waitFor: (missing, patienceMs) => this.#retry(async () => requireNull(await missing()), patienceMs),
    };
    try {
      this.#requireWanted();
      await work.run(context);
      return null;
    } catch (error) {
      if (error instanceof AppError) return error;
      log.error({ operation: record.id, err: error }, 'internal error in an operation');
      return new AppError('E_INTERNAL', errorMessage(error));
    }
  }

  /** Without a quorum another monitor may have taken over, so nothing is attempted, and the time does not count. */
  async #retry<T>(attempt: () => T | Promise<T>, patienceMs = this.#options.patienceMs): Promise<T> {
    const { services, hasQuorum } = this.#options;
    const { timers } = services;
    let untilMs = timers.nowMs() + patienceMs;
    for (let delayMs = RETRY_MS.min; ; delayMs = Math.min(RETRY_MS.max, 2 * delayMs)) {
      this.#requireWanted();
      try {
        if (!hasQuorum()) {
          untilMs = timers.nowMs() + Math.max(patienceMs, RETRY_MS.max);
          requireNull('a majority of the hosts is unreachable');
        }
        const result = await attempt();
        this.#report({ waitingFor: null });
        return result;
      } catch (error) {
        if (!(error instanceof AppError) || !TRANSIENT.has(error.code)) throw error;
        if (timers.nowMs() >= untilMs) throw error instanceof Missing ? error.asTimeout() : error;
        this.#report({ waitingFor: error.message.replace(/\s+/g, ' ').slice(0, 600) });
      }
      await pause(timers, delayMs);
    }
  }

  /** An undo must not wait for a confirmation, which nobody could give. */
  async #judge(group: string, change: PreviewedChange): Promise<void> {
    const { services, record } = this.#options;
    const { state, confirmed } = record;
    if (confirmed === true || state === 'undoing') return;
    const losses = await switchoverLosses(services.supervisor, group, change);
    const unconfirmed = losses.filter((loss) => !confirmed.includes(lossKey(loss)));
    if (unconfirmed.length === 0) return;
    const hint = `${group} was not switched over. To confirm this, repeat the command with --yes.`;
    throw new AppError('E_UNCONFIRMED', unconfirmed.join('\n'), { hint });
  }

  #requireWanted(): void {
    if (this.#options.signal.aborted) throw new AppError('E_CANCELLED', 'the step was interrupted');
  }

  #report(changes: Partial<Progress>): void {
    this.progress = { ...this.progress, ...changes };
    this.#options.onProgress();
  }
}

/** A condition that a step waits for is not met yet. */
class Missing extends AppError {
  asTimeout(): AppError {
    return new AppError('E_TIMEOUT', `timed out: ${this.message}`, { hint: 'Run ts show server for details.' });
  }
}

function requireNull(reason: string | null): void {
  if (reason !== null) throw new Missing('E_BUSY', reason);
}

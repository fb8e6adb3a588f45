// Submits an operation to the monitors, and follows it to its end. Losing this process changes nothing for the operation.

import {
  hasEnded,
  operationDocumentSchema,
  operationText,
  progressText,
  submissionDocumentSchema,
  type OperationDocument,
  type OperationRequest,
} from '../../../api/operation.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { withLocalTimes } from '../../../platform/values/times.js';
import { parseMonitorAddress } from '../../client/monitor-address.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { listMonitors, withMonitor, type ChangeOptions } from '../../client/session.js';
import { withConsent } from '../../terminal/confirm.js';
import { printError, type Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { readTimeoutMs } from '../../terminal/timeout.js';

export interface OperationOptions extends ChangeOptions {
  readonly yes?: boolean | undefined;
  readonly force?: boolean | undefined;
  readonly timeout?: string | undefined;
  readonly parallel?: string | undefined;
}

/** The body of a request, without what `OperationOptions` supplies. */
export type Submission = Omit<OperationRequest, 'at'> & { readonly at?: string };

/** Runs the command for which the operation waits, and reports its result. */
export type CommandRunner = (operation: OperationDocument) => Promise<void>;

/** The interval grows while nothing changes. */
const POLL_MS = { min: 25, max: 500 };
/** An undo that takes longer is left to the monitors. */
const UNDO_MS = 15_000;

/** `request` may be a function, which is called for each monitor that is tried. Returns the exit code. */
export async function runOperation(
  io: Io,
  options: OperationOptions,
  request: Submission | ((client: MonitorClient) => Promise<Submission>),
  runCommand?: CommandRunner,
): Promise<number> {
  const { group, force, timeout, parallel, dryRun = false } = options;
  const common = {
    group,
    force,
    parallel: readParallel(parallel),
    dry_run: dryRun,
    timeout: readTimeoutMs(timeout) / 1000,
  };
  const asked = { wasShown: false };
  const { plan, warnings, operation } = await withConsent(io, options.yes, (yes) =>
    withMonitor(io, options, async (client) => {
      asked.wasShown = typeof yes === 'string';
      const body = { ...common, ...(typeof request === 'function' ? await request(client) : request), yes };
      return client.change('POST', '/api/v1/operations/submit', { body, read: submissionDocumentSchema });
    }),
  );
  const output = new Output(io, options);
  const isNeedless = operation === null && !dryRun;
  if (dryRun || isNeedless || (warnings.length > 0 && !asked.wasShown) || operation?.state === 'scheduled')
    for (const line of [...warnings.map((warning) => `warning: ${warning}`), ...plan]) output.say(line);
  if (operation === null) return output.finish(dryRun ? 'Nothing was changed: this was a dry run.' : '', null);
  if (operation.state !== 'scheduled') return follow(output, operation, runCommand);
  return output.finish(`${sentenceOf(io, operation)} To cancel it: ts operation cancel ${operation.id}`, operation);
}

/** Prints the progress and the result, and returns the exit code. That of a failure is 1, because its outcome is known. */
export async function follow(output: Output, first: OperationDocument, runCommand?: CommandRunner): Promise<number> {
  const last = await awaitEnd(output, first, runCommand);
  if (last.error === null) return output.finish('', last);
  const { code, message, hint } = last.error;
  const state = hasEnded(last) ? last.remains : `${sentenceOf(output.io, last)} See: ts operation show ${last.id}`;
  printError(output.io, { code, message, hint: [...new Set([hint, state])].filter(Boolean).join('\n') });
  return EXIT.failed;
}

/** Also returns an operation whose undo is taking long. */
export async function awaitEnd(output: Output, first: OperationDocument, runCommand?: CommandRunner) {
  const { io, options } = output;
  const timers = io.timers ?? systemTimers;
  io.setInterruptMessage?.(
    `\nts: interrupted, but operation ${first.id} goes on. To follow it: ts operation show ${first.id} --follow\n`,
  );
  let [operation, heardAtMs, undoUntilMs] = [first, timers.nowMs(), Number.POSITIVE_INFINITY];
  const isOver = (): boolean => hasEnded(operation) || timers.nowMs() > undoUntilMs;
  const poll = async (client: MonitorClient): Promise<void> => {
    for (let delayMs = POLL_MS.min; !isOver() && !(runCommand !== undefined && operation.command !== null); ) {
      await pause(timers, delayMs);
      const latest = await client.get(`/api/v1/operations/${first.id}`, operationDocumentSchema);
      if (latest.submitted_at !== first.submitted_at)
        throw new AppError('E_CONFLICT', `a reset of the cluster has given the ID ${first.id} to another operation`, {
          hint: 'The reset has ended the operation that you followed. See: ts status, and ts operation list',
        });
      heardAtMs = timers.nowMs();
      // Another monitor may be behind the one before. After a reset, the operation may even end at an earlier step.
      if (latest.step >= operation.step || hasEnded(latest)) operation = latest;
      if (operation.state === 'undoing') undoUntilMs = Math.min(undoUntilMs, heardAtMs + UNDO_MS);
      delayMs = output.show(operation) ? POLL_MS.min : Math.min(POLL_MS.max, 1.25 * delayMs);
    }
  };
  for (output.show(operation); !isOver(); ) {
    if (runCommand !== undefined && operation.command !== null) {
      await runCommand(operation);
      [operation, heardAtMs] = [{ ...operation, command: null }, timers.nowMs()];
    }
    await withMonitor(io, await withFallback(io, options, operation), poll).catch(async (error: unknown) => {
      if (!(error instanceof AppError) || error.code === 'E_CONFLICT') throw error;
      // A rotation may have replaced the secret, which the next attempt reads again.
      const patienceMs = error.code === 'E_UNAUTHORIZED' ? 2000 : Math.max(UNDO_MS, readTimeoutMs(options.timeout));
      const hint = `Operation ${first.id} may go on. To follow it: ts operation show ${first.id} --follow`;
      if (timers.nowMs() - heardAtMs > patienceMs)
        throw new AppError(error.code, error.message, { hint, cause: error });
      output.wait(error.message);
      await pause(timers, POLL_MS.max);
    });
  }
  return operation;
}

/** Adds the coordinator to the monitors, because the operation may restart or remove all that were given. */
export async function withFallback<T extends ChangeOptions>(
  io: Io,
  options: T,
  { coordinator }: OperationDocument,
): Promise<T> {
  const given = await listMonitors(io, options);
  return {
    ...options,
    monitor: [...new Set([...given, joinAddress(coordinator, parseMonitorAddress(given[0] ?? '').port)])],
  };
}

export function sentenceOf({ nowUnixMs = Date.now }: Io, operation: OperationDocument): string {
  return withLocalTimes(`O${operationText(operation).slice(1)} ${progressText(operation)}.`, nowUnixMs());
}

/** The log goes to stdout, and the progress to stderr. With `--json`, stdout is reserved for the result. */
export class Output {
  readonly io: Io;
  readonly options: OperationOptions;
  readonly #lines: string[] = [];
  readonly #shown = new Set<string>();
  #reason = '';

  constructor(io: Io, options: OperationOptions) {
    this.io = io;
    this.options = options;
  }

  say(line: string): void {
    this.#lines.push(line);
    (this.options.json === true ? this.io.stderr : this.io.stdout).write(`${printable(line)}\n`);
  }

  wait(reason: string): void {
    if (reason !== this.#reason) this.io.stderr.write(`waiting: ${printable(reason.replace(/\s+/g, ' '))}\n`);
    this.#reason = reason;
  }

  /** Prints what is new, and returns whether anything is. */
  show({ log, step, steps, activity, percent, waiting_for: reason, command }: OperationDocument): boolean {
    const before = this.#shown.size;
    const isNew = (...key: unknown[]): boolean => this.#shown.size < this.#shown.add(JSON.stringify(key)).size;
    for (const line of log) if (isNew(line.step, line.text)) this.say(line.text);
    const tenths = Math.floor((percent ?? 0) / 10);
    if (activity !== null && command === null && isNew(step, activity, tenths))
      this.io.stderr.write(
        `${steps > 1 ? `Step ${step} of ${steps}: ` : ''}${printable(activity)} ...${tenths === 0 ? '' : ` ${percent} %`}\n`,
      );
    if (reason !== null) this.wait(reason);
    return this.#shown.size > before;
  }

  /** Returns the exit code. */
  finish(line: string, operation: OperationDocument | null): number {
    if (line !== '') this.say(line);
    const result = { done: this.options.dryRun !== true, text: this.#lines.join('\n'), operation };
    if (this.options.json === true) this.io.stdout.write(renderJson(result));
    return EXIT.ok;
  }
}

function readParallel(text: string | undefined): number | undefined {
  if (text === undefined || (/^[1-9]\d*$/.test(text) && Number(text) <= 32))
    return text === undefined ? text : Number(text);
  throw new AppError('E_USAGE', `--parallel must be a whole number from 1 to 32, not "${text}"`, {
    hint: 'The default is 16.',
  });
}

// A command that consists of jobs on the hosts of one group: starts them, shows their progress, and collects the results.

import type { GroupDocument } from '../../../api/group.js';
import { jobDocumentSchema, type JobDocument, type JobRequest } from '../../../api/job.js';
import type { ServerDocument } from '../../../api/server.js';
import { AppError, EXIT, type ErrorCode } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { findServer } from '../../client/find-server.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { fetchGroup, fetchGroups, groupPath, requestOrder, resolveGroup } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withMonitor, type ChangeOptions } from '../../client/session.js';
import { confirm } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { awaitAll, readTimeoutMs, type WaitOptions } from '../drain/await-groups.js';
import { post, withHostMonitor } from '../drain/drain.js';

export interface OperationOptions extends ChangeOptions {
  readonly timeout?: string | undefined;
  readonly yes?: boolean | undefined;
  readonly force?: boolean | undefined;
}

/** How long a step may be refused while the monitors catch up with the one before. */
const SETTLE_MS = 30_000;

export class Operation {
  readonly io: Io;
  readonly options: OperationOptions & WaitOptions & { readonly group: string };
  readonly lines: string[] = [];

  /** Throws E_USAGE for an invalid `--timeout`. */
  constructor(io: Io, options: OperationOptions, group: string) {
    this.io = io;
    this.options = { ...options, timeout: options.timeout, group };
    readTimeoutMs(this.options);
  }

  /** For the selected or only group. */
  static async open(io: Io, options: OperationOptions): Promise<Operation> {
    return new Operation(io, options, await withMonitor(io, options, (client) => resolveGroup(client, options.group)));
  }

  /** For the group of a server. */
  static async at(io: Io, options: OperationOptions, address: string): Promise<readonly [Operation, ServerDocument]> {
    const { group, server } = findServer(
      await withMonitor(io, options, (client) => fetchGroups(client, options.group)),
      address,
    );
    return [new Operation(io, options, group.group), server];
  }

  read(): Promise<GroupDocument> {
    return withMonitor(this.io, this.options, (client) => fetchGroup(client, this.options.group));
  }

  /** With `--json`, stdout is reserved for the result. */
  say(line: string): void {
    if (line === '') return;
    this.lines.push(line);
    (this.options.json === true ? this.io.stderr : this.io.stdout).write(`${printable(line)}\n`);
  }

  /** Shows the plan. Returns whether to execute it; throws E_USAGE if that needs `--yes`. */
  async confirm(plan: readonly string[]): Promise<boolean> {
    const { yes = false, dryRun = false } = this.options;
    for (const line of plan) this.say(line);
    if (dryRun || yes) return !dryRun;
    if ((this.io.openTerminal?.() ?? null) !== null) return confirm(this.io, 'Proceed?');
    throw new AppError('E_USAGE', 'this needs confirmation', { hint: 'To confirm, repeat the command with --yes.' });
  }

  /** Returns the exit code. */
  finish(done: boolean): number {
    if (!done) this.say('Nothing was changed.');
    if (this.options.json === true) this.io.stdout.write(renderJson({ done, text: this.lines.join('\n') }));
    return done || this.options.dryRun === true ? EXIT.ok : EXIT.degraded;
  }

  /** Sends a change below the group's path, and repeats it while the monitors are not ready for it. */
  change(path: string, body: object, codes: readonly ErrorCode[] = []): Promise<string> {
    return this.#patiently(['E_BUSY', 'E_NO_QUORUM', ...codes], () =>
      withMonitor(this.io, this.options, (client) => post(client, groupPath(this.options.group) + path, body)),
    );
  }

  /** Switches over, and keeps the order of the other servers. */
  async switchTo(address: string): Promise<string> {
    const { group, server } = findServer([await this.read()], address);
    const order = [server.server, ...group.order.filter((name) => name !== server.server)];
    return this.#patiently(['E_BUSY'], () =>
      withMonitor(this.io, this.options, (client) => requestOrder(client, group.group, order)),
    );
  }

  /** Rejects if the job would be refused now. */
  async check(host: string, request: JobRequest): Promise<void> {
    await this.#start(host, { ...request, dry_run: true });
  }

  /** `activity` begins a sentence, such as "Restarting 10.0.0.6". Rejects with E_ENGINE_OPERATION if the job fails. */
  async run(host: string, request: JobRequest, activity: string): Promise<JobDocument> {
    const { stderr } = this.io;
    let job = await this.#patiently(['E_BUSY', 'E_UNSAFE', 'E_CONFLICT'], () => this.#start(host, request));
    const [label, isTerminal] = [printable(activity), stderr.columns !== undefined];
    stderr.write(`${label} ...${isTerminal ? '' : '\n'}`);
    for (let shown = 0; job.state === 'running'; ) {
      const path = `/api/v1/jobs/${encodeURIComponent(job.id)}`;
      job = await this.#patiently(['E_UNREACHABLE'], () =>
        this.#on(host, (client) => client.get(path, jobDocumentSchema)),
      );
      const percent = job.state === 'running' ? job.percent : null;
      if (isTerminal) stderr.write(`\r${label} ... ${percent === null ? '' : `${percent} %`}     `);
      else if (percent !== null && percent >= shown + 10) stderr.write(`${label}: ${(shown = percent)} %\n`);
    }
    if (isTerminal) stderr.write('\n');
    if (job.state === 'done') return job;
    throw new AppError(
      'E_ENGINE_OPERATION',
      `${activity.charAt(0).toLowerCase()}${activity.slice(1)} failed: ${job.text}`,
    );
  }

  /** Waits until these servers have been in service for a moment: at first the table may still show how they were. */
  async awaitServers(hosts: readonly string[]): Promise<void> {
    const timers = this.io.timers ?? systemTimers;
    await pause(timers, 1500);
    await awaitAll(this.io, this.options, async () => {
      const waiting = (await this.read()).servers.filter(
        (server) => hosts.includes(server.host) && !isInService(server),
      );
      return waiting.map(({ server, status }) => `${server} ${status.text}`).join(', ') || null;
    });
  }

  #start(host: string, body: JobRequest): Promise<JobDocument> {
    const path = `${groupPath(this.options.group)}/jobs/start`;
    return this.#on(host, (client) => client.change('POST', path, { body, read: jobDocumentSchema }));
  }

  #on<T>(host: string, request: (client: MonitorClient) => Promise<T>): Promise<T> {
    return withHostMonitor(this.io, host, this.options, request);
  }

  #patiently<T>(codes: readonly ErrorCode[], request: () => Promise<T>): Promise<T> {
    return retry(this.io, { codes, timeoutMs: SETTLE_MS }, request);
  }
}

export function isInService({ status }: ServerDocument): boolean {
  return ['ok', 'degraded', 'takeover', 'sync-lost', 'concern'].includes(status.kind);
}

/** Adds to the hint of an AppError. */
export function withAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof AppError)) return error;
  return new AppError(error.code, error.message, { hint: `${error.hint} ${advice}`.trim(), cause: error });
}

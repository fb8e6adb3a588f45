// The course of `ts setup` and `ts join`: show the plan, ask, apply it, start the monitor, and wait for the servers. If
// any of that fails or is interrupted on a new host, all of it is undone.

import { existsSync } from 'node:fs';
import { valueAt } from '../../../config/file/path.js';
import type { HostFile } from '../../../config/load.js';
import type { Preparation } from '../../../engines/contract/setup.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { applySteps, undone, type Step } from '../../../platform/files/steps.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { fetchGroup, fetchMembers } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withMonitor, type CommonOptions } from '../../client/session.js';
import { confirm } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { readTimeoutMs } from '../../terminal/timeout.js';
import { runOperation } from '../operations/follow.js';
import { isService, type HostOptions } from './host.js';
import { localMonitorOf } from './invite.js';
import { isMonitorEnabled, planRemoval, systemctl } from './monitor-unit.js';

const POLL_MS = 200;
/** While a server starts, most notes pass sooner than this. */
const LASTING_MS = 5000;
/** A problem that outlasts two of the engine's checks needs the operator. */
const SETTLED_MS = 20_000;
const START_TIMEOUT_MS = 30_000;
const RELEASE_TIMEOUT_SECONDS = 20;
const START = 'start the monitor, now and at every boot';
const SILENT = { write: () => true };

export class Progress {
  readonly timeoutMs: number;
  readonly #io: Io;
  readonly #options: HostOptions;
  readonly #interruption = new AbortController();
  readonly #changes = new Set<string>();

  constructor(io: Io, options: HostOptions) {
    this.#io = io;
    this.#options = options;
    this.timeoutMs = readTimeoutMs(options.timeout);
  }

  /** With `--json`, standard output is reserved for the result. */
  say(text: string): void {
    // After a hangup, a write would end the process before it has undone its steps.
    if (this.#interruption.signal.aborted) return;
    this.#io[this.#options.json === true ? 'stderr' : 'stdout'].write(`${text}\n`);
  }

  /** Whatever waits during `apply` calls this. Throws AppError E_SETUP. */
  throwIfInterrupted(): void {
    this.#interruption.signal.throwIfAborted();
  }

  /**
   * Applies the plan, and starts the monitor of `file`. The changes are final once that responds, and the masters of the
   * `created` groups accept writes. Returns false for a dry run.
   * @throws AppError E_USAGE unless the operator agrees, and E_SETUP if a step fails
   */
  async apply(heading: string, plan: Preparation, file: HostFile, created: readonly string[] = []): Promise<boolean> {
    const { steps, later, checks = [] } = plan;
    const isRunning = await this.#isRunning(file);
    for (const check of checks) this.say(printable(check));
    const changes = [...steps.map(({ text }) => text), ...(isRunning ? [] : [START]), ...later];
    if (!(await this.confirm(heading, changes))) return false;
    const resume = this.#io.onStop?.(() =>
      this.#interruption.abort(new AppError('E_SETUP', 'interrupted', { hint: 'Repeat the command.' })),
    );
    try {
      await applySteps(steps, this.#interruption.signal);
      if (!isRunning) await this.#start(file, steps, created);
      this.throwIfInterrupted();
    } finally {
      resume?.();
    }
    this.#io.setInterruptMessage?.('\nts: interrupted. The monitor goes on. To continue, repeat the command.\n');
    return true;
  }

  /** Shows the changes, which `finish` reports too. Returns false for a dry run, and throws like `apply`. */
  async confirm(heading: string, changes: readonly string[]): Promise<boolean> {
    const { dryRun, yes } = this.#options;
    const added = [...new Set(changes)].filter((text) => !this.#changes.has(text));
    for (const text of added) this.#changes.add(text);
    if (added.length > 0) this.say([heading, ...added.map((text) => `  ${printable(text)}`)].join('\n'));
    if (dryRun === true) return false;
    if (added.length === 0 || yes === true || (await confirm(this.#io, 'Continue?'))) return true;
    throw new AppError('E_USAGE', 'the changes were not confirmed', {
      hint: 'Nothing was changed. In a script, add --yes.',
    });
  }

  /** Makes `finish` report a change that needed no confirmation. */
  record(change: string): void {
    this.#changes.add(change);
  }

  async #isRunning(file: HostFile): Promise<boolean> {
    if (!existsSync(file.path) || (isService(file.path) && !isMonitorEnabled())) return false;
    // quorate-container must learn that the command has got this far.
    if (this.#io.askContainer) return false;
    return withMonitor(this.#io, localMonitorOf(file), fetchMembers).then(
      () => true,
      () => false,
    );
  }

  async #start(file: HostFile, steps: readonly Step[], created: readonly string[]): Promise<void> {
    const { stateFile, address } = file.config;
    const isNew = !existsSync(stateFile);
    const taken: Pick<Step, 'text' | 'undo'>[] = [...steps];
    let hasResponded = false;
    try {
      this.throwIfInterrupted();
      if (isService(file.path)) taken.push({ text: START, undo: planRemoval(file.config) });
      // The monitor may have taken charge before this command has seen it respond.
      if (created.length > 0)
        taken.push({
          text: `put ${created.join(' and ')} under the monitor's control`,
          undo: async () => (hasResponded || (await this.#isRunning(file)) ? this.#release(file) : undefined),
        });
      await this.#startMonitor(file);
      hasResponded = true;
      for (const group of created) await this.awaitServer(localMonitorOf(file), { group, address });
      this.throwIfInterrupted();
    } catch (cause) {
      // Only under systemd can this command stop a monitor, whose files must not vanish while it runs.
      const mayRun = !isService(file.path) && (this.#io.askContainer !== undefined || existsSync(stateFile));
      if (!isNew || mayRun) throw cause;
      this.#io.stderr.write('Undoing the changes ...\n');
      throw await undone(taken, cause);
    }
  }

  /** Waits until the monitor responds, also if the operator has to start it. */
  async #startMonitor(file: HostFile): Promise<void> {
    if (isService(file.path)) await systemctl('enable', '--now', 'quorated');
    else if (this.#io.askContainer) this.#io.askContainer('start');
    else this.say(`Start the monitor now, on another terminal: quorated --config ${file.path}`);
    const timeoutMs = isService(file.path) ? Math.min(this.timeoutMs, START_TIMEOUT_MS) : this.timeoutMs;
    await this.#quietly(timeoutMs, () => withMonitor(this.#io, localMonitorOf(file), fetchMembers)).catch(
      (cause: unknown) => {
        this.throwIfInterrupted();
        const hint = 'See its log with journalctl -u quorated, and then repeat the command.';
        throw new AppError('E_SETUP', 'the monitor of this host does not respond', { cause, hint });
      },
    );
  }

  /** Has the monitor take back what it has done to the servers. */
  async #release(file: HostFile): Promise<void> {
    const { setInterruptMessage: _, ...io } = { ...this.#io, stdout: SILENT, stderr: SILENT };
    const options = { ...localMonitorOf(file), yes: true, force: true, timeout: String(RELEASE_TIMEOUT_SECONDS) };
    const code = await runOperation(io, options, { kind: 'release', reason: 'ts setup was undone' });
    if (code !== EXIT.ok) throw new Error('the release has failed');
  }

  /** Prints each new status of the server on this host, and each lasting note, until it is ready. Throws AppError E_TIMEOUT. */
  async awaitServer(local: CommonOptions, { group, address }: Readonly<Record<'group' | 'address', string>>) {
    const timers = this.#io.timers ?? systemTimers;
    const untilMs = timers.nowMs() + this.timeoutMs;
    const dueAtMs = new Map<string, number>();
    let unfitSinceMs: number | null = null;
    for (let printed = ''; ; await pause(timers, POLL_MS)) {
      const read = () => withMonitor(this.#io, local, (client) => fetchGroup(client, group));
      const { servers, notes, state } = await this.#quietly(untilMs - timers.nowMs(), read);
      const server = servers.find(({ host }) => host === address);
      const isWritable = state === 'ok' || state === 'degraded';
      if (server?.role === 'master' ? isWritable : server?.is_ok === true) return;
      const status = server?.status.text ?? 'not a member yet';
      // These pass within a moment, while a server restarts or changes its role.
      const [kind, percent] = [server?.status.kind, server?.status['percent'] ?? null];
      const isPassing =
        kind === 'suspect' ||
        kind === 'claims-master' ||
        (kind === 'saving-diverged-writes' && percent === null) ||
        valueAt(server?.status, ['stop', 'cause']) === 'unfencing';
      if (status !== printed && !isPassing) this.say(`${group}: ${printable((printed = status))}`);
      for (const { text } of notes) {
        const atMs = dueAtMs.get(text) ?? timers.nowMs() + LASTING_MS;
        const isDue = atMs <= timers.nowMs();
        if (isDue) this.say(`${group}: ${printable(text)}`);
        dueAtMs.set(text, isDue ? Number.POSITIVE_INFINITY : atMs);
      }
      // A replica that is unlike its master has joined. Waiting does not change that, and the notes say what does.
      const isUnfit = server?.role === 'replica' && kind === 'concern';
      unfitSinceMs = isUnfit ? (unfitSinceMs ?? timers.nowMs()) : null;
      if (unfitSinceMs !== null && timers.nowMs() - unfitSinceMs >= SETTLED_MS) return;
      if (timers.nowMs() < untilMs) continue;
      throw new AppError('E_TIMEOUT', `the server of ${group} on this host is not ready yet: ${status}`, {
        hint: [...notes.map(({ text }) => text), 'To wait again, repeat the command.'].join('\n'),
      });
    }
  }

  /** Returns the exit code. */
  finish(outcome: string, more: object = {}): number {
    const { json, dryRun } = this.#options;
    const changes = [...this.#changes];
    const text = [changes.length === 0 ? 'Nothing to change.' : '', outcome].join('\n').trimEnd();
    this.#io.stdout.write(
      json === true ? renderJson({ done: dryRun !== true, changes, ...more, text: text.trim() }) : `${text}\n`,
    );
    return EXIT.ok;
  }

  finishDryRun(more: object = {}): number {
    return this.finish(this.#changes.size === 0 ? '' : 'Nothing was changed.', more);
  }

  /** Retries while the monitor is starting. */
  #quietly<T>(timeoutMs: number, request: () => Promise<T>): Promise<T> {
    const policy = { codes: ['E_UNREACHABLE', 'E_STARTING'], timeoutMs, everyMs: POLL_MS } as const;
    return retry({ ...this.#io, stderr: SILENT }, policy, async () => {
      this.throwIfInterrupted();
      return request();
    });
  }
}

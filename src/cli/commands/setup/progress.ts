// The course of `ts setup` and `ts join`: show the plan, ask, apply it, start the monitor, and wait for the servers.

import type { Preparation } from '../../../engines/contract/setup.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { runToEnd } from '../../../platform/processes/run-command.js';
import { applySteps } from '../../../platform/files/steps.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { fetchGroup } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withMonitor, type CommonOptions } from '../../client/session.js';
import { confirm } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { readTimeoutMs } from '../../terminal/timeout.js';
import { isService, type HostOptions } from './host.js';

const POLL_MS = 200;
/** While a server starts, most notes pass sooner than this. */
const LASTING_MS = 5000;
const SERVICE_TIMEOUT_MS = 120_000;

export class Progress {
  readonly timeoutMs: number;
  readonly #io: Io;
  readonly #options: HostOptions;
  readonly #file: string;
  #changes: readonly string[] = [];

  constructor(io: Io, options: HostOptions, file: string) {
    this.#io = io;
    this.#options = options;
    this.#file = file;
    this.timeoutMs = readTimeoutMs(options.timeout);
  }

  /** With `--json`, standard output is reserved for the result. */
  say(text: string): void {
    this.#io[this.#options.json === true ? 'stderr' : 'stdout'].write(`${text}\n`);
  }

  /**
   * Returns false for a dry run. `onConfirmed` may still refuse, by throwing.
   * @throws AppError E_USAGE unless the operator agrees, and E_SETUP if a step fails
   */
  async apply(heading: string, plan: Preparation, onConfirmed?: () => Promise<void>): Promise<boolean> {
    const [{ steps, later, checks = [] }, { dryRun, yes }] = [plan, this.#options];
    for (const check of checks) this.say(printable(check));
    this.#changes = [...steps.map(({ text }) => text), 'start the monitor, now and at every boot', ...later];
    this.say([heading, ...this.#changes.map((text) => `  ${printable(text)}`)].join('\n'));
    if (dryRun === true) return false;
    if (yes !== true && !(await confirm(this.#io, 'Continue?'))) {
      throw new AppError('E_USAGE', 'the changes were not confirmed', {
        hint: 'Nothing was changed. In a script, add --yes.',
      });
    }
    this.#io.setInterruptMessage?.('\nts: interrupted. To continue, repeat the command.\n');
    await onConfirmed?.();
    await applySteps(steps);
    return true;
  }

  /** Waits until the monitor responds, also if the operator has to start it. */
  async startMonitor(local: CommonOptions, group: string): Promise<void> {
    const file = this.#file;
    if (isService(file)) await systemctl('enable', '--now', 'quorated');
    else if (this.#io.askContainer) this.#io.askContainer('start');
    else this.say(`Start the monitor now, with: quorated --config ${file}`);
    const timeoutMs = isService(file) ? Math.min(this.timeoutMs, 30_000) : this.timeoutMs;
    await this.#quietly(timeoutMs, () => withMonitor(this.#io, local, (client) => fetchGroup(client, group))).catch(
      (cause: unknown) => {
        const hint = 'See its log with journalctl -u quorated, and then repeat the command.';
        throw new AppError('E_SETUP', 'the monitor of this host does not respond', { cause, hint });
      },
    );
  }

  /** Prints each new status of the server on this host, and each lasting note, until it is ready. Throws AppError E_TIMEOUT. */
  async awaitServer(local: CommonOptions, { group, address }: Readonly<Record<'group' | 'address', string>>) {
    const timers = this.#io.timers ?? systemTimers;
    const untilMs = timers.nowMs() + this.timeoutMs;
    const dueAtMs = new Map<string, number>();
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
        kind === 'suspect' || kind === 'claims-master' || (kind === 'saving-diverged-writes' && percent === null);
      if (status !== printed && !isPassing) this.say(`${group}: ${printable((printed = status))}`);
      for (const { text } of notes) {
        const atMs = dueAtMs.get(text) ?? timers.nowMs() + LASTING_MS;
        const isDue = atMs <= timers.nowMs();
        if (isDue) this.say(`${group}: ${printable(text)}`);
        dueAtMs.set(text, isDue ? Number.POSITIVE_INFINITY : atMs);
      }
      if (timers.nowMs() < untilMs) continue;
      throw new AppError('E_TIMEOUT', `the server of ${group} on this host is not ready yet: ${status}`, {
        hint: [...notes.map(({ text }) => text), 'The monitor goes on. To keep waiting, repeat the command.'].join(
          '\n',
        ),
      });
    }
  }

  finish(text: string, more: object = {}): number {
    const { json, dryRun } = this.#options;
    const result = { done: dryRun !== true, changes: this.#changes, ...more, text };
    this.#io.stdout.write(json === true ? renderJson(result) : `${text}\n`);
    return EXIT.ok;
  }

  /** Retries while the monitor is starting. */
  #quietly<T>(timeoutMs: number, request: () => Promise<T>): Promise<T> {
    const policy = { codes: ['E_UNREACHABLE', 'E_STARTING'], timeoutMs, everyMs: POLL_MS } as const;
    return retry({ ...this.#io, stderr: { write: () => true } }, policy, request);
  }
}

/** @throws AppError E_SETUP */
export async function systemctl(...args: readonly string[]): Promise<void> {
  const command = ['systemctl', ...args];
  const { problem } = await runToEnd({ command, timeoutMs: SERVICE_TIMEOUT_MS, timers: systemTimers });
  if (problem === null) return;
  throw new AppError('E_SETUP', `${command.join(' ')} failed: ${problem}`, {
    hint: `See journalctl -u ${args.at(-1)}, and then repeat the command.`,
  });
}

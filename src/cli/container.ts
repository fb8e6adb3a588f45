// The main process of a container, which does the work of the units in conf/systemd: it runs the monitor, and the
// commands that keep this host's files up to date. Those are child processes, so that their memory is returned.

import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { AppError, EXIT } from '../platform/errors.js';
import { packageFile } from '../platform/files/package-file.js';
import { replaceKeepingOwner } from '../platform/files/replace-file.js';
import { pause, type Timers } from '../platform/timers.js';
import { DEFAULT_DATA_DIR, readHostConfig } from './client/host-config.js';

export interface ContainerOptions {
  /** The path of quorate.yaml. */
  readonly file: string;
  /** The arguments of `ts setup` or `ts join`, with that word first. Empty if the file has been written by hand. */
  readonly command: readonly string[];
  readonly timers: Timers;
  readonly say: (text: string) => void;
  /** Ends this process. Called once no child is left. */
  readonly exit: (code: number) => void;
}

const POLL_MS = 1000;
const PULL_RETRY_MS = 5000;
const MAX_BACKOFF_MS = 30_000;
/** A monitor that has restarted needs the processor first, to be back before its lease expires. */
const FIRST_RENEWAL_MS = 5000;
const RENEWAL_EVERY_MS = 86_400_000;

export class Container {
  readonly #options: ContainerOptions;
  readonly #children = new Set<ChildProcess>();
  #monitor: ChildProcess | null = null;
  /** Whether `ts setup` or `ts join` has got as far as the monitor. With `--dry-run` or `--help` they do not. */
  #isPrepared = false;
  /** Null until the container is stopping. */
  #exitCode: number | null = null;

  constructor(options: ContainerOptions) {
    this.#options = options;
  }

  /** Never resolves while the monitor runs. Throws AppError E_CONFIG or E_USAGE. */
  async run(): Promise<void> {
    const { file, command } = this.#options;
    if (command.length === 0 && !existsSync(file)) {
      const hint = 'To create a cluster, add the argument setup. To join one, add join ADDRESS, and set QUORATE_TOKEN.';
      throw new AppError('E_USAGE', `${file} does not exist`, { hint });
    }
    // A member must start without the other hosts, its server or a valid token.
    const done = join(dirname(file), 'setup-done');
    if (command.length > 0 && !existsSync(done)) {
      const code = await this.#setUp();
      // A second signal would end the monitor at once.
      if (this.#exitCode !== null) return;
      if (code !== EXIT.ok || !this.#isPrepared) return this.stop(code);
      await replaceKeepingOwner(done, '', 0o644);
    }
    this.#startMonitor();
    await this.#keepUp();
  }

  reload(): void {
    this.#monitor?.kill('SIGHUP');
  }

  /** Exits with the code, unless the monitor fails to stop cleanly. The monitor gets the signal. */
  stop(code: number, signal: NodeJS.Signals = 'SIGTERM'): void {
    this.#exitCode ??= code;
    for (const child of this.#children) child.kill(child === this.#monitor ? signal : 'SIGTERM');
    if (this.#children.size === 0) this.#options.exit(this.#exitCode);
  }

  /** Repeats the command until it succeeds, because containers start in any order. Wrong usage is final. */
  async #setUp(): Promise<number> {
    const { file, command, timers, say } = this.#options;
    // An interrupted join may have made this host a voter, without which the others cannot admit it.
    if (existsSync(file) && existsSync(join(await this.#dataDir(), 'state.json'))) this.#startMonitor();
    for (let backoffMs = 1000; ; backoffMs = Math.min(2 * backoffMs, MAX_BACKOFF_MS)) {
      const code = await this.#ts(...command, '--yes');
      if (code === EXIT.ok || this.#exitCode !== null || (code === EXIT.usage && this.#monitor === null)) return code;
      say(`repeating the command in ${backoffMs / 1000}s`);
      await pause(timers, backoffMs);
    }
  }

  /** The equivalent of quorate-members.path and quorate-certificate.timer. */
  async #keepUp(): Promise<void> {
    const { timers } = this.#options;
    const flag = join(await this.#dataDir(), 'members-changed');
    let renewalDueMs = timers.nowMs() + FIRST_RENEWAL_MS;
    for (let hasFailed = false; this.#exitCode === null; await pause(timers, hasFailed ? PULL_RETRY_MS : POLL_MS)) {
      if (hasFailed || existsSync(flag)) {
        // Removed first, so that a change during the run causes another.
        await rm(flag, { force: true }).catch((cause: unknown) => this.#options.say(String(cause)));
        hasFailed = (await this.#ts('config', 'pull')) !== EXIT.ok;
      }
      if (timers.nowMs() < renewalDueMs) continue;
      renewalDueMs = timers.nowMs() + RENEWAL_EVERY_MS;
      await this.#ts('rotate', 'certificate');
    }
  }

  async #dataDir(): Promise<string> {
    return (await readHostConfig(this.#options.file))?.dataDir ?? DEFAULT_DATA_DIR;
  }

  /** The container ends with the monitor, and its restart policy applies. */
  #startMonitor(): void {
    if (this.#monitor !== null || this.#exitCode !== null) return;
    this.#monitor = spawn(programFile('quorated'), ['--config', this.#options.file], { stdio: 'inherit' });
    this.#watch(this.#monitor, (code, isSignaled) => {
      const isStopping = this.#exitCode !== null;
      // A monitor that is still loading has no signal handlers.
      if (!isStopping || (code !== EXIT.ok && !isSignaled)) this.#exitCode = code;
      this.stop(code);
    });
  }

  /** Returns the exit code. All output goes to standard error, because standard output is the monitor's JSON log. */
  #ts(...words: readonly string[]): Promise<number> {
    if (this.#exitCode !== null) return Promise.resolve(EXIT.failed);
    const args = [programFile('ts'), '--config', this.#options.file, ...words];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 2, 2, 'ipc'] });
    child.on('message', (request) => {
      if (request === 'reload') return this.reload();
      this.#isPrepared = true;
      this.#startMonitor();
    });
    return new Promise((resolve) => this.#watch(child, resolve));
  }

  /** After a signal, `code` is 128 plus its number, as in a shell. */
  #watch(child: ChildProcess, onEnd: (code: number, isSignaled: boolean) => void): void {
    const end = (code: number | null, signal: NodeJS.Signals | null): void => {
      if (!this.#children.delete(child)) return;
      onEnd(signal === null ? (code ?? EXIT.failed) : 128 + constants.signals[signal], signal !== null);
      if (this.#exitCode !== null && this.#children.size === 0) this.#options.exit(this.#exitCode);
    };
    this.#children.add(child);
    child.on('exit', end).on('error', ({ message }) => {
      this.#options.say(message);
      end(null, null);
    });
  }
}

function programFile(name: string): string {
  return fileURLToPath(packageFile(`bin/${name}`));
}

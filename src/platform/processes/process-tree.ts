import { spawn, type ChildProcess } from 'node:child_process';
import { readFile, rmdir, writeFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import { createInterface } from 'node:readline';
import { pause, type Timers } from '../timers.js';
import { launcherFor } from './launcher.js';

/** A program, and how it is run. */
export interface ProcessTreeOptions {
  readonly command: readonly string[];
  /**
   * `leased`: nothing outlives the program, or this process. `command`: if the program ends by itself, what it has
   * started stays, such as a server. `lasting`: the same, and if this process dies the program goes on until its limit.
   */
  readonly mode: 'leased' | 'command' | 'lasting';
  /** Null: there is none. */
  readonly timeoutMs: number | null;
  /** Its standard output and its error output. */
  readonly outputs: readonly [Output, Output];
  readonly directory?: string | undefined;
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  readonly timers: Timers;
  /** A process survives SIGKILL: it belongs to another user, or hangs in the kernel. */
  readonly onStuck?: (processId: string) => void;
}

type Output = 'pipe' | 'ignore' | 'inherit';

/** How a program has ended. `guardLost`: its guard was killed, or could not be started. */
export type ExitStatus =
  | { readonly kind: 'exited'; readonly code: number }
  | { readonly kind: 'killed'; readonly signal: number }
  | { readonly kind: 'guardLost'; readonly reason: string };

/** The number of the system call prctl; 167 on the newer architectures. */
const PRCTL: Readonly<Record<string, number>> = { x64: 157, arm: 172, ia32: 172, s390x: 172, ppc64: 171 };
const EMPTY_POLL_MS = 5;

/**
 * A program with every process that it starts. Their parent is `bin/quorate-guard`, which kills them at the limit, also
 * while this process hangs.
 */
export class ProcessTree {
  /** It has a process group of its own, and ends after the last process that it has to kill. */
  readonly guard: ChildProcess;
  /** Never rejects. */
  readonly ended: Promise<ExitStatus>;
  readonly #channel: Duplex | undefined;
  #cgroup: string | null = null;
  #end: ExitStatus | null = null;

  constructor({ command, mode, timeoutMs, outputs, directory: cwd, env, timers, onStuck }: ProcessTreeOptions) {
    const args = [String(PRCTL[process.arch] ?? 167), mode, secondsOf(timeoutMs), ...command];
    // Perl would begin the error output with a complaint about a missing locale.
    const line = ['PERL_BADLANG=0', ...launcherFor('quorate-guard').command, ...args];
    this.guard = spawn('/usr/bin/env', line, { detached: true, cwd, env, stdio: ['ignore', ...outputs, 'pipe'] });
    // It is missing if this process has run out of descriptors.
    this.#channel = this.guard.stdio?.[3] as Duplex | undefined;
    this.#channel?.on('error', () => undefined);
    if (this.#channel !== undefined) {
      const lines = createInterface({ input: this.#channel }).on('error', () => undefined);
      lines.on('line', (line) => {
        const [, kind, value = ''] = /^(\w+) (.*)$/.exec(line) ?? [];
        if (kind === 'cgroup') this.#cgroup = value;
        if (kind === 'stuck') onStuck?.(value);
        if (kind !== 'ended') return;
        this.#end = endOf(Number(value));
        this.#channel?.destroy();
      });
    }
    this.ended = new Promise((resolve) => {
      this.guard.on('error', ({ message }) => resolve({ kind: 'guardLost', reason: message }));
      this.guard.on('exit', (code, signal) =>
        resolve(this.#conclude(`its guard has ended with ${code ?? signal}`, timers)),
      );
    });
  }

  /** All processes are killed after this time, unless that is changed before. Null: there is no limit. */
  killAfter(timeoutMs: number | null): void {
    this.#channel?.write(`limit ${secondsOf(timeoutMs)}\n`);
    if (timeoutMs === 0) this.guard.kill('SIGCONT');
  }

  /** Sends a signal to the program alone. */
  signal(signal: number): void {
    this.#channel?.write(`signal ${signal}\n`);
  }

  /** Sends SIGTERM to all processes. */
  terminate(): void {
    this.#channel?.write('terminate\n');
  }

  async #conclude(reason: string, timers: Timers): Promise<ExitStatus> {
    if (this.#end === null && this.#cgroup !== null) await emptyCgroup(this.#cgroup, timers);
    return this.#end ?? { kind: 'guardLost', reason };
  }
}

function secondsOf(timeoutMs: number | null): string {
  return (timeoutMs === null ? 1e9 : timeoutMs / 1000).toFixed(3);
}

function endOf(waitStatus: number): ExitStatus {
  const signal = waitStatus & 0x7f;
  return signal === 0 ? { kind: 'exited', code: waitStatus >> 8 } : { kind: 'killed', signal };
}

async function emptyCgroup(cgroup: string, timers: Timers): Promise<void> {
  try {
    await writeFile(`${cgroup}/cgroup.kill`, '1');
    while ((await readFile(`${cgroup}/cgroup.events`, 'utf8')).includes('populated 1'))
      await pause(timers, EMPTY_POLL_MS);
    await rmdir(cgroup);
  } catch {
    // Another guard has removed it, or Linux is older than 5.14. The kernel has killed the known process groups.
  }
}

// Runs a program under `bin/quorate-guard`, which kills it and all its descendants at a deadline, even if this process
// is hung.

import { spawn, type ChildProcess } from 'node:child_process';
import { readFile, rmdir, writeFile } from 'node:fs/promises';
import type { Duplex } from 'node:stream';
import { createInterface } from 'node:readline';
import { pause, type Timers } from '../timers.js';
import { launcherFor } from './launcher.js';

export interface ProcessTreeOptions {
  readonly command: readonly string[];
  /**
   * `leased`: no descendant outlives the program or this process. `command`: descendants, such as a daemon, survive if
   * the program exits by itself. `lasting`: like `command`, but the program also survives this process, until its
   * timeout.
   */
  readonly mode: 'leased' | 'command' | 'lasting';
  readonly timeoutMs: number | null;
  /** Standard output and standard error. */
  readonly outputs: readonly [Output, Output];
  readonly directory?: string | undefined;
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  readonly timers: Timers;
  /** Called for a process that survives SIGKILL, because it belongs to another user or is stuck in the kernel. */
  readonly onStuck?: (processId: string) => void;
}

type Output = 'pipe' | 'ignore' | 'inherit';

/** `guardLost` means that the guard was killed or failed to start. */
export type ExitStatus =
  | { readonly kind: 'exited'; readonly code: number }
  | { readonly kind: 'killed'; readonly signal: number }
  | { readonly kind: 'guardLost'; readonly reason: string };

/** The prctl system call number. Newer architectures share 167. */
const PRCTL: Readonly<Record<string, number>> = { x64: 157, arm: 172, ia32: 172, s390x: 172, ppc64: 171 };
const EMPTY_POLL_MS = 5;

export class ProcessTree {
  /** Runs in its own process group, and exits only after every process that it has to kill. */
  readonly guard: ChildProcess;
  /** Never rejects. */
  readonly ended: Promise<ExitStatus>;
  readonly #channel: Duplex | undefined;
  #cgroup: string | null = null;
  #end: ExitStatus | null = null;

  constructor({ command, mode, timeoutMs, outputs, directory: cwd, env, timers, onStuck }: ProcessTreeOptions) {
    const args = [String(PRCTL[process.arch] ?? 167), mode, secondsOf(timeoutMs), ...command];
    // Suppresses Perl's missing-locale warning, which would pollute standard error.
    const line = ['PERL_BADLANG=0', ...launcherFor('quorate-guard').command, ...args];
    this.guard = spawn('/usr/bin/env', line, { detached: true, cwd, env, stdio: ['ignore', ...outputs, 'pipe'] });
    // Undefined if this process has run out of file descriptors.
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
        resolve(this.#conclude(`its guard exited with ${code ?? signal}`, timers)),
      );
    });
  }

  /** Replaces the deadline; null removes it. */
  killAfter(timeoutMs: number | null): void {
    this.#channel?.write(`limit ${secondsOf(timeoutMs)}\n`);
    if (timeoutMs === 0) this.guard.kill('SIGCONT');
  }

  /** Signals the program but not its descendants. */
  signal(signal: number): void {
    this.#channel?.write(`signal ${signal}\n`);
  }

  /** Sends SIGTERM to the whole tree. */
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
    // Another guard removed the cgroup, or Linux predates 5.14. The kernel has killed the known process groups.
  }
}

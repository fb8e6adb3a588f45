// Launches the programs in `bin/` that hold privileges which the monitor lacks, or have to outlive it or its limits.
// They run either through systemd socket activation or as child processes.

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../files/package-file.js';
import { spawn } from 'node:child_process';
import { getPriority, setPriority } from 'node:os';
import { Socket, connect } from 'node:net';
import type { Readable, Writable } from 'node:stream';

export type ProgramName =
  | 'quorate-backup'
  | 'quorate-block'
  | 'quorate-gate'
  | 'quorate-guard'
  | 'quorate-hold'
  | 'quorate-process'
  | 'quorate-watchdog'
  | 'quorate-wire';

export interface Launcher {
  readonly name: string;
  /** Runs the program as a child, with the privileges of this process. */
  readonly command: readonly [string, ...string[]];
  /** The activation socket, which takes precedence over `command`. */
  readonly socket: string | null;
}

/** Must match the units in conf/systemd/. */
const SOCKETS = '/run/quorate-rights';
/** Absolute, because services often have no PATH. Every Debian system includes Perl. */
const PERL = '/usr/bin/perl';

export function launcherFor(name: ProgramName): Launcher {
  const interpreter = name === 'quorate-backup' ? process.execPath : PERL;
  return { name, command: [interpreter, fileURLToPath(packageFile(`bin/${name}`))], socket: activationSocketOf(name) };
}

/** Null without one. Root bypasses the sockets: it needs no extra privileges, and they may serve another configuration. */
export function activationSocketOf(name: ProgramName | 'quorate-fence'): string | null {
  return process.getuid?.() !== 0 && existsSync(socketOf(name)) ? socketOf(name) : null;
}

/** The file to which root has confined the privileged programs; null if they run with the monitor's own privileges. */
export function allowlistFile(): string | null {
  return launcherFor('quorate-block').socket === null ? null : `${SOCKETS}/allowed`;
}

export function socketOf(name: ProgramName | 'quorate-fence'): string {
  return `${SOCKETS}/${name}`;
}

export interface RunningProgram {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves with the reason once the program has exited or failed to start. */
  readonly ended: Promise<string>;
  /** Kills a child process, or disconnects from a socket-activated one. */
  kill(): void;
  /** Lets the program outlive this process. */
  detach(): void;
}

const MAX_OUTPUT_CHARS = 200;

/** Never throws; failures are reported through `ended`. */
export function launch({ name, command, socket }: Launcher): RunningProgram {
  return socket === null ? startProgram(name, command) : connectTo(name, socket);
}

function startProgram(name: string, [program, ...args]: Launcher['command']): RunningProgram {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'] });
  if (child.pid !== undefined && RENEWING.has(name)) prioritize(child.pid);
  const streams = [child.stdin, child.stdout, child.stderr];
  // The child must not keep the event loop alive.
  child.unref();
  for (const stream of streams) if (stream instanceof Socket) stream.unref();
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = `${stderr}${String(chunk)}`.slice(0, MAX_OUTPUT_CHARS);
  });
  const ended = new Promise<string>((resolve) => {
    child.stdin.on('error', () => resolve('its input is closed'));
    child.on('error', (error) => resolve(error.message));
    child.on('close', (code, signal) => resolve(stderr.trim() || `it exited with ${code ?? signal}`));
  });
  return {
    input: child.stdin,
    output: child.stdout,
    ended,
    kill: () => void child.kill('SIGKILL'),
    detach: () => streams.forEach((stream) => stream.destroy()),
  };
}

/** The programs that extend what a lease covers, and their priority. It must match `Nice=` in their units. */
const RENEWING: ReadonlySet<string> = new Set<ProgramName>(['quorate-block', 'quorate-watchdog', 'quorate-wire']);
const NICE = -10;

/** A child shares the monitor's CPU time, and must not wait for a monitor that is overloaded. */
function prioritize(pid: number): void {
  try {
    setPriority(pid, Math.min(NICE, getPriority()));
  } catch {
    // Only root may raise a priority.
  }
}

function connectTo(name: string, path: string): RunningProgram {
  const socket = connect(path).unref();
  const ended = new Promise<string>((resolve) => {
    const end = (): void => resolve(`it closed the connection; see journalctl -u '${name}@*'`);
    socket.on('error', (error: NodeJS.ErrnoException) =>
      error.syscall === 'connect' ? resolve(error.message) : end(),
    );
    socket.on('close', end);
  });
  const detach = (): void => void socket.destroy();
  return { input: socket, output: socket, ended, kill: detach, detach };
}

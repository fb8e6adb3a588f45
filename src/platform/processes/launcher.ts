import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../files/package-file.js';
import { spawn } from 'node:child_process';
import { Socket, connect } from 'node:net';
import type { Readable, Writable } from 'node:stream';

/** The small programs in `bin/`. They have rights that the monitor lacks, or go on when it has died. */
export type ProgramName =
  | 'quorate-block'
  | 'quorate-guard'
  | 'quorate-hold'
  | 'quorate-process'
  | 'quorate-watchdog'
  | 'quorate-wire';

/** How a program is reached. */
export interface Launcher {
  readonly name: string;
  /** Starts it, with the rights of this process. */
  readonly command: readonly [string, ...string[]];
  /** The socket where the service manager starts the program with rights of its own; null when there is none. */
  readonly socket: string | null;
}

/** The directory of the sockets; it is also named in conf/systemd/. */
const SOCKETS = '/run/quorate-rights';
/** Perl is part of every Debian. The path is complete, because services often lack a PATH. */
const PERL = '/usr/bin/perl';

/** Root does not use the sockets: it has all rights, and they may serve another configuration. */
export function launcherFor(name: ProgramName): Launcher {
  const socket = socketOf(name);
  const hasSocket = process.getuid?.() !== 0 && existsSync(socket);
  return { name, command: [PERL, fileURLToPath(packageFile(`bin/${name}`))], socket: hasSocket ? socket : null };
}

/** The socket where the service manager offers a program, if it does. */
export function socketOf(name: ProgramName): string {
  return `${SOCKETS}/${name}`;
}

/** A running program: a child of this process, or a program behind a socket. */
export interface RunningProgram {
  readonly input: Writable;
  readonly output: Readable;
  /** Resolves with the reason when the program has ended, or could not be started or reached. */
  readonly ended: Promise<string>;
  /** Disconnects from the program, and kills it if it is a child of this process. */
  kill(): void;
  /** Lets this process end before the program. */
  detach(): void;
}

const MAX_OUTPUT_CHARS = 200;

/** Never throws: a failure becomes the reason in `ended`. */
export function launch({ name, command, socket }: Launcher): RunningProgram {
  return socket === null ? startProgram(command) : connectTo(name, socket);
}

function startProgram([program, ...args]: Launcher['command']): RunningProgram {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'] });
  const streams = [child.stdin, child.stdout, child.stderr];
  // The program ends with this process, and does not keep it running.
  child.unref();
  for (const stream of streams) if (stream instanceof Socket) stream.unref();
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => {
    stderr = `${stderr}${String(chunk)}`.slice(0, MAX_OUTPUT_CHARS);
  });
  const ended = new Promise<string>((resolve) => {
    child.stdin.on('error', () => resolve('its input is closed'));
    child.on('error', (error) => resolve(error.message));
    child.on('close', (code, signal) => resolve(stderr.trim() || `it ended with ${code ?? signal}`));
  });
  return {
    input: child.stdin,
    output: child.stdout,
    ended,
    kill: () => void child.kill('SIGKILL'),
    detach: () => streams.forEach((stream) => stream.destroy()),
  };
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

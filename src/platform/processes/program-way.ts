import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { packageFile } from '../files/package-file.js';

/** The small programs in `bin/`. They have rights that the monitor lacks, or go on when it has died. */
export type ProgramName =
  | 'quorate-block'
  | 'quorate-guard'
  | 'quorate-hold'
  | 'quorate-process'
  | 'quorate-watchdog'
  | 'quorate-wire';

/** How a program is reached. */
export interface ProgramWay {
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
export function wayTo(name: ProgramName): ProgramWay {
  const socket = socketOf(name);
  const isOffered = process.getuid?.() !== 0 && existsSync(socket);
  return { name, command: [PERL, fileURLToPath(packageFile(`bin/${name}`))], socket: isOffered ? socket : null };
}

/** The socket where the service manager offers a program, if it does. */
export function socketOf(name: ProgramName): string {
  return `${SOCKETS}/${name}`;
}

import type { Client } from './client.js';

/**
 * What a command asks of its client. `nothing`: it may come before a login; `reading`: client libraries send it, and it
 * changes nothing; `neighbour`: genuine Sentinels send it to each other; `right`: everything else.
 */
export type Need = 'nothing' | 'reading' | 'neighbour' | 'right';

/** The properties of a command that decide who may use it. */
export interface Guarded {
  /** Lower case; `client|setname` for a subcommand. */
  readonly name: string;
  readonly need: Need;
  /** The command of `ts` that does the same. */
  readonly instead?: string;
}

/** The rights of the clients of a port. */
export interface Rights {
  /** Null: nobody can log in. */
  readonly password: string | null;
  /**
   * The port replaces that of a redis-sentinel. Without a password, clients on this host may do everything, and
   * neighbours may ask. With a password, a client must log in even to read.
   */
  readonly isSentinel: boolean;
}

/** Whether a client may act before it has logged in. */
export function isTrustedAtOnce({ password, isSentinel }: Rights, isOwnHost: boolean): boolean {
  return isSentinel && password === null && isOwnHost;
}

/** Whether a client must log in even to read. */
export function isClosed({ password, isSentinel }: Rights): boolean {
  return isSentinel && password !== null;
}

/** The error for a client that may not do this; null when it may. */
export function missingRight(command: Guarded, client: Client, rights: Rights): string | null {
  if (client.isTrusted || command.need === 'nothing') return null;
  if (isClosed(rights)) return NOT_LOGGED_IN;
  if (command.need === 'reading' || (command.need === 'neighbour' && rights.isSentinel)) return null;
  if (rights.password !== null) return NOT_LOGGED_IN;
  const name = command.name.replace('|', ' ').toUpperCase();
  if (rights.isSentinel) return `NOPERM ${name} is only for this monitor's own host: run it there, or set requirepass`;
  const instead = command.instead === undefined ? '' : `run ${command.instead}, or `;
  return `NOPERM ${name} needs a login, and this monitor has no password: ${instead}set monitor.password_file`;
}

const NOT_LOGGED_IN = 'NOAUTH Authentication required.';

// Authorization on the RESP port: any client may read, and everything else requires a login.

import type { Client } from './client.js';

/** The properties of a command that decide who may use it. */
export interface Guarded {
  /** Lower case; `client|setname` for a subcommand. */
  readonly name: string;
  /** `reading`: client libraries send it, and it affects no other client. `right`: it requires a login, and is audited. */
  readonly need: 'reading' | 'right';
  /** The command of `ts` that does the same. */
  readonly instead?: string;
}

/** The error for a client that may not do this; null when it may. */
export function missingRight(command: Guarded, client: Client, password: string | null): string | null {
  if (client.isTrusted || command.need === 'reading') return null;
  if (password !== null) return 'NOAUTH Authentication required.';
  const name = command.name.replace('|', ' ').toUpperCase();
  const instead = command.instead === undefined ? '' : `run ${command.instead}, or `;
  return `NOPERM ${name} needs a login, and this monitor has no password: ${instead}set monitor.password_file`;
}

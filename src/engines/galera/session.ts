// One SQL connection to a node, and the meaning of its errors.

import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import type { Connection } from 'mysql2';
import { targetOf, type Endpoint } from '../../platform/endpoint/resolver.js';
import { errorCode, errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { ServerAccess } from '../contract/engine-kind.js';
import { faulty, tlsFault } from '../contract/faults.js';
import type { NoReport } from '../http/web-client.js';

export interface SessionOptions extends ServerAccess {
  readonly timers: Timers;
}

/** Connects immediately. After a failure, close it and open another. */
export class Session {
  readonly #socket: Socket;
  readonly #timers: Timers;
  readonly #connection: Promise<Connection>;

  /** `onLost` is called when a connection that had logged in ends. */
  constructor(endpoint: Endpoint, options: SessionOptions, onLost: () => void) {
    this.#timers = options.timers;
    // For an IP address, the driver gives Node no host to verify the certificate against. Node then uses `_host`.
    this.#socket = Object.assign(connect({ ...targetOf(endpoint), noDelay: true }), { _host: endpoint.host });
    this.#socket.on('error', () => undefined);
    this.#connection = this.#logIn(endpoint, options, onLost);
  }

  /** Resolves with the rows as arrays. See `failureOf` for its errors. */
  query(sql: string, timeoutMs: number): Promise<unknown> {
    const work = this.#connection.then((connection) => send(connection, sql));
    return within({ timers: this.#timers, timeoutMs, work, onTimeout: () => Promise.reject(new Error('timed out')) });
  }

  /** Logs out if possible, because the server logs a warning for each aborted connection. */
  close(): void {
    void this.#connection.then((connection) => connection.end(() => undefined)).catch(() => undefined);
    this.#timers.after(0, () => this.#socket.destroy());
  }

  async #logIn({ host }: Endpoint, { auth, tls }: ServerAccess, onLost: () => void): Promise<Connection> {
    await once(this.#socket, 'connect');
    const { createConnection } = await import('mysql2');
    const ssl = tls && {
      ...(tls.ca === null ? {} : { ca: tls.ca }),
      ...(tls.cert === null || tls.key === null ? {} : { cert: tls.cert, key: tls.key }),
      rejectUnauthorized: tls.isVerified,
      verifyIdentity: tls.isVerified,
    };
    const connection = createConnection({
      stream: this.#socket,
      host,
      user: auth?.user ?? '',
      password: auth?.password ?? '',
      ...(ssl === null ? {} : { ssl }),
      flags: ['-LOCAL_FILES'],
      connectTimeout: 0,
      rowsAsArray: true,
      disableEval: true,
    });
    await once(
      connection.on('error', () => undefined),
      'connect',
    );
    // Otherwise SHOW may wait for replication, or fail outside the primary component.
    await send(connection, 'SET SESSION wsrep_sync_wait = 0');
    return connection.once('error', onLost);
  }
}

export function failureOf(error: unknown): NoReport {
  const code = errorCode(error);
  const known = FAILURES[code] ?? tlsFault(error);
  if (known !== null) return known;
  if (!(error instanceof Error) || ('errno' in error && error.errno === CONNECTION_KILLED)) return SILENT;
  if (code === 'HANDSHAKE_SSL_ERROR') {
    // The driver has overwritten the original code.
    const reason = 'reason' in error ? String(error.reason) : error.message;
    return faulty('tls-error', `the TLS handshake failed (${reason}): check its certificate, and groups[].tls`);
  }
  // Not `unhealthy`, for which `auto_restart` would restart every node: the account may be locked or expired.
  return 'sqlState' in error ? faulty('not-ready', `it rejects the monitor: ${errorMessage(error)}`) : SILENT;
}

export const NOT_GALERA = faulty('other-engine', 'it is not a Galera node: check wsrep_on and wsrep_provider');

/** Sent when a node stops or changes its component. The driver has no name for this MariaDB error. */
const CONNECTION_KILLED = 1927;
const SILENT: NoReport = { kind: 'silent' };
const DENIED = faulty('wrong-password', 'authentication failed: check auth, and whether the server requires tls');

const FAILURES: Readonly<Record<string, NoReport>> = {
  ECONNREFUSED: { kind: 'refused' },
  ER_SERVER_SHUTDOWN: SILENT,
  ER_QUERY_INTERRUPTED: SILENT,
  ER_ACCESS_DENIED_ERROR: DENIED,
  ER_ACCESS_DENIED_NO_PASSWORD_ERROR: DENIED,
  ER_UNKNOWN_SYSTEM_VARIABLE: NOT_GALERA,
  ER_HOST_NOT_PRIVILEGED: faulty('no-permission', 'it has no user for this host: create the user in auth'),
  ER_CON_COUNT_ERROR: faulty('not-ready', 'it accepts no new connections: raise max_connections'),
  ER_UNKNOWN_COM_ERROR: faulty('maintenance', 'it rejects all queries: check wsrep_reject_queries'),
  ER_SECURE_TRANSPORT_REQUIRED: faulty('tls-error', 'it requires TLS: set groups[].tls'),
  HANDSHAKE_NO_SSL_SUPPORT: faulty('tls-error', 'it does not offer TLS: set ssl_cert and ssl_key on the server'),
  AUTH_SWITCH_PLUGIN_ERROR: faulty('wrong-password', 'the user must be identified via mysql_native_password'),
};

function send(connection: Connection, sql: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    connection.query(sql, (error, rows) => (error === null ? resolve(rows) : reject(error)));
  });
}

// A thin wrapper around the `pg` driver, with SQL quoting.

import { Socket } from 'node:net';
import type { Client as PgClient, ClientConfig, Connection } from 'pg';
import type * as z from 'zod/mini';
import type { Address } from '../../../platform/endpoint/host-port.js';
import { targetOf, type Resolver, type Resolving } from '../../../platform/endpoint/resolver.js';
import { errorCode } from '../../../platform/errors.js';
import { createMutex } from '../../../platform/mutex.js';
import type { ServerAccess, Tls } from '../../contract/engine-kind.js';

/** All values are in text format. */
export type Row = Readonly<Record<string, string | null>>;

/** Connects immediately, and never reconnects. */
export interface Session {
  /** Rejects if the connection fails. */
  readonly ready: Promise<void>;
  /** Queries are serialized. Rejects with the server's or the socket's error. */
  query(sql: string): Promise<readonly Row[]>;
  /** Runs a query that returns a single JSON value, and validates it. */
  json<T>(sql: string, schema: z.ZodMiniType<T>): Promise<T>;
  /** A round trip to the backend without a statement, so nothing is logged or counted. */
  ping(): Promise<void>;
  /** Runs `COPY ... TO STDOUT`, and returns its output. */
  copyOut(sql: string): Promise<Buffer>;
  isOpen(): boolean;
  /** Rejects pending queries. */
  close(): void;
}

/** The role with which monitors and standbys log in. */
export interface Login extends Resolving {
  readonly user: string;
  /** A function is called at each login. During a rotation it yields two passwords, the preferred one first. */
  readonly password: string | (() => Promise<readonly string[]>);
  readonly tls: Tls | null;
  /** The source address, which `pg_hba.conf` must admit. By default the kernel chooses. */
  readonly localAddress?: string | undefined;
}

export interface SessionOptions extends Address, Login {
  readonly name: string;
  readonly database?: string;
  /** Also accepts replication commands, and is exempt from `max_connections`. */
  readonly isReplication?: boolean;
  /** Extra settings, as `-c name=value`. Null also omits the defaults, as PgBouncer requires. */
  readonly settings?: string | null;
  /** Wraps the socket's `connect` call, for peer authentication. */
  readonly asUser?: ((connect: () => void) => void) | undefined;
  /** Called when the server closes the connection. */
  readonly onLost?: () => void;
}

export function loginOf({ auth, tls }: ServerAccess, resolver: Resolver | undefined): Login {
  return {
    user: auth?.user ?? 'quorate',
    password: async () => auth?.passwords ?? [auth?.password ?? ''],
    tls,
    resolver,
  };
}

export async function passwordsOf({ password }: Login): Promise<readonly string[]> {
  return typeof password === 'string' ? [password] : await password();
}

export async function passwordOf(login: Login): Promise<string> {
  return (await passwordsOf(login))[0] ?? '';
}

/**
 * Keepalives free the connection slot of a dead peer. The `search_path` stops users from shadowing functions. A standby
 * refuses every query if the default isolation is serializable.
 */
const SETTINGS =
  '-c tcp_keepalives_idle=5 -c tcp_keepalives_interval=2 -c tcp_keepalives_count=3 -c tcp_user_timeout=15000 ' +
  '-c search_path=pg_catalog -c statement_timeout=0 -c lock_timeout=0 -c synchronous_commit=local ' +
  '-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed';

/**
 * Loads the driver on first use, because most monitors never need it. Later calls touch no file, so they work after the
 * process has dropped its privileges. An `import()` in another module would look for the file again.
 */
export function loadDriver(): Promise<{ readonly Client: typeof PgClient }> {
  return import('pg');
}

export function openSession(options: SessionOptions): Session {
  let socket = socketTo(options);
  const withLock = createMutex();
  let isOpen = true;
  const connecting = withEachPassword(options, async (password) => {
    const { Client } = await loadDriver();
    if (!isOpen) throw new Error('the connection was closed');
    socket.destroy();
    socket = socketTo(options);
    const client = new Client(configOf({ ...options, password }, socket));
    // The pending query also receives the error.
    client.on('error', () => undefined);
    await new Promise<void>((resolve, reject) => {
      const connect = (): void => void client.connect().then(() => resolve(), reject);
      if (options.asUser === undefined) connect();
      else options.asUser(connect);
    });
    client.once('end', () => {
      if (isOpen) options.onLost?.();
      isOpen = false;
    });
    return client;
  });
  const close = (): void => {
    isOpen = false;
    // Without a Terminate message, the server would log a lost connection.
    void connecting.then((client) => client.end()).catch(() => undefined);
    void Promise.resolve().then(() => socket.destroySoon());
    if (socket.connecting) socket.destroy();
  };
  const ready = connecting.then(() => undefined);
  ready.catch(close);
  const query = (sql: string): Promise<readonly Row[]> =>
    withLock(async () => [await (await connecting).query<Row>(sql)].flat().at(-1)?.rows ?? []);
  return {
    ready,
    query,
    json: async (sql, schema) => schema.parse(JSON.parse(firstValue(await query(sql)) ?? 'null')),
    ping: () => withLock(async () => ping(await connecting)),
    copyOut: (sql) => withLock(async () => copyOut(await connecting, sql)),
    isOpen: () => isOpen,
    close,
  };
}

/** What PostgreSQL and PgBouncer report for a wrong password. */
const REJECTIONS = ['28P01', '08P01'];

/** A role has one password. The first is tried once more, because the role may have got it between two attempts. */
async function withEachPassword<T>(login: Login, logIn: (password: string) => Promise<T>): Promise<T> {
  const passwords = await passwordsOf(login);
  for (const password of passwords.length > 1 ? passwords : []) {
    try {
      return await logIn(password);
    } catch (error) {
      if (!REJECTIONS.includes(errorCode(error))) throw error;
    }
  }
  return logIn(passwords[0] ?? '');
}

/** The driver has no option for the resolver or the local address. It calls `connect(port, host)`. */
function socketTo(options: SessionOptions): Socket {
  const socket = new Socket();
  if (options.host.startsWith('/')) return socket;
  const connect = socket.connect.bind(socket);
  return Object.assign(socket, { connect: () => connect(targetOf(options)) });
}

/** The server responds to Sync with ReadyForQuery. */
function ping(client: PgClient): Promise<void> {
  return new Promise((resolve, reject) => {
    const submit = (connection: Connection): void => connection.sync();
    client.query({ submit, handleReadyForQuery: () => resolve(), handleError: reject });
  });
}

async function copyOut(client: PgClient, sql: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  // The driver reuses the chunk's buffer.
  const keep = ({ chunk }: { chunk: Buffer }): void => void chunks.push(Buffer.from(chunk));
  client.connection.on('copyData', keep);
  await client.query(sql).finally(() => client.connection.off('copyData', keep));
  return Buffer.concat(chunks);
}

function configOf(options: SessionOptions, socket: Socket): ClientConfig & { replication?: string } {
  const { host, port, user, tls, name, database = 'postgres', settings = '' } = options;
  const pem = { ca: tls?.ca ?? undefined, cert: tls?.cert ?? undefined, key: tls?.key ?? undefined };
  return {
    host,
    port,
    user,
    database,
    password: () => passwordOf(options),
    application_name: name,
    ssl: tls === null ? false : { ...pem, host, rejectUnauthorized: tls.isVerified },
    stream: () => socket,
    // Detects a connection that the server has lost during a long query.
    keepAlive: true,
    keepAliveInitialDelayMillis: 5000,
    types: { getTypeParser: () => (value: string) => value },
    ...(settings === null ? {} : { options: `${SETTINGS} ${settings}` }),
    ...(options.isReplication === true ? { replication: 'database' } : {}),
  };
}

/** The first value of the first row; null when there is none. */
export function firstValue(rows: readonly Row[]): string | null {
  return Object.values(rows[0] ?? {})[0] ?? null;
}

/** Quotes a string literal, independently of `standard_conforming_strings`. */
export function literal(value: string): string {
  return `E'${value.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
}

/** Quotes an SQL identifier. */
export function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The first value of each row. */
export async function listOf(session: Session, query: string): Promise<readonly string[]> {
  return (await session.query(query)).map((row) => firstValue([row]) ?? '');
}

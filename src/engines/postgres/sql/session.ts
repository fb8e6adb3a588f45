import { Socket } from 'node:net';
import type { Client as PgClient, ClientConfig, Connection } from 'pg';
import type * as z from 'zod/mini';
import type { Address } from '../../../platform/endpoint/host-port.js';
import { createMutex } from '../../../platform/mutex.js';
import type { ServerAccess, Tls } from '../../contract/engine-kind.js';

/** One row of an answer; every value is text. */
export type Row = Readonly<Record<string, string | null>>;

/** A connection to PostgreSQL. It is made at once, and never made again. */
export interface Session {
  /** Rejects when the connection could not be made. */
  readonly ready: Promise<void>;
  /** Runs one statement after the other. Rejects with the error of the server or of the socket. */
  query(sql: string): Promise<readonly Row[]>;
  /** Runs a query whose only value is JSON of this shape. */
  json<T>(sql: string, shape: z.ZodMiniType<T>): Promise<T>;
  /** Resolves when the process of this session has answered. It runs no statement, so the server logs and counts none. */
  ping(): Promise<void>;
  /** Runs `COPY ... TO STDOUT`, and gives all that it has sent. */
  copyOut(sql: string): Promise<Buffer>;
  isOpen(): boolean;
  /** Queries that are under way are rejected. */
  close(): void;
}

/** The role with which monitors and standbys log in. */
export interface Login {
  readonly user: string;
  readonly password: string;
  readonly tls: Tls | null;
  /** The address from which it connects, which `pg_hba.conf` must admit. Absent: the kernel chooses. */
  readonly localAddress?: string | undefined;
}

export interface SessionOptions extends Address, Login {
  readonly name: string;
  readonly database?: string;
  /** Such a connection also takes commands of replication. It is not refused when clients have used up `max_connections`. */
  readonly isReplication?: boolean;
  /** Settings for this connection, as `-c name=value`. Null: none at all, for programs that only resemble PostgreSQL. */
  readonly settings?: string | null;
  /** Wraps the moment in which the socket is connected. */
  readonly asUser?: ((connect: () => void) => void) | undefined;
  /** The other side has closed the connection. */
  readonly onLost?: () => void;
}

/** The login of a group. */
export function loginOf({ auth, tls }: ServerAccess): Login {
  return { user: auth?.user ?? 'quorate', password: auth?.password ?? '', tls };
}

/** The server ends a connection whose other end has vanished, and so frees its place. Users cannot replace our functions. */
const SETTINGS =
  '-c tcp_keepalives_idle=5 -c tcp_keepalives_interval=2 -c tcp_keepalives_count=3 -c tcp_user_timeout=15000 ' +
  '-c search_path=pg_catalog -c statement_timeout=0 -c default_transaction_read_only=off -c synchronous_commit=local';

/** Begins to connect. The driver is loaded only now: most monitors never need it. */
export function openSession(options: SessionOptions): Session {
  const socket = socketFrom(options.localAddress);
  const inTurn = createMutex();
  let isOpen = true;
  const connecting = import('pg').then(async ({ Client }) => {
    if (!isOpen) throw new Error('the connection was closed');
    const client = new Client(configOf(options, socket));
    // The query that is under way gets the error, too.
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
    // Without this last message the server would log a lost client.
    void connecting.then((client) => client.end()).catch(() => undefined);
    void Promise.resolve().then(() => socket.destroySoon());
    if (socket.connecting) socket.destroy();
  };
  const ready = connecting.then(() => undefined);
  ready.catch(close);
  const query = (sql: string): Promise<readonly Row[]> =>
    inTurn(async () => [await (await connecting).query<Row>(sql)].flat().at(-1)?.rows ?? []);
  return {
    ready,
    query,
    json: async (sql, shape) => shape.parse(JSON.parse(firstValue(await query(sql)) ?? 'null')),
    ping: () => inTurn(async () => ping(await connecting)),
    copyOut: (sql) => inTurn(async () => copyOut(await connecting, sql)),
    isOpen: () => isOpen,
    close,
  };
}

/** The driver has no option for the local address. It calls `connect(port, host)`. */
function socketFrom(localAddress: string | undefined): Socket {
  const socket = new Socket();
  if (localAddress === undefined) return socket;
  const connect = socket.connect.bind(socket);
  return Object.assign(socket, { connect: (port: number, host: string) => connect({ port, host, localAddress }) });
}

/** The server answers the message Sync with ReadyForQuery. */
function ping(client: PgClient): Promise<void> {
  return new Promise((resolve, reject) => {
    const submit = (connection: Connection): void => connection.sync();
    client.query({ submit, handleReadyForQuery: () => resolve(), handleError: reject });
  });
}

async function copyOut(client: PgClient, sql: string): Promise<Buffer> {
  const chunks: Buffer[] = [];
  // The driver uses the memory of a chunk again.
  const keep = ({ chunk }: { chunk: Buffer }): void => void chunks.push(Buffer.from(chunk));
  client.connection.on('copyData', keep);
  await client.query(sql).finally(() => client.connection.off('copyData', keep));
  return Buffer.concat(chunks);
}

function configOf(options: SessionOptions, socket: Socket): ClientConfig & { replication?: string } {
  const { host, port, user, password, tls, name, database = 'postgres', settings = '' } = options;
  const pem = { ca: tls?.ca ?? undefined, cert: tls?.cert ?? undefined, key: tls?.key ?? undefined };
  return {
    host,
    port,
    user,
    database,
    password: () => password,
    application_name: name,
    ssl: tls === null ? false : { ...pem, host, rejectUnauthorized: tls.isVerified },
    stream: () => socket,
    // A query may take long, and the server may forget the connection meanwhile.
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

/** A text as a constant of SQL, whatever `standard_conforming_strings` is. */
export function literal(value: string): string {
  return `E'${value.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
}

/** A name as an identifier of SQL. */
export function identifier(name: string): string {
  return `"${name.replaceAll('"', '""')}"`;
}

/** The first value of each row. */
export async function listOf(session: Session, query: string): Promise<readonly string[]> {
  return (await session.query(query)).map((row) => firstValue([row]) ?? '');
}

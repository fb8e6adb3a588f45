// The HTTP listener of a monitor. Connections are bounded in number, size and duration, and even malformed input gets a
// JSON error.

import { createServer, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { PatroniPort } from '../../config/config.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import { ConnectionLimits, shareOf } from '../../net/client-limits/connection-limits.js';
import { AppError, errorCode, errorMessage } from '../../platform/errors.js';
import type { TlsAcceptor } from '../../net/tls/acceptor.js';
import { errorAnswer } from '../../api/error.js';
import { createApp, createPatroniApp, refuseRequest, type AppOptions } from './app.js';
import { HttpConnection } from './connection.js';
import { PendingConnections, ReplayCache } from './replay-cache.js';

export interface HttpServerOptions extends AppOptions {
  readonly host: string;
  /** 0 selects a free port; see `HttpServer.port`. */
  readonly port: number;
  /** Omit for plain HTTP. */
  readonly tls?: Pick<TlsAcceptor, 'accept'>;
  readonly limits: ClientLimits;
  /** The file descriptors that the groups do not need. */
  readonly spareDescriptors?: () => number;
  readonly tcp: Tcp;
  /** Makes this a port that serves only Patroni's health checks. */
  readonly patroni?: PatroniPort;
}

export interface HttpServer {
  /** Rejects with AppError E_PORT_IN_USE or E_LISTEN. */
  listen(): Promise<void>;
  /** Closes all connections and releases the port. */
  close(): Promise<void>;
  /** The bound port, or the configured one before `listen`. */
  readonly port: number;
}

export function createHttpServer(given: HttpServerOptions): HttpServer {
  const { host, port, tcp, ...options } = given;
  const app = options.patroni === undefined ? createApp(options) : createPatroniApp(options, options.patroni);
  const server = createServer({ ...LIMITS, noDelay: false, requireHostHeader: false }, app);
  server.maxHeadersCount = 64;
  const closeConnections = interceptConnections(server, given);
  server.on('request', ({ socket }, response) => {
    if (socket instanceof HttpConnection) socket.response = response;
  });
  server.on('clientError', (cause, socket) => handleClientError(cause, socket, options.limits));
  server.on('connect', (_request, socket) => refuse(socket, NOT_A_PROXY));
  server.on('checkExpectation', (_request, response) => refuseRequest(response, 417, 'unsupported Expect header'));
  server.on('error', (err) => {
    if (server.listening) options.log.error({ err }, 'http server failed');
  });
  return {
    listen: () =>
      tcp.listen(server, { host, port }).catch((cause: unknown) => {
        throw listenError(cause, given);
      }),
    close: () => close(server, closeConnections),
    get port() {
      const address = server.address();
      return typeof address === 'object' && address !== null ? address.port : port;
    },
  };
}

const LIMITS = {
  maxHeaderSize: 8192,
  headersTimeout: 3000,
  requestTimeout: 5000,
  keepAliveTimeout: 5000,
  connectionsCheckingInterval: 500,
} as const;
const CONNECTION_LIMITS = { max: 512, maxPerSender: 64, maxBufferedBytes: 16 * 1_048_576 };

/** Puts the replay cache and the client limits in front of Node's listener. The result closes all connections. */
function interceptConnections(
  server: Server,
  { scheduler, limits, timers, tls, spareDescriptors }: Omit<HttpServerOptions, 'host' | 'port'>,
): () => void {
  const connectionLimits = new ConnectionLimits({
    ...CONNECTION_LIMITS,
    room: shareOf(spareDescriptors, 'http'),
    onFull: (limit, sender) => limits.reach(limit, sender),
  });
  const listeners = server.listeners('connection');
  server.removeAllListeners('connection');
  const connections = new Set<HttpConnection>();
  const replayCache = new ReplayCache(() => timers.nowMs());
  const admit = (socket: Socket, firstBytes: Buffer | null): void => {
    const connection = new HttpConnection({ socket, scheduler, connectionLimits, limits, timers, replayCache });
    if (!connectionLimits.admit(connection)) return void connection.destroy();
    connections.add(connection);
    connection.on('close', () => {
      connections.delete(connection);
      connectionLimits.release(connection);
    });
    for (const listener of listeners) listener.call(server, connection);
    if (firstBytes !== null) connection.receive(firstBytes);
  };
  const pending = new PendingConnections({ replayCache, timers, admit });
  const accept = (socket: Socket): void => pending.add(socket);
  server.on('connection', (socket: Socket) => (tls === undefined ? accept(socket) : tls.accept(socket, accept)));
  return () => {
    pending.close();
    for (const connection of connections) connection.destroy();
  };
}

function listenError(cause: unknown, { host, port }: HttpServerOptions): AppError {
  if (errorCode(cause) === 'EADDRINUSE') {
    return new AppError('E_PORT_IN_USE', `HTTP port in use: ${joinAddress(host, port)}`, {
      hint: 'Stop the program that is using the port, or change http_port.',
      cause,
    });
  }
  return new AppError('E_LISTEN', `cannot listen for HTTP on ${joinAddress(host, port)}: ${errorMessage(cause)}`, {
    hint: 'The address must belong to this host.',
    cause,
  });
}

function close(server: Server, closeConnections: () => void): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    closeConnections();
  });
}

type Rejection = readonly [status: string, problem: string];

const TOO_BUSY: Rejection = ['503 Service Unavailable', 'this monitor was too busy to read the request; try again'];
const MALFORMED: Rejection = ['400 Bad Request', 'malformed HTTP request'];
const NOT_A_PROXY: Rejection = ['400 Bad Request', 'this is not a proxy'];
const REJECTIONS: Readonly<Record<string, Rejection>> = {
  HPE_HEADER_OVERFLOW: ['431 Request Header Fields Too Large', 'the headers are larger than 8 KiB'],
  ERR_HTTP_REQUEST_TIMEOUT: ['408 Request Timeout', 'timed out waiting for the request'],
};

/**
 * Rejects malformed or incomplete input, and closes the connection. A request can also time out because this monitor was
 * too busy to read it, which does not count against the client.
 */
function handleClientError(error: Error, socket: Duplex, limits: ClientLimits): void {
  const code = errorCode(error);
  const connection = code === 'ERR_HTTP_REQUEST_TIMEOUT' && socket instanceof HttpConnection ? socket : null;
  const wasTooBusy = connection?.hasQueuedInput() === true;
  if (connection !== null && !wasTooBusy) limits.reach('unfinished_request', connection.sender);
  if (code === 'HPE_HEADER_OVERFLOW' && socket instanceof HttpConnection) limits.reach('request_size', socket.sender);
  if (code === 'ECONNRESET' || !socket.writable) return void socket.destroy();
  refuse(socket, wasTooBusy ? TOO_BUSY : (REJECTIONS[code] ?? MALFORMED));
}

function refuse(socket: Duplex, rejection: Rejection): void {
  // After CONNECT, Node no longer listens for errors on the socket.
  socket.on('error', () => socket.destroy());
  const [status, problem] = rejection;
  const { document } = errorAnswer(new AppError(rejection === TOO_BUSY ? 'E_BUSY' : 'E_USAGE', problem));
  const body = JSON.stringify(document);
  const head = [`HTTP/1.1 ${status}`, 'Connection: close', 'Content-Type: application/json'];
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  socket.end(`${[...head, length].join('\r\n')}\r\n\r\n${body}`, () => socket.destroy());
}

import { createServer, type Server } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import { ConnectionLimits } from '../../net/client-limits/connection-limits.js';
import { AppError } from '../../platform/errors.js';
import type { TlsAcceptor } from '../../net/tls/acceptor.js';
import { errorAnswer } from '../../api/error.js';
import { createApp, refuseRequest, type AppOptions } from './app.js';
import { createArrivals } from './gate/arrivals.js';
import { Gate } from './gate/gate.js';
import { createRepeatedAnswers } from './gate/repeated-answers.js';

export interface HttpServerOptions extends Omit<AppOptions, 'nowUnixMs'> {
  readonly host: string;
  /** 0 lets the system choose; see `port` of the result. */
  readonly port: number;
  /** Without it: plain HTTP. */
  readonly tls?: Pick<TlsAcceptor, 'accept'>;
  readonly limits: ClientLimits;
  readonly nowUnixMs?: () => number;
}

/** The HTTP port of a monitor on one address. */
export interface HttpServer {
  /** Rejects with AppError E_PORT_IN_USE or E_LISTEN. */
  listen(): Promise<void>;
  /** Cuts every connection and frees the port. */
  close(): Promise<void>;
  /** The port in use; the configured one before `listen`. */
  readonly port: number;
}

/** The HTTP port of a monitor (docs/reference/http.md). Every connection is bounded in size, number and time. */
export function createHttpServer({ host, port, nowUnixMs = Date.now, ...options }: HttpServerOptions): HttpServer {
  const server = createServer(
    { ...LIMITS, noDelay: false, requireHostHeader: false },
    createApp({ ...options, nowUnixMs }),
  );
  server.maxHeadersCount = 64;
  const cutAll = letInBehindGates(server, options);
  server.on('clientError', (cause, socket) => answerGarbage(cause, socket, options.limits));
  server.on('connect', (_request, socket) => refuse(socket, NO_PROXY));
  server.on('checkExpectation', (_request, response) =>
    refuseRequest(response, 417, 'the header Expect is not understood'),
  );
  server.on('error', (err) => {
    if (server.listening) options.log.error({ err }, 'http server failed');
  });
  return {
    listen: () => listen(server, host, port),
    close: () => close(server, cutAll),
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

type Reception = Pick<HttpServerOptions, 'scheduler' | 'limits' | 'timers' | 'tls'>;

/** Puts a gate and a limit of connections before Node's own listener. Returns a function that cuts all connections. */
function letInBehindGates(server: Server, { scheduler, limits, timers, tls }: Reception): () => void {
  const connectionLimits = new ConnectionLimits({
    ...CONNECTION_LIMITS,
    onFull: (limit, sender) => limits.reach(limit, sender),
  });
  const serve = server.listeners('connection');
  server.removeAllListeners('connection');
  const gates = new Set<Gate>();
  const answers = createRepeatedAnswers(() => timers.nowMs());
  const admit = (socket: Socket, firstBytes: Buffer | null): void => {
    const gate = new Gate({ socket, scheduler, connectionLimits, limits, timers, answers });
    if (!connectionLimits.admit(gate)) return void gate.destroy();
    gates.add(gate);
    gate.on('close', () => {
      gates.delete(gate);
      connectionLimits.release(gate);
    });
    for (const listener of serve) listener.call(server, gate);
    if (firstBytes !== null) gate.hold(firstBytes);
  };
  const arrivals = createArrivals({ answers, timers, admit });
  const arrive = (socket: Socket): void => arrivals.add(socket);
  server.on('connection', (socket: Socket) => (tls === undefined ? arrive(socket) : tls.accept(socket, arrive)));
  return () => {
    arrivals.close();
    for (const gate of gates) gate.destroy();
  };
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const fail = (cause: Error) => reject(listenError(cause, host, port));
    server.once('error', fail);
    server.listen({ host, port }, () => {
      server.off('error', fail);
      resolve();
    });
  });
}

function listenError(cause: Error, host: string, port: number): AppError {
  const isTaken = 'code' in cause && cause.code === 'EADDRINUSE';
  if (isTaken) {
    return new AppError('E_PORT_IN_USE', `HTTP port in use: ${joinAddress(host, port)}`, {
      hint: 'Stop the program that listens there, or choose another http_port.',
      cause,
    });
  }
  return new AppError('E_LISTEN', `cannot listen for HTTP on ${joinAddress(host, port)}: ${cause.message}`, {
    hint: 'The address must be one of this host.',
    cause,
  });
}

function close(server: Server, cutAll: () => void): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
    cutAll();
  });
}

type Garbage = readonly [status: string, problem: string];

const UNREAD: Garbage = ['503 Service Unavailable', 'this monitor had no time to read the request; repeat it'];
const NO_HTTP: Garbage = ['400 Bad Request', 'this is not a valid HTTP request'];
const NO_PROXY: Garbage = ['400 Bad Request', 'this is not a proxy'];
const GARBAGE: Readonly<Record<string, Garbage>> = {
  HPE_HEADER_OVERFLOW: ['431 Request Header Fields Too Large', 'the headers are larger than 8 KiB'],
  ERR_HTTP_REQUEST_TIMEOUT: ['408 Request Timeout', 'the request was not complete in time'],
};

/**
 * Answers input that is not HTTP, or never complete, with a short error, and closes the connection. A request can also
 * be late because this monitor had no time to read it: that is not the fault of the client.
 */
function answerGarbage(error: Error, socket: Duplex, limits: ClientLimits): void {
  const code = 'code' in error ? error.code : null;
  const gate = code === 'ERR_HTTP_REQUEST_TIMEOUT' && socket instanceof Gate ? socket : null;
  const isUnread = gate?.hasToWait() === true;
  if (gate !== null && !isUnread) limits.reach('unfinished_request', gate.sender);
  if (code === 'HPE_HEADER_OVERFLOW' && socket instanceof Gate) limits.reach('request_size', socket.sender);
  if (code === 'ECONNRESET' || !socket.writable) return void socket.destroy();
  refuse(socket, isUnread ? UNREAD : (GARBAGE[String(code)] ?? NO_HTTP));
}

function refuse(socket: Duplex, garbage: Garbage): void {
  // After CONNECT, Node no longer listens for errors of the socket.
  socket.on('error', () => socket.destroy());
  const [status, problem] = garbage;
  const { document } = errorAnswer(new AppError(garbage === UNREAD ? 'E_BUSY' : 'E_USAGE', problem));
  const body = JSON.stringify(document);
  const head = [`HTTP/1.1 ${status}`, 'Connection: close', 'Content-Type: application/json'];
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  socket.end(`${[...head, length].join('\r\n')}\r\n\r\n${body}`, () => socket.destroy());
}

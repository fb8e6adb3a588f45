// Terminates TLS for incoming connections. Handshakes are expensive and precede authentication, so their number,
// duration and CPU time are all limited.

import type { Socket } from 'node:net';
import { TLSSocket, type SecureContext } from 'node:tls';
import type { ClientLimits } from '../client-limits/limits.js';
import { ConnectionLimits, type LimitedConnection } from '../client-limits/connection-limits.js';
import { plainAddress, senderOf } from '../client-limits/sender.js';
import type { Scheduler, SchedulerOptions } from '../client-limits/scheduler.js';
import { HandshakeScheduler } from './handshake-scheduler.js';
import type { MonitorTls } from './monitor-tls.js';
import { ThrottledStream } from './throttled-stream.js';

export interface TlsAcceptorOptions extends Pick<SchedulerOptions, 'timers' | 'processorMs'> {
  readonly tls: Pick<MonitorTls, 'settings' | 'context'>;
  readonly limits: ClientLimits;
  /** Schedules decryption after the handshake. */
  readonly scheduler: Scheduler;
  readonly isPeerHost: (host: string) => boolean;
  /** Lowers the limit on pending connections if file descriptors are scarce. */
  readonly room?: () => number;
}

/** The record type that opens every TLS connection (RFC 8446, 5.1). No plaintext request starts with this byte. */
const HANDSHAKE = 22;
/** How a monitor opens a link. The RESP port hands such a connection over, and the link then starts its own TLS. */
const LINK = '*3\r\n$7\r\nQUORATE\r\n$4\r\nLINK\r\n';
const TIMEOUT_MS = 10_000;
const MAX_PENDING = 1000;

interface Pool {
  readonly connectionLimits: ConnectionLimits;
  readonly handshakes: HandshakeScheduler;
}

export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #waiting = new Set<Socket>();
  /** Separate pools keep unauthenticated clients from starving peers. */
  readonly #pools: { readonly peers: Pool; readonly clients: Pool };

  constructor(options: TlsAcceptorOptions) {
    this.#options = options;
    this.#pools = { peers: createPool(options), clients: createPool(options) };
  }

  /**
   * Calls `next` once the handshake is complete, or once the connection is known to be permitted plaintext. A port for
   * health checks always permits that.
   */
  accept(socket: Socket, next: (socket: Socket) => void, port?: 'resp' | 'health'): void {
    const { tls, scheduler, isPeerHost } = this.#options;
    const secureContext = tls.context(port === 'resp' ? port : undefined);
    if (secureContext === null) return next(socket);
    const acceptsPlain = port === 'health' || tls.settings()?.acceptsPlain === true;
    const isPeer = (): boolean => isPeerHost(plainAddress(socket.remoteAddress));
    const { connectionLimits, handshakes } = isPeer() ? this.#pools.peers : this.#pools.clients;
    // A TLS client speaks at once, so one that is still silent is an idle plaintext client, as in a connection pool.
    const release = this.#admit(socket, connectionLimits, () => {
      if (!acceptsPlain || socket.bytesRead > 0) return false;
      decide(Buffer.alloc(0));
      return true;
    });
    const pass = (decided: Socket): void => {
      release();
      next(decided);
    };
    // A health check connects, and leaves without a word.
    const close = (): void => void socket.destroy();
    const decide = (first: Buffer): void => {
      socket.off('data', decide).off('end', close);
      const isLink = port === 'resp' && first.toString('latin1', 0, LINK.length) === LINK;
      if (isLink || (acceptsPlain && first[0] !== HANDSHAKE)) passPlain(socket, first, pass);
      else startHandshake({ socket, secureContext, handshakes, scheduler, isPeer, pass }).receive(first);
    };
    socket.on('data', decide).on('end', close);
  }

  /** Destroys the pending connections. */
  close(): void {
    for (const socket of this.#waiting) socket.destroy();
    for (const { handshakes } of Object.values(this.#pools)) handshakes.close();
  }

  /**
   * Subjects a pending connection to the limit and the timeout, until the returned function is called. `rescue` may take
   * the connection over at the timeout.
   */
  #admit(socket: Socket, connectionLimits: ConnectionLimits, rescue: () => boolean): () => void {
    const { timers, limits } = this.#options;
    const sinceMs = timers.nowMs();
    const cancel = timers.after(TIMEOUT_MS, () => {
      if (rescue()) return;
      limits.reach('unfinished_request', connection.sender);
      socket.destroy();
    });
    const release = (): void => {
      cancel();
      this.#waiting.delete(socket);
      connectionLimits.release(connection);
    };
    const evict = (): void => {
      release();
      socket.destroy();
    };
    const connection: LimitedConnection = { sender: senderOf(socket), lastActiveMs: () => sinceMs, evict };
    connectionLimits.admit(connection);
    this.#waiting.add(socket);
    socket.on('error', ignore).once('close', release);
    return release;
  }
}

function createPool(options: TlsAcceptorOptions): Pool {
  const { limits } = options;
  return {
    connectionLimits: new ConnectionLimits({
      max: MAX_PENDING,
      room: options.room,
      maxPerSender: MAX_PENDING,
      onFull: (_, sender) => limits.reach('handshakes', sender),
    }),
    handshakes: new HandshakeScheduler({ ...options, onThrottled: (sender) => limits.reach('time', sender) }),
  };
}

function passPlain(socket: Socket, first: Buffer, pass: (socket: Socket) => void): void {
  socket.pause().unshift(first);
  pass(socket);
  socket.resume();
}

interface Handshake {
  readonly socket: Socket;
  readonly secureContext: SecureContext;
  readonly handshakes: HandshakeScheduler;
  /** Records can be expensive after the handshake too. Peers bypass this scheduler. */
  readonly scheduler: Scheduler;
  readonly isPeer: () => boolean;
  readonly pass: (secured: Socket) => void;
}

function startHandshake({ socket, secureContext, handshakes, scheduler, isPeer, pass }: Handshake): ThrottledStream {
  const sender = senderOf(socket);
  const { allowHalfOpen } = socket;
  let state: 'new' | 'begun' | 'complete' = 'new';
  const schedule = (run: () => boolean): void => {
    if (state !== 'complete') handshakes.schedule(sender, run, state === 'begun');
    else if (isPeer()) while (run());
    else scheduler.schedule(sender, run);
  };
  const begin = (): void => {
    state = 'begun';
    const secured = serve(stream, socket, secureContext);
    secured.allowHalfOpen = allowHalfOpen;
    secured.once('secure', () => {
      state = 'complete';
      pass(secured);
    });
  };
  const stream = new ThrottledStream({ socket, schedule, begin });
  return stream;
}

/** A TLSSocket over a plain stream inherits neither errors nor addresses, so both are forwarded here. */
function serve(stream: ThrottledStream, socket: Socket, secureContext: SecureContext): TLSSocket {
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  const secured = new TLSSocket(stream, { isServer: true, secureContext });
  secured.on('error', ignore);
  socket.on('error', (cause) => secured.destroy(cause));
  for (const [name, value] of Object.entries({ remoteAddress, remotePort, localAddress, localPort })) {
    Object.defineProperty(secured, name, { value });
  }
  return secured;
}

/** A pending connection is destroyed on error, and there is nobody to notify. */
function ignore(): void {
  return undefined;
}

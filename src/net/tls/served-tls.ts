import type { Socket } from 'node:net';
import { TLSSocket, type SecureContext } from 'node:tls';
import type { ClientLimits } from '../client-limits/limits.js';
import { createPlaces, type Guest, type Places } from '../client-limits/places.js';
import { plainAddress, senderOf } from '../client-limits/sender.js';
import type { Turns, TurnsOptions } from '../client-limits/turns.js';
import { createHandshakeTurns, type HandshakeTurns } from './handshake-turns.js';
import type { MonitorTls } from './monitor-tls.js';
import { RecordGate } from './record-gate.js';

export interface ServedTlsOptions extends Pick<TurnsOptions, 'timers' | 'processorMs'> {
  readonly tls: Pick<MonitorTls, 'settings' | 'context'>;
  readonly limits: ClientLimits;
  /** For what clients send after the handshake. */
  readonly turns: Turns;
  /** Whether another monitor has this address. */
  readonly isPeerHost: (host: string) => boolean;
}

/** TLS for the clients of both ports. A handshake costs much time, so each address only gets its share of it. */
export interface ServedTls {
  /** Passes the connection on when its handshake is complete, or when it is clear that the client speaks no TLS. */
  accept(socket: Socket, next: (socket: Socket) => void): void;
  /** Ends the connections that were not passed on yet. */
  close(): void;
}

/** First byte of a TLS connection (RFC 8446, 5.1: a record of type handshake). No request of ours begins with it. */
const HANDSHAKE = 22;
/** After this time a connection must have been passed on. */
const TIMEOUT_MS = 10_000;
/** Most connections that were not passed on yet. Beyond this, the address with the most of them loses its oldest one. */
const MAX = 1000;

/** Changes nothing while the monitor has no TLS. */
export function createServedTls(options: ServedTlsOptions): ServedTls {
  return new LimitedTls(options);
}

/** The limits for connections that were not passed on yet. */
interface Room {
  readonly places: Places;
  readonly handshakes: HandshakeTurns;
}

class LimitedTls implements ServedTls {
  readonly #options: ServedTlsOptions;
  readonly #waiting = new Set<Socket>();
  /** Strangers take nothing from other monitors. */
  readonly #rooms: { readonly peers: Room; readonly strangers: Room };

  constructor(options: ServedTlsOptions) {
    this.#options = options;
    this.#rooms = { peers: createRoom(options), strangers: createRoom(options) };
  }

  accept(socket: Socket, next: (socket: Socket) => void): void {
    const { tls, turns, isPeerHost } = this.#options;
    const secureContext = tls.context();
    if (secureContext === null) return next(socket);
    const acceptsPlain = tls.settings()?.acceptsPlain === true;
    const isPeer = (): boolean => isPeerHost(plainAddress(socket.remoteAddress));
    const { places, handshakes } = isPeer() ? this.#rooms.peers : this.#rooms.strangers;
    const leave = this.#enter(socket, places);
    const pass = (decided: Socket): void => {
      leave();
      next(decided);
    };
    socket.once('data', (first: Buffer) => {
      if (acceptsPlain && first[0] !== HANDSHAKE) passPlain(socket, first, pass);
      else shakeHands({ socket, secureContext, handshakes, turns, isPeer, pass }).receive(first);
    });
  }

  close(): void {
    for (const socket of this.#waiting) socket.destroy();
    for (const { handshakes } of Object.values(this.#rooms)) handshakes.close();
  }

  /** Limits how many connections wait, and how long. The returned function ends this. */
  #enter(socket: Socket, places: Places): () => void {
    const { timers, limits } = this.#options;
    const sinceMs = timers.nowMs();
    const cancel = timers.after(TIMEOUT_MS, () => {
      limits.reach('unfinished_request', guest.sender);
      socket.destroy();
    });
    const leave = (): void => {
      cancel();
      this.#waiting.delete(socket);
      places.leave(guest);
    };
    const giveWay = (): void => {
      leave();
      socket.destroy();
    };
    const guest: Guest = { sender: senderOf(socket), usefulAtMs: () => sinceMs, giveWay };
    places.enter(guest);
    this.#waiting.add(socket);
    socket.on('error', ignore).once('close', leave);
    return leave;
  }
}

function createRoom(options: ServedTlsOptions): Room {
  const { limits } = options;
  return {
    places: createPlaces({
      most: MAX,
      maxOfOneSender: MAX,
      onFull: (_, sender) => limits.reach('handshakes', sender),
    }),
    handshakes: createHandshakeTurns({ ...options, onGreedy: (sender) => limits.reach('time', sender) }),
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
  readonly handshakes: HandshakeTurns;
  /** For what the client sends later, because also that can cost much time. Links between monitors must not wait. */
  readonly turns: Turns;
  readonly isPeer: () => boolean;
  /** For the encrypted connection. */
  readonly pass: (secured: Socket) => void;
}

function shakeHands({ socket, secureContext, handshakes, turns, isPeer, pass }: Handshake): RecordGate {
  const sender = senderOf(socket);
  const { allowHalfOpen } = socket;
  let state: 'new' | 'begun' | 'complete' = 'new';
  const waitForTurn = (run: () => boolean): void => {
    if (state !== 'complete') handshakes.take(sender, run, state === 'begun');
    else if (isPeer()) while (run());
    else turns.take(sender, run);
  };
  const begin = (): void => {
    state = 'begun';
    const secured = serve(gate, socket, secureContext);
    secured.allowHalfOpen = allowHalfOpen;
    secured.once('secure', () => {
      state = 'complete';
      pass(secured);
    });
  };
  const gate = new RecordGate({ socket, waitForTurn, begin });
  return gate;
}

/** TLS on a stream that is no socket: it learns errors and addresses only here. */
function serve(gate: RecordGate, socket: Socket, secureContext: SecureContext): TLSSocket {
  const { remoteAddress, remotePort, localAddress, localPort } = socket;
  const secured = new TLSSocket(gate, { isServer: true, secureContext });
  secured.on('error', ignore);
  socket.on('error', (cause) => secured.destroy(cause));
  for (const [name, value] of Object.entries({ remoteAddress, remotePort, localAddress, localPort })) {
    Object.defineProperty(secured, name, { value });
  }
  return secured;
}

/** A connection that fails before it is passed on is destroyed anyway. */
function ignore(): void {
  return undefined;
}

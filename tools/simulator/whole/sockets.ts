// TCP on the simulated network. A connection delivers in order, and retransmits while the network is cut.

import type { Server, Socket, TcpNetConnectOpts } from 'node:net';
import { Duplex } from 'node:stream';
import type { Tcp } from '../../../src/platform/endpoint/tcp.js';
import type { Network } from '../model/network.js';
import { addressOf, hostNumberOf } from './addresses.js';
import type { SimulatedProcess } from './process.js';
import type { VirtualClock } from './virtual-clock.js';

/** The shortest retransmission timeout of Linux. */
const RETRANSMIT_MS = 200;
/** A sender gives up after this time, which is longer than any timeout of Quorate. */
const GIVE_UP_MS = 120_000;
const FIRST_EPHEMERAL_PORT = 32_768;

export class Sockets {
  readonly #medium: Medium;
  /** By `N:PORT`. */
  readonly #listeners = new Map<string, { readonly server: Server; readonly owner: SimulatedProcess }>();
  #nextPort = FIRST_EPHEMERAL_PORT;

  constructor(medium: Medium) {
    this.#medium = medium;
  }

  /** The network as one process uses it. Its ports and connections are closed when it exits. */
  openedBy(owner: SimulatedProcess): Tcp {
    return {
      connect: (target) => asSocket(this.#connect(owner, target)),
      listen: (server, { port }) => owner.call(0, () => this.#listen(owner, server, port)),
    };
  }

  #listen(owner: SimulatedProcess, server: Server, port: number): void {
    const key = `${owner.n}:${port}`;
    if (this.#listeners.has(key)) throw systemError('listen', 'EADDRINUSE');
    this.#listeners.set(key, { server, owner });
    const close = (): void => {
      if (this.#listeners.get(key)?.server === server) this.#listeners.delete(key);
    };
    owner.onExit(close);
    server.once('close', close);
  }

  #connect(owner: SimulatedProcess, { host = '', port }: TcpNetConnectOpts): SimulatedSocket {
    const near = { n: owner.n, port: this.#nextPort++ };
    const far = { n: hostNumberOf(host), port };
    const client = new SimulatedSocket({ medium: this.#medium, owner, near, far });
    client.connecting = true;
    client.outgoing.send(() => {
      const listener = this.#listeners.get(`${far.n}:${port}`);
      if (listener === undefined) {
        const refuse = () => owner.deliver(() => client.destroy(systemError('connect', 'ECONNREFUSED')));
        return new Direction(this.#medium, far.n, near.n).send(refuse);
      }
      const accepted = new SimulatedSocket({ medium: this.#medium, owner: listener.owner, near: far, far: near });
      accepted.allowHalfOpen = 'allowHalfOpen' in listener.server && listener.server.allowHalfOpen === true;
      [client.peer, accepted.peer] = [accepted, client];
      accepted.outgoing.send(() => owner.deliver(() => client.establish()));
      listener.owner.deliver(() => listener.server.emit('connection', accepted));
    });
    return client;
  }
}

export interface Medium {
  readonly clock: VirtualClock;
  readonly network: Network;
}

/** One direction of a connection. A segment is a function that runs at the receiver. */
class Direction {
  readonly #medium: Medium;
  readonly #from: number;
  readonly #to: number;
  readonly #segments: { readonly arrive: () => void; readonly sentAtMs: number }[] = [];

  constructor(medium: Medium, from: number, to: number) {
    this.#medium = medium;
    this.#from = from;
    this.#to = to;
  }

  send(arrive: () => void): void {
    const { clock, network } = this.#medium;
    const sentAtMs = clock.nowMs();
    const atMs = this.#from === this.#to ? sentAtMs : network.arrivalMs(this.#from, this.#to, sentAtMs);
    this.#segments.push({ arrive, sentAtMs });
    clock.later(atMs === null ? RETRANSMIT_MS : atMs - sentAtMs, () => this.#deliverOldest());
  }

  /** A connection needs both directions, because segments must be acknowledged. */
  #deliverOldest(): void {
    const { clock, network } = this.#medium;
    if (network.carries(this.#from, this.#to) && network.carries(this.#to, this.#from))
      return this.#segments.shift()?.arrive();
    if (clock.nowMs() - (this.#segments[0]?.sentAtMs ?? Number.NEGATIVE_INFINITY) > GIVE_UP_MS)
      this.#segments.length = 0;
    else clock.later(RETRANSMIT_MS, () => this.#deliverOldest());
  }
}

interface SocketOptions {
  readonly medium: Medium;
  readonly owner: SimulatedProcess;
  readonly near: { readonly n: number; readonly port: number };
  readonly far: SocketOptions['near'];
}

/** Has the members of `net.Socket` that Quorate and Node's HTTP client use. */
class SimulatedSocket extends Duplex {
  readonly localAddress: string;
  readonly localPort: number;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly outgoing: Direction;
  peer: SimulatedSocket | null = null;
  connecting = false;
  bytesRead = 0;
  readonly #owner: SimulatedProcess;
  readonly #forgetOwner: () => void;
  #hasSentEnd = false;
  #isClosed = false;

  constructor({ medium, owner, near, far }: SocketOptions) {
    super({ allowHalfOpen: false });
    [this.localAddress, this.localPort] = [addressOf(near.n), near.port];
    [this.remoteAddress, this.remotePort] = [addressOf(far.n), far.port];
    this.outgoing = new Direction(medium, near.n, far.n);
    this.#owner = owner;
    this.#forgetOwner = owner.onExit(() => this.#close());
  }

  establish(): void {
    this.connecting = false;
    if (!this.destroyed) this.emit('connect');
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  readonly setNoDelay = (): this => this;
  readonly setKeepAlive = (): this => this;
  readonly setTimeout = (): this => this;
  readonly ref = (): this => this;
  readonly unref = (): this => this;

  override _read(): void {
    // The model has no flow control: segments are pushed as they arrive.
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    // The caller may reuse its buffer.
    const copy = Buffer.from(chunk);
    if (!this.#isClosed) this.outgoing.send(() => this.peer !== null && this.peer.#receive(copy));
    done();
  }

  override _final(done: () => void): void {
    this.#sendEnd();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#forgetOwner();
    this.#close();
    done(error);
  }

  #close(): void {
    this.#isClosed = true;
    this.#sendEnd();
  }

  #sendEnd(): void {
    if (!this.#hasSentEnd) this.outgoing.send(() => this.peer !== null && this.peer.#receive(null));
    this.#hasSentEnd = true;
  }

  /** Null is the end of the stream. Data for a closed socket is answered with a reset. */
  #receive(chunk: Buffer | null): void {
    const { peer } = this;
    if (!this.#isClosed) {
      this.bytesRead += chunk?.length ?? 0;
      this.#owner.deliver(() => this.destroyed || this.push(chunk));
    } else if (chunk !== null && peer !== null) {
      this.outgoing.send(() => peer.#owner.deliver(() => peer.destroy(systemError('read', 'ECONNRESET'))));
    }
  }
}

function asSocket(socket: Duplex): Socket {
  return socket as Socket;
}

function systemError(syscall: string, code: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall });
}

import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls';
import type { ClientLimits } from '../../../../src/net/client-limits/limits.js';
import { FairScheduler } from '../../../../src/net/client-limits/scheduler.js';
import { MonitorTls } from '../../../../src/net/tls/monitor-tls.js';
import { TlsAcceptor } from '../../../../src/net/tls/acceptor.js';
import type { Certificates } from '../../../kit/certificates.js';
import { createManualTimers, type ManualTimers } from '../../../kit/manual-timers.js';
import { createReception } from '../../../kit/monitor/reception.js';

/** The addresses of the listener, a peer and two clients. */
export const [HOST, PEER, CLIENT, ORDINARY] = ['127.72.6.1', '127.72.6.2', '127.72.6.3', '127.72.6.4'];

/** A listener that echoes each request in upper case. */
export interface PortBed {
  readonly timers: ManualTimers;
  readonly limits: ClientLimits;
  readonly monitorTls: MonitorTls;
  readonly tls: TlsAcceptor;
  /** The remote addresses of accepted connections. */
  readonly passed: (string | undefined)[];
  /** Error codes seen on accepted connections. */
  readonly errors: (string | undefined)[];
  /** The simulated CPU cost of a time slice; initially 0. */
  readonly cost: { perTurnMs: number };
  /** Clients from which data has been received. */
  heard(): (string | undefined)[];
  /** Clients to which data has been sent. */
  answered(): (string | undefined)[];
  connect(from?: string): Socket;
  connectTls(options?: Pick<ConnectionOptions, 'socket' | 'session' | 'maxVersion'>): TLSSocket;
  close(): void;
}

export async function openPort(certificates: Certificates, acceptsPlain: boolean | null): Promise<PortBed> {
  const timers = createManualTimers();
  const { limits } = createReception(timers);
  const cost = { perTurnMs: 0 };
  const sockets: Socket[] = [];
  const accepted: Socket[] = [];
  const passed: (string | undefined)[] = [];
  const errors: (string | undefined)[] = [];
  let usedMs = 0;
  const monitorTls = new MonitorTls(acceptsPlain === null ? null : { ...certificates, acceptsPlain });
  const processorMs = (): number => (usedMs += cost.perTurnMs);
  const tls = new TlsAcceptor({
    tls: monitorTls,
    timers,
    limits,
    scheduler: new FairScheduler({ timers, processorMs, onThrottled: () => undefined }),
    processorMs,
    isPeerHost: (host) => host === PEER,
  });
  const answer = (socket: Socket): void => {
    passed.push(socket.remoteAddress);
    socket.on('error', ({ code }: NodeJS.ErrnoException) => errors.push(code));
    socket.on('data', (bytes: Buffer) => socket.write(bytes.toString().toUpperCase()));
  };
  const keep = <T extends Socket>(socket: T): T => {
    sockets.push(socket.on('error', () => undefined));
    return socket;
  };
  const dial = (localAddress = ORDINARY): Socket => keep(connect({ host: HOST, port: portOf(server), localAddress }));
  const server = createServer((raw) => {
    accepted.push(keep(raw));
    tls.accept(raw, answer);
  }).listen(0, HOST);
  await once(server, 'listening');
  return {
    timers,
    limits,
    monitorTls,
    tls,
    passed,
    errors,
    cost,
    heard: () => addressesOf(accepted.filter(({ bytesRead }) => bytesRead > 0)),
    answered: () => addressesOf(accepted.filter(({ bytesWritten }) => bytesWritten > 0)),
    connect: dial,
    connectTls: ({ socket = dial(), ...options } = {}) =>
      keep(connectTls({ ...options, socket, host: HOST, ca: certificates.ca })),
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const addressesOf = (sockets: readonly Socket[]) => sockets.map(({ remoteAddress }) => remoteAddress);

/** Resolves with the reply, or null if the connection closes first. */
export function ask(socket: Socket): Promise<string | null> {
  socket.write('some words');
  return new Promise((resolve) => {
    socket.once('data', (bytes: Buffer) => resolve(bytes.toString()));
    socket.once('close', () => resolve(null));
  });
}

import { randomBytes } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { GroupEvent } from '../../../sentinel/index.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Audit } from '../../net/client-limits/audit.js';
import { Budgets } from '../../net/client-limits/budgets.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import { ConnectionLimits } from '../../net/client-limits/connection-limits.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import { AppError } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { TlsAcceptor } from '../../net/tls/acceptor.js';
import { error } from '../../net/resp-codec/reply.js';
import { createSubscriptions } from './context/subscriptions.js';
import { createClientList } from './context/client-list.js';
import { createCommandTable } from './command-table.js';
import { Connection, type AcceptPeer } from './connection.js';
import type { Context } from './context/context.js';
import { eventChannel, eventChannels, eventPayload } from './views/event-payload.js';
import { runIdOf } from './views/run-id.js';
import { createStatistics } from './context/statistics.js';

export interface RespServerOptions {
  readonly supervisor: Supervisor;
  readonly host: string;
  /** With 0 the system chooses a free port. */
  readonly port: number;
  /** Null: nobody can log in. */
  readonly password: string | null;
  readonly allowsSimulatedFailures: boolean;
  /** Takes over the connection of another monitor (`QUORATE LINK ...`); adds its own listeners at once. */
  readonly acceptPeer: AcceptPeer;
  /** Plain without it. */
  readonly tls?: Pick<TlsAcceptor, 'accept'>;
  readonly scheduler: Scheduler;
  readonly limits: ClientLimits;
  readonly audit: Audit;
  readonly log: Log;
  readonly timers: Timers;
  /** How many may be connected at a time, and how many of one address. */
  readonly maxClients?: number;
  readonly maxClientsOfOneSender?: number;
}

/** The RESP port of a monitor. */
export interface RespServer {
  /** Rejects with E_PORT_IN_USE or E_LISTEN. */
  listen(): Promise<void>;
  /** Ends when the port is free and every client is gone; connections that were handed over stay. */
  close(): Promise<void>;
  /** The one in use; the configured one before `listen`. */
  readonly port: number;
}

const KEEP_ALIVE_MS = 300_000;
const BACKLOG = 511;
const DEFAULT_MAX_CLIENTS = { all: 10_000, ofOneSender: 1000 };
/** A leaky bucket of wrong passwords for each address. */
const ATTEMPTS = { max: 10, perMs: 1 / 3000 };
const SWEEP_MS = 1000;

/** The port for Redis Sentinel clients: answers what the supervisor knows, and publishes its events. */
export function createRespServer(options: RespServerOptions): RespServer {
  const { supervisor, host, log, timers } = options;
  const server = createServer({
    allowHalfOpen: true,
    noDelay: true,
    keepAlive: true,
    keepAliveInitialDelay: KEEP_ALIVE_MS,
  });
  const context = createContext(options, () => portOf(server) ?? options.port);
  const admit = createAdmission(options, context);
  let stopListening = (): void => undefined;
  let cancelSweep: Cancel | null = null;
  // Without clients the monitor does not wake up for this.
  const sweep = (): void => {
    const clients = context.clients.all();
    for (const client of clients) client.checkPatience(context.nowMs());
    cancelSweep = clients.length === 0 ? null : timers.after(SWEEP_MS, sweep);
  };
  const arrive = (socket: Socket): void => {
    admit(socket);
    cancelSweep ??= timers.after(SWEEP_MS, sweep);
  };

  server.on('connection', (socket) =>
    options.tls === undefined ? arrive(socket) : options.tls.accept(socket, arrive),
  );
  return {
    get port() {
      return context.port();
    },
    async listen() {
      await bind(server, host, options.port);
      server.on('error', (cause) => log.error({ err: cause }, 'RESP port failed'));
      stopListening = supervisor.listen((group, event) => tell(context, group, event));
    },
    async close() {
      stopListening();
      cancelSweep?.();
      server.close();
      await context.clients.closeAll();
    },
  };
}

function createContext(options: RespServerOptions, port: () => number): Context {
  const { timers, maxClients = DEFAULT_MAX_CLIENTS.all } = options;
  const nowMs = (): number => timers.nowMs();
  return {
    ...options,
    attempts: new Budgets({ ...ATTEMPTS, nowMs }),
    clients: createClientList(),
    subscriptions: createSubscriptions(eventChannels()),
    maxClients,
    statistics: createStatistics(),
    commands: createCommandTable(),
    processRunId: randomBytes(20).toString('hex'),
    port,
    nowMs,
    unixNowMs: () => Date.now(),
    sentinelState: { crashPoints: [], tiltSinceMs: new Map() },
  };
}

function portOf(server: Server): number | null {
  const address = server.address();
  return address === null || typeof address === 'string' ? null : address.port;
}

function createAdmission(options: RespServerOptions, context: Context): (socket: Socket) => void {
  const { limits, maxClientsOfOneSender = DEFAULT_MAX_CLIENTS.ofOneSender } = options;
  const connectionLimits = new ConnectionLimits({
    max: context.maxClients,
    maxPerSender: maxClientsOfOneSender,
    onFull: (limit, sender) => limits.reach(limit, sender),
  });
  return (socket) => {
    context.statistics.connections += 1;
    const connection = new Connection({ ...options, socket, context, connectionLimits });
    if (connectionLimits.admit(connection)) return;
    context.statistics.rejected += 1;
    connection.send(error('ERR max number of clients reached'));
    connection.end();
  };
}

function bind(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (cause: NodeJS.ErrnoException): void => reject(bindError(cause, joinAddress(host, port)));
    server.once('error', onError);
    server.listen({ host, port, backlog: BACKLOG }, () => {
      server.off('error', onError);
      resolve();
    });
  });
}

function bindError(cause: NodeJS.ErrnoException, address: string): AppError {
  if (cause.code === 'EADDRINUSE') {
    const hint = 'Stop the program that listens there, or choose another resp_port.';
    return new AppError('E_PORT_IN_USE', `port in use: ${address}`, { hint, cause });
  }
  const hint = 'Check that the address belongs to this host and that the port may be used.';
  return new AppError('E_LISTEN', `cannot listen on ${address}: ${cause.message}`, { hint, cause });
}

function tell(context: Context, group: string, event: GroupEvent): void {
  const { supervisor, sentinelState, subscriptions } = context;
  if (event.kind === 'monitorPaused') sentinelState.tiltSinceMs.set(group, context.nowMs());
  if (event.kind === 'monitorResumed') sentinelState.tiltSinceMs.delete(group);
  subscriptions.publish(eventChannel(event), eventPayload(group, event, runIdOf(supervisor)));
}

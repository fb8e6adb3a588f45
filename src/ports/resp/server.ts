// The RESP port, which Redis Sentinel clients connect to. It serves the supervisor's state, publishes its events, and
// hands connections from other monitors to the peer links.

import { randomBytes } from 'node:crypto';
import { createServer, type Server, type Socket } from 'node:net';
import type { GroupEvent } from '../../../sentinel/index.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { Audit } from '../../net/client-limits/audit.js';
import { Budgets } from '../../net/client-limits/budgets.js';
import type { ClientLimits } from '../../net/client-limits/limits.js';
import { ConnectionLimits, shareOf } from '../../net/client-limits/connection-limits.js';
import type { Scheduler } from '../../net/client-limits/scheduler.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import { AppError, errorCode, errorMessage } from '../../platform/errors.js';
import type { Log } from '../../platform/log.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { TlsAcceptor } from '../../net/tls/acceptor.js';
import { error } from '../../net/resp-codec/reply.js';
import { Subscriptions } from './subscriptions.js';
import { ClientList } from './clients.js';
import { CommandTable, type Context } from './command.js';
import { Connection, type AcceptPeer } from './connection.js';
import { FailoverWait } from './failover-wait.js';
import { eventChannel, eventChannels, eventPayload, SETTINGS_CHANNELS, settingsMessages } from './event-payload.js';
import { runIdOf } from './identity.js';
import { Statistics } from './statistics.js';
import { AUTH_COMMANDS } from './auth-commands.js';
import { CLIENT_COMMANDS } from './client-commands.js';
import { createGroupLinesScan, INFO_COMMANDS } from './info-command.js';
import { PUBSUB_COMMANDS } from './pubsub-commands.js';
import { createDownMastersScan, createMastersScan, SENTINEL_COMMANDS } from './sentinel-commands.js';
import { SERVER_COMMANDS } from './server-commands.js';

export interface RespServerOptions {
  readonly supervisor: Supervisor;
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  /** Null disables authentication, and with it the admin commands. */
  readonly password: () => string | null;
  readonly readOnlyUsers?: readonly string[] | undefined;
  readonly allowsSimulatedFailures: boolean;
  /** Takes over a connection from another monitor (`QUORATE LINK ...`). Must attach its listeners synchronously. */
  readonly acceptPeer: AcceptPeer;
  /** Omit for plaintext. */
  readonly tls?: Pick<TlsAcceptor, 'accept'>;
  readonly scheduler: Scheduler;
  readonly limits: ClientLimits;
  readonly audit: Audit;
  readonly log: Log;
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
  readonly tcp: Tcp;
  /** Concurrent connections, in total and per sender. */
  readonly maxClients?: number;
  readonly maxClientsPerSender?: number;
  /** The file descriptors that the groups do not need. */
  readonly spareDescriptors?: () => number;
}

const COMMANDS = [
  AUTH_COMMANDS,
  CLIENT_COMMANDS,
  INFO_COMMANDS,
  PUBSUB_COMMANDS,
  SENTINEL_COMMANDS,
  SERVER_COMMANDS,
].flat();
const KEEP_ALIVE_MS = 300_000;
const DEFAULT_MAX_CLIENTS = { all: 10_000, perSender: 1000 };
/** A leaky bucket of failed authentication attempts per sender. */
const AUTH_FAILURES = { max: 10, perMs: 1 / 3000 };
const SWEEP_MS = 1000;

export class RespServer {
  readonly #options: RespServerOptions;
  readonly #server: Server;
  readonly #context: Context;
  readonly #connectionLimits: ConnectionLimits;
  #stopListening = (): void => undefined;
  #cancelSweep: Cancel | null = null;

  constructor(options: RespServerOptions) {
    const { limits, tls, maxClientsPerSender = DEFAULT_MAX_CLIENTS.perSender } = options;
    this.#options = options;
    this.#context = createContext(options, () => this.port);
    this.#connectionLimits = new ConnectionLimits({
      max: this.#context.maxClients,
      room: shareOf(options.spareDescriptors, 'resp'),
      maxPerSender: maxClientsPerSender,
      onFull: (limit, sender) => limits.reach(limit, sender),
    });
    this.#server = createServer(
      { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
      (socket) => (tls === undefined ? this.#accept(socket) : tls.accept(socket, this.#accept, 'resp')),
    );
  }

  /** The bound port, or the configured one before `listen`. */
  get port(): number {
    const address = this.#server.address();
    return address === null || typeof address === 'string' ? this.#options.port : address.port;
  }

  /** Rejects with E_PORT_IN_USE or E_LISTEN. */
  async listen(): Promise<void> {
    const { supervisor, host, port, log, tcp } = this.#options;
    await tcp.listen(this.#server, { host, port }).catch((cause: unknown) => {
      throw bindError(cause, joinAddress(host, port));
    });
    this.#server.on('error', (cause) => log.error({ err: cause }, 'RESP port failed'));
    const stops = [
      supervisor.listen((group, event) => publish(this.#context, group, event)),
      supervisor.listen((group, event) => this.#context.failoverWait.note(group, event)),
      supervisor.listenToSettings((change) => {
        for (const [channel, payload] of settingsMessages(change, supervisor.announce))
          this.#context.subscriptions.publish(channel, payload);
      }),
    ];
    this.#stopListening = () => stops.forEach((stop) => stop());
  }

  /** Resolves when the port is free and all clients are disconnected. Peer connections stay open. */
  async close(): Promise<void> {
    this.#stopListening();
    this.#cancelSweep?.();
    this.#server.close();
    await this.#context.clients.closeAll();
  }

  readonly #accept = (socket: Socket): void => {
    const context = this.#context;
    const connectionLimits = this.#connectionLimits;
    context.statistics.connections += 1;
    const connection = new Connection({ ...this.#options, socket, context, connectionLimits });
    if (!connectionLimits.admit(connection)) {
      context.statistics.rejected += 1;
      connection.send(error('ERR max number of clients reached'));
      connection.end();
    }
    this.#cancelSweep ??= this.#options.timers.after(SWEEP_MS, this.#sweep);
  };

  /** Stops rescheduling itself when there are no clients, so that an idle monitor does not wake up for it. */
  readonly #sweep = (): void => {
    const clients = this.#context.clients.all();
    for (const client of clients) client.checkTimeouts(this.#context.nowMs());
    this.#cancelSweep = clients.length === 0 ? null : this.#options.timers.after(SWEEP_MS, this.#sweep);
  };
}

function createContext(options: RespServerOptions, port: () => number): Context {
  const { timers, nowUnixMs, maxClients = DEFAULT_MAX_CLIENTS.all } = options;
  const nowMs = (): number => timers.nowMs();
  const viewed = { supervisor: options.supervisor, unixNowMs: nowUnixMs };
  return {
    ...options,
    authFailures: new Budgets({ ...AUTH_FAILURES, nowMs }),
    clients: new ClientList(),
    subscriptions: new Subscriptions([...eventChannels(), ...SETTINGS_CHANNELS]),
    maxClients,
    statistics: new Statistics(),
    commands: new CommandTable(COMMANDS),
    processRunId: randomBytes(20).toString('hex'),
    port,
    nowMs,
    unixNowMs: viewed.unixNowMs,
    scans: {
      masters: { 2: createMastersScan(viewed, timers, 2), 3: createMastersScan(viewed, timers, 3) },
      downMasters: createDownMastersScan(viewed, timers),
      groupLines: createGroupLinesScan(options),
    },
    failoverWait: new FailoverWait(timers),
    sentinelState: { crashPoints: [], tiltSinceMs: new Map() },
  };
}

function bindError(cause: unknown, address: string): AppError {
  if (errorCode(cause) === 'EADDRINUSE') {
    const hint = 'Stop the program that is using the port, or change resp_port.';
    return new AppError('E_PORT_IN_USE', `port in use: ${address}`, { hint, cause });
  }
  const hint = 'Check that the address belongs to this host and that this user may bind the port.';
  return new AppError('E_LISTEN', `cannot listen on ${address}: ${errorMessage(cause)}`, { hint, cause });
}

function publish(context: Context, group: string, event: GroupEvent): void {
  const { supervisor, sentinelState, subscriptions } = context;
  if (event.kind === 'monitorPaused') sentinelState.tiltSinceMs.set(group, context.nowMs());
  if (event.kind === 'monitorResumed') sentinelState.tiltSinceMs.delete(group);
  subscriptions.publish(eventChannel(event), eventPayload(group, event, runIdOf(supervisor), supervisor.announce));
}

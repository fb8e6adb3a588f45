// Probes one member of a Galera cluster: a node through SQL, and an arbitrator or a stopped node through its ports.

import type { ProbeResult, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Endpoint } from '../../platform/endpoint/resolver.js';
import type { Caller, ServerAccess } from '../contract/engine-kind.js';
import type { WatchedServer } from '../contract/engine.js';
import { portState } from '../http/web-client.js';
import type { GaleraSettings } from './keys.js';
import { positionSchema, readPosition, type Position } from './position.js';
import { reportOf } from './report.js';
import { failureOf, NOT_GALERA, Session } from './session.js';
import { isLeftBehind, primaryNodes, type FlowControl, type Member, type MemberState, type Running } from './state.js';
import { componentOf, STATUS, VARIABLES, type NodeStatus } from './status.js';

/** State shared by the members of one group. */
export interface Cluster extends Caller, ServerAccess {
  readonly settings: GaleraSettings;
  /** The number of configured members. */
  readonly size: number;
  readonly members: Map<ServerId, GaleraMember>;
}

/** Logins are expensive, so those to other hosts are repeated only once in this many checks. */
const REMOTE_LOGIN_FACTOR = 6;
/** The core probes a server that refuses connections ten times a second. */
const STOPPED_MS = 500;
const NO_FLOW_CONTROL: FlowControl = { pausedShare: 0, isCause: false, isStalled: false };

export class GaleraMember implements Member, WatchedServer {
  readonly server: ServerId;
  readonly isArbitrator: boolean;
  state: MemberState | null = null;
  readonly #cluster: Cluster;
  readonly #endpoint: Endpoint;
  readonly #isLocal: boolean;
  #session: Session | null = null;
  #loginDueAtMs = 0;
  #readAtMs = 0;
  #reading: Promise<void> | null = null;
  /** The node at the start of the current `check_interval`. */
  #checked: Running | null = null;
  #onLost = (): void => undefined;

  constructor(server: ServerId, isArbitrator: boolean, cluster: Cluster) {
    this.server = server;
    this.isArbitrator = isArbitrator;
    this.#cluster = cluster;
    this.#endpoint = { ...splitAddress(server), resolver: cluster.resolver, localAddress: cluster.localAddress };
    this.#isLocal = this.#endpoint.host === cluster.address;
  }

  async probe(timeoutMs: number): Promise<ProbeResult> {
    const { timers, size, settings } = this.#cluster;
    const members = [...this.#cluster.members.values()];
    if (timers.nowMs() - this.#readAtMs >= this.#validityMs(members)) await this.#read(timeoutMs, false);
    return reportOf(this, { members, size, settings });
  }

  /** Reads the whole state anew. */
  async refresh(timeoutMs: number): Promise<void> {
    while (this.#reading !== null) await this.#reading;
    await this.#read(timeoutMs, true);
  }

  /** Uses its own connection, so that probes continue. Rejects with the server's error. */
  async execute(sql: string, timeoutMs: number): Promise<void> {
    const session = new Session(this.#endpoint, this.#cluster, () => undefined);
    await session.query(sql, timeoutMs).finally(() => session.close());
  }

  isStuck(): boolean {
    return isLeftBehind(this, [...this.#cluster.members.values()]);
  }

  onConnectionLost(listener: () => void): void {
    this.#onLost = listener;
  }

  close(): Promise<void> {
    this.#disconnect();
    return Promise.resolve();
  }

  /** For how long the last state is reused. */
  #validityMs(members: readonly Member[]): number {
    const { state } = this;
    const { size, settings } = this.#cluster;
    if (state?.kind === 'stopped') return STOPPED_MS;
    // Failed logins fill the server's log, and count towards max_connect_errors.
    if (state?.kind === 'unknown' && state.failure.kind === 'faulty') return settings.check_interval;
    if (!this.isArbitrator || state?.kind !== 'listening') return 0;
    // The nodes notice the loss of an arbitrator.
    const isComplete = primaryNodes(members).some(({ status }) => status.wsrep_cluster_size === size);
    return isComplete ? REMOTE_LOGIN_FACTOR * settings.check_interval : 0;
  }

  #read(timeoutMs: number, isFull: boolean): Promise<void> {
    const read = async (): Promise<void> => {
      this.state = await (this.isArbitrator ? this.#readPort(timeoutMs) : this.#readNode(timeoutMs, isFull));
      this.#readAtMs = this.#cluster.timers.nowMs();
      this.#reading = null;
    };
    return (this.#reading ??= read());
  }

  async #readNode(timeoutMs: number, isFull: boolean): Promise<MemberState> {
    try {
      return (await this.#query(timeoutMs, isFull)) ?? { kind: 'unknown', failure: NOT_GALERA };
    } catch (error) {
      this.#disconnect();
      const failure = failureOf(error);
      return failure.kind === 'refused' ? this.#readPort(timeoutMs) : { kind: 'unknown', failure };
    }
  }

  async #query(timeoutMs: number, isFull: boolean): Promise<Running | null> {
    const { timers, settings } = this.#cluster;
    const session = this.#connect();
    const status = STATUS.parse(await session.query(STATUS.sql, timeoutMs));
    if (status === undefined) return null;
    const seenAtMs = timers.nowMs();
    const last = this.state?.kind === 'running' ? this.state : null;
    const checked = last && this.#checked;
    const isDue = checked === null || seenAtMs - checked.seenAtMs >= settings.check_interval;
    const isSame = last?.status.wsrep_local_state_comment === status.wsrep_local_state_comment && !isDue && !isFull;
    const variables = isSame ? last.variables : VARIABLES.parse(await session.query(VARIABLES.sql, timeoutMs));
    if (variables === undefined) return null;
    const flowControl = isDue || last === null ? flowControlSince(checked, status, seenAtMs) : last.flowControl;
    const sinceMs = last !== null && componentOf(last.status) === componentOf(status) ? last.sinceMs : seenAtMs;
    const node: Running = { kind: 'running', status, variables, flowControl, sinceMs, seenAtMs };
    if (isDue) this.#checked = node;
    return node;
  }

  /** The connection is replaced regularly, because an old one does not prove that a new client can log in. */
  #connect(): Session {
    const { timers, settings } = this.#cluster;
    if (this.#session !== null && timers.nowMs() < this.#loginDueAtMs) return this.#session;
    this.#disconnect();
    this.#loginDueAtMs = timers.nowMs() + settings.check_interval * (this.#isLocal ? 1 : REMOTE_LOGIN_FACTOR);
    const session: Session = new Session(this.#endpoint, this.#cluster, () => {
      if (this.#session !== session) return;
      this.#disconnect();
      this.#onLost();
    });
    return (this.#session = session);
  }

  #disconnect(): void {
    this.#session?.close();
    this.#session = null;
  }

  async #readPort(timeoutMs: number): Promise<MemberState> {
    const { timers, settings } = this.#cluster;
    const port = await portState({ ...this.#endpoint, port: settings.group_port }, timeoutMs, timers);
    if (port === 'open') return { kind: 'listening' };
    if (port === 'silent') return { kind: 'unknown', failure: { kind: 'silent' } };
    return { kind: 'stopped', position: this.isArbitrator ? null : await this.#position(timeoutMs) };
  }

  async #position(timeoutMs: number): Promise<Position | null> {
    const { settings, relay } = this.#cluster;
    if (this.#isLocal) return readPosition(settings.position_file);
    return positionSchema.safeParse(await relay?.ask(this.server, timeoutMs)).data ?? null;
  }
}

function flowControlSince(before: Running | null, status: NodeStatus, nowMs: number): FlowControl {
  if (before === null) return NO_FLOW_CONTROL;
  const pausedMs = (status.wsrep_flow_control_paused_ns - before.status.wsrep_flow_control_paused_ns) / 1e6;
  const hasSent = status.wsrep_flow_control_sent > before.status.wsrep_flow_control_sent;
  return {
    pausedShare: Math.min(1, Math.max(0, pausedMs / (nowMs - before.seenAtMs))),
    isCause: hasSent || status.wsrep_flow_control_requested === 'true',
    isStalled:
      status.wsrep_flow_control_active === 'true' && status.wsrep_last_committed === before.status.wsrep_last_committed,
  };
}

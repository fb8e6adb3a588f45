// Connects the official driver directly to one replica set member, and maps its errors to probe results.

import type { Document, MongoClient } from 'mongodb';
import type { ServerId } from '../../../sentinel/index.js';
import { joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import { targetOf } from '../../platform/endpoint/resolver.js';
import { within } from '../../platform/timers.js';
import type { Auth, Caller } from '../contract/engine-kind.js';
import { faulty, tlsFault } from '../contract/faults.js';
import { portState, type NoReport } from '../http/web-client.js';
import type { PreparedTls } from '../http/prepare-tls.js';
import type { MongodbSettings } from './keys.js';

export interface Access extends Caller {
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly settings: MongodbSettings;
}

/** Thrown when a member cannot be queried. */
export class ProbeFailure extends Error {
  readonly result: NoReport;

  constructor(result: NoReport) {
    super(result.kind === 'faulty' ? result.detail : 'it is not responding');
    this.result = result;
  }
}

const CONNECT_TIMEOUT_MS = 2000;
const CLOSE_TIMEOUT_MS = 1000;

export class DirectClient {
  readonly #server: ServerId;
  readonly #access: Access;
  #client: Promise<MongoClient> | null = null;
  /** The driver logs in with this password for as long as its client lives. */
  #password = '';
  #isClosed = false;

  constructor(server: ServerId, access: Access) {
    this.#server = server;
    this.#access = access;
  }

  /** Rejects with `ProbeFailure`, or with the server's error. */
  async run(command: Document, timeoutMs: number, database = 'admin'): Promise<unknown> {
    if (this.#isClosed) throw new ProbeFailure({ kind: 'silent' });
    const opening = (this.#client ??= this.#open());
    const [password, untilMs] = [this.#password, this.#access.timers.nowMs() + timeoutMs];
    const work = opening.then((client) => client.db(database).command(command, { readPreference: 'primaryPreferred' }));
    const onTimeout = () => Promise.reject(new ProbeFailure({ kind: 'silent' }));
    try {
      return await within({ timers: this.#access.timers, timeoutMs, work, onTimeout });
    } catch (error) {
      const failure = failureOf(error);
      // The driver would wait for the member to return, whereas a new client reports the cause immediately.
      if (failure !== null && this.#client === opening) void this.#disconnect();
      const isRejected = failure?.result.kind === 'faulty' && failure.result.fault === 'wrong-password';
      if (isRejected && password !== (this.#access.auth?.password ?? ''))
        return this.run(command, Math.max(0, untilMs - this.#access.timers.nowMs()), database);
      throw failure ?? error;
    }
  }

  /** Never rejects. The remaining commands of a probe in progress fail, instead of connecting again. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#disconnect();
  }

  /** The driver would wait for ever to end its sessions on a connection that has just been lost. */
  async #disconnect(): Promise<void> {
    if (this.#client === null) return;
    const work = this.#client.then((client) => client.close()).catch(() => undefined);
    this.#client = null;
    await within({ timers: this.#access.timers, timeoutMs: CLOSE_TIMEOUT_MS, work, onTimeout: () => undefined });
  }

  async #open(): Promise<MongoClient> {
    const { auth, tls, settings, clientName, timers, localAddress, resolver } = this.#access;
    const endpoint = { ...splitAddress(this.#server), resolver };
    const password = (this.#password = auth?.password ?? '');
    const state = await portState(endpoint, CONNECT_TIMEOUT_MS, timers);
    if (state !== 'open') throw new ProbeFailure({ kind: state });
    const { host, port, ...route } = targetOf({ ...endpoint, localAddress });
    const driver = await import('mongodb');
    return new driver.MongoClient(`mongodb://${joinAddress(host, port)}`, {
      ...route,
      directConnection: true,
      appName: clientName.slice(0, 100),
      serverMonitoringMode: 'poll',
      heartbeatFrequencyMS: 60_000,
      serverSelectionTimeoutMS: SELECTION_TIMEOUT_MS,
      connectTimeoutMS: CONNECT_TIMEOUT_MS,
      ...(tls === null ? {} : { tls: true, ...tls }),
      ...(auth === null ? {} : { auth: { username: auth.user ?? '', password }, authSource: settings.auth_source }),
    });
  }
}

/** The driver reports why it cannot reach a server only after this timeout. */
const SELECTION_TIMEOUT_MS = 700;

const FAULTS: Readonly<Record<string, NoReport>> = {
  AuthenticationFailed: faulty('wrong-password', 'authentication failed: check auth and mongodb.auth_source'),
  Unauthorized: faulty('no-permission', 'the user needs the role clusterMonitor, and clusterManager to make changes'),
  NoReplicationEnabled: faulty(
    'not-ready',
    'it is not a member of a replica set: start it with replication.replSetName',
  ),
  NotYetInitialized: faulty(
    'not-ready',
    'its replica set has no members yet: run rs.initiate(), or rs.add() on the primary',
  ),
  InvalidReplicaSetConfig: faulty(
    'not-ready',
    'it is not in the configuration of its replica set: run rs.add() on the primary',
  ),
  CommandNotFound: faulty('other-engine', 'it is not a mongod'),
};

/** Returns null if a healthy server merely rejected the command. */
function failureOf(error: unknown): ProbeFailure | null {
  if (error instanceof ProbeFailure) return error;
  if (!(error instanceof Error)) return null;
  const known = 'codeName' in error ? FAULTS[String(error.codeName)] : undefined;
  if (known !== undefined) return new ProbeFailure(known);
  if (error.name === 'MongoServerError') return null;
  if (error.message.includes('ECONNREFUSED')) return new ProbeFailure({ kind: 'refused' });
  const ofTls = tlsFault(error);
  if (ofTls !== null) return new ProbeFailure(ofTls);
  // Another service on the port closes each connection, or responds in another protocol.
  const isOtherEngine =
    error.name === 'MongoServerSelectionError' && !/timed out|ETIMEDOUT|UNREACH/.test(error.message);
  const otherEngine = faulty(
    'other-engine',
    'it does not respond like MongoDB: check its port, tls, and its connection limit',
  );
  return new ProbeFailure(isOtherEngine ? otherEngine : { kind: 'silent' });
}

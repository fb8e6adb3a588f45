import type { Document, MongoClient } from 'mongodb';
import type { ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { within } from '../../platform/timers.js';
import type { Auth, Caller } from '../contract/engine-kind.js';
import { faulty, tlsFault } from '../contract/faults.js';
import { portState, type NoReport } from '../http/web-client.js';
import type { PreparedTls } from '../http/prepare-tls.js';
import type { MongodbSettings } from './keys.js';

/** How the members of a group are reached. */
export interface Access extends Caller {
  readonly auth: Auth | null;
  readonly tls: PreparedTls | null;
  readonly settings: MongodbSettings;
}

/** The member cannot be asked, and this is what a probe reports. */
export class Unanswered extends Error {
  readonly result: NoReport;

  constructor(result: NoReport) {
    super(result.kind === 'faulty' ? result.detail : 'it does not answer');
    this.result = result;
  }
}

const CONNECT_TIMEOUT_MS = 2000;

/** The official driver, connected to exactly one member. */
export class DirectClient {
  readonly #server: ServerId;
  readonly #access: Access;
  #client: Promise<MongoClient> | null = null;

  constructor(server: ServerId, access: Access) {
    this.#server = server;
    this.#access = access;
  }

  /** Rejects with `Unanswered`, or with the error of the server. */
  async run(command: Document, timeoutMs: number, database = 'admin'): Promise<unknown> {
    const opening = (this.#client ??= this.#open());
    const work = opening.then((client) => client.db(database).command(command, { readPreference: 'primaryPreferred' }));
    const onTimeout = () => Promise.reject(new Unanswered({ kind: 'silent' }));
    try {
      return await within({ timers: this.#access.timers, timeoutMs, work, onTimeout });
    } catch (error) {
      const failure = failureOf(error);
      // The driver would wait for the member to come back. A new client finds out at once why it does not answer.
      if (failure !== null && this.#client === opening) void this.close();
      throw failure ?? error;
    }
  }

  async close(): Promise<void> {
    const opening = this.#client;
    this.#client = null;
    await opening?.then((client) => client.close()).catch(() => undefined);
  }

  async #open(): Promise<MongoClient> {
    const { auth, tls, settings, clientName, timers, localAddress } = this.#access;
    const port = await portState(splitAddress(this.#server), CONNECT_TIMEOUT_MS, timers);
    if (port !== 'open') throw new Unanswered({ kind: port });
    const driver = await import('mongodb');
    return new driver.MongoClient(`mongodb://${this.#server}`, {
      directConnection: true,
      appName: clientName.slice(0, 100),
      serverMonitoringMode: 'poll',
      heartbeatFrequencyMS: 60_000,
      serverSelectionTimeoutMS: PATIENCE_MS,
      connectTimeoutMS: CONNECT_TIMEOUT_MS,
      ...(localAddress === undefined ? {} : { localAddress }),
      ...(tls === null ? {} : { tls: true, ...tls }),
      ...(auth === null
        ? {}
        : { auth: { username: auth.user ?? '', password: auth.password ?? '' }, authSource: settings.auth_source }),
    });
  }
}

/** The driver tells why it cannot talk to a server only after this time, in ms. */
const PATIENCE_MS = 700;

const FAULTS: Readonly<Record<string, NoReport>> = {
  AuthenticationFailed: faulty('wrong-password', 'it does not accept the login: check auth and mongodb.auth_source'),
  Unauthorized: faulty('no-permission', 'it needs a login with the role clusterMonitor; to steer, with clusterManager'),
  NoReplicationEnabled: faulty('not-ready', 'it is no member of a replica set: start it with replication.replSetName'),
  NotYetInitialized: faulty(
    'not-ready',
    'its replica set has no members yet: run rs.initiate(), or rs.add() on the primary',
  ),
  InvalidReplicaSetConfig: faulty(
    'not-ready',
    'it is not in the configuration of its replica set: run rs.add() on the primary',
  ),
  CommandNotFound: faulty('other-engine', 'it is no mongod'),
};

/** Null for an error with which a server that is well refuses a command. */
function failureOf(error: unknown): Unanswered | null {
  if (error instanceof Unanswered) return error;
  if (!(error instanceof Error)) return null;
  const known = 'codeName' in error ? FAULTS[String(error.codeName)] : undefined;
  if (known !== undefined) return new Unanswered(known);
  if (error.name === 'MongoServerError') return null;
  if (error.message.includes('ECONNREFUSED')) return new Unanswered({ kind: 'refused' });
  const ofTls = tlsFault(error);
  if (ofTls !== null) return new Unanswered(ofTls);
  // Another program at the port closes each connection, or answers with something else.
  const isStranger = error.name === 'MongoServerSelectionError' && !/timed out|ETIMEDOUT|UNREACH/.test(error.message);
  const stranger = faulty(
    'other-engine',
    'it does not answer as MongoDB does: check its port, tls, and its limit of connections',
  );
  return new Unanswered(isStranger ? stranger : { kind: 'silent' });
}

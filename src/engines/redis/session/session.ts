// Runs probes and actions over one persistent connection to a Redis server, with timeouts and reconnects.

import type { Endpoint } from '../../../platform/endpoint/resolver.js';
import type { Cancel, Timers } from '../../../platform/timers.js';
import { greet, type RedisAuth, type RedisIdentity } from '../connection/greeting.js';
import { isTlsError } from '../../../net/tls/tls-error.js';
import { failureOfConnect, faultyFailure, silence, type Failure } from '../connection/failure.js';
import { serveWaiting } from './full-sync-barrier.js';
import { FullSyncGuard, type Barrier } from './full-sync.js';
import { createLineage, type Lineage } from './lineage.js';
import type { RenamedCommands } from '../connection/renamed.js';
import { LinkLost, openRedisLink, type RedisLink } from '../connection/link.js';
import type { RedisReply } from '../connection/reply.js';
import { LimitsReader } from '../limits/write-limits.js';
import { createPriorityReader } from './priority.js';
import type { Route } from './routes.js';
import { createVitalsReader, type Vitals } from './vitals.js';
import type { PreparedTls } from '../connection/socket.js';
import type { FullSyncRule } from '../../../../sentinel/index.js';
import { REFUSED, UNIDENTIFIED, type Sighting } from '../../contract/identity-check.js';

/** A server with an open connection. */
export interface RedisPeer {
  readonly kind: 'peer';
  readonly link: RedisLink;
  readonly identity: RedisIdentity;
  /** May be cached. */
  readPriority(): Promise<number>;
  /** May be cached. */
  readVitals(): Promise<Vitals>;
  readonly limitsReader: LimitsReader;
  readonly latestProbe: {
    /** Whether the latest probe on this connection produced a report. */
    hasReported: boolean;
    /** Null unless the server was last a replica, whose priority is part of INFO and need not be asked for. */
    replicaPriority: number | null;
    /** False once this process is known to have been anything but a master that restarted fenced, or was then demoted. */
    mayBeUntouched: boolean;
  };
  /** Must be given every report. */
  readonly lineages: Lineage;
  /** Must be given every report. Null where the server is not attached as a member of a group. */
  readonly route: Route | null;
  /** Null in a watched group, where nothing would allow full syncs again. */
  readonly fullSync: FullSyncGuard | null;
}

export interface Job<T> {
  /** A probe must not close the connection while an action uses it. */
  readonly kind: 'query' | 'action';
  readonly timeoutMs: number;
  /** Set for a fence, which is better late than never. Other jobs stop at the timeout, even after a process pause. */
  readonly mayBeLate?: boolean;
  readonly task: (peer: RedisPeer) => Promise<T>;
  /** The result when the server cannot be reached. */
  readonly otherwise: (failure: Failure) => T;
}

/**
 * Connects on demand. If the server closes the connection during a job, the job is retried, which distinguishes a
 * process that has exited from one that is merely silent.
 */
export interface Session {
  run<T>(job: Job<T>): Promise<T>;
  /** Call just before running an action. The result tells whether that has been the only one in progress since. */
  watchActions(): () => boolean;
  /** Fires when the server closes the connection while no probe is in progress. */
  onLost(listener: () => void): void;
  limitFullSyncs(rule: FullSyncRule | null): void;
  /** Fires after each successful handshake. */
  onIdentified(listener: (identity: RedisIdentity) => void): void;
  close(): Promise<void>;
}

export interface SessionOptions {
  readonly address: Endpoint;
  readonly auth: RedisAuth;
  readonly tls: PreparedTls | null;
  readonly renamed?: RenamedCommands | undefined;
  readonly clientName: string;
  readonly timers: Timers;
  /** False (the default) in a watched group. */
  readonly hasLeases?: boolean;
  /** Whether a new connection has reached the right server. If not, it is closed before any job uses it. */
  readonly confirm?: (sighting: Sighting, address: string | null) => Promise<boolean>;
  /** Called when the server closes an established connection in an orderly way, as at its exit. */
  readonly onClosed?: () => void;
  readonly route?: Route;
}

/** At this many pending jobs, the server counts as silent. */
const MAX_JOBS = 64;
/**
 * An exiting process may close its connections before it stops listening. The second attempt is then reset, and only
 * the third is refused.
 */
const MAX_TRIES = 3;
/** A timer that is late by more than this fraction of its timeout indicates that this process was paused. */
const PAUSE_FRACTION = 0.25;

interface State {
  current: Connection | null;
  isClosed: boolean;
  actionsBegun: number;
  readonly inFlight: Record<Job<unknown>['kind'], number>;
  readonly listeners: Set<() => void>;
  readonly identityListeners: Set<(identity: RedisIdentity) => void>;
  readonly lineages: Lineage;
  readonly fullSync: FullSyncGuard | null;
}

interface Connection {
  readonly link: RedisLink;
  readonly peer: Promise<RedisPeer | Failure>;
}

export function createSession(options: SessionOptions): Session {
  const barrier: Barrier = (mayServe) =>
    serveWaiting(options, (waiting) => mayServe(waiting.map((id) => id && (options.route?.memberAt(id) ?? id))));
  const state: State = {
    current: null,
    isClosed: false,
    actionsBegun: 0,
    inFlight: { query: 0, action: 0 },
    listeners: new Set(),
    identityListeners: new Set(),
    lineages: createLineage(),
    fullSync: options.hasLeases === true ? new FullSyncGuard(options.timers, barrier) : null,
  };
  return {
    run: (job) => runJob(state, options, job),
    watchActions: () => {
      const [wasIdle, before] = [state.inFlight.action === 0, state.actionsBegun];
      return () => wasIdle && state.actionsBegun === before + 1;
    },
    limitFullSyncs: (rule) => state.fullSync?.limit(rule),
    onLost: (listener) => void state.listeners.add(listener),
    onIdentified: (listener) => void state.identityListeners.add(listener),
    async close() {
      state.isClosed = true;
      const link = state.current?.link;
      link?.drop();
      await link?.gone;
    },
  };
}

/** Runs for every ping of every server, and therefore avoids the closures and promises of `within`. */
function runJob<T>(state: State, options: SessionOptions, job: Job<T>): Promise<T> {
  const { inFlight } = state;
  if (inFlight.query + inFlight.action >= MAX_JOBS)
    return Promise.resolve(job.otherwise(silence('has not responded to earlier commands')));
  inFlight[job.kind] += 1;
  if (job.kind === 'action') state.actionsBegun += 1;
  return new Promise((resolve, reject) => void new Trial({ state, options, job, resolve }).run().catch(reject));
}

interface TrialParts<T> {
  readonly state: State;
  readonly options: SessionOptions;
  readonly job: Job<T>;
  readonly resolve: (result: T) => void;
}

/** One job in progress. */
class Trial<T> {
  readonly #parts: TrialParts<T>;
  readonly #endMs: number;
  /** Null once the job has a result. */
  #cancel: Cancel | null;

  constructor(parts: TrialParts<T>) {
    const { timers } = parts.options;
    this.#parts = parts;
    this.#endMs = timers.nowMs() + parts.job.timeoutMs;
    this.#cancel = timers.after(parts.job.timeoutMs, () => this.#onTimeout());
  }

  isExpired(): boolean {
    return this.#parts.job.mayBeLate !== true && this.#parts.options.timers.nowMs() >= this.#endMs;
  }

  async run(): Promise<void> {
    const { state, options, job, resolve } = this.#parts;
    try {
      for (let tries = 1; ; tries += 1) {
        if (state.isClosed) return resolve(job.otherwise(failureOfLoss(new LinkLost('dropped'))));
        try {
          state.current ??= connect(state, options);
          const peer = await state.current.peer;
          if (peer.kind === 'failure') return resolve(job.otherwise(peer));
          return resolve(await job.task({ ...peer, link: new BoundedLink(peer.link, this) }));
        } catch (error) {
          if (!(error instanceof LinkLost)) throw error;
          const failure = failureOfLoss(error);
          const isWorthwhile =
            error.end === 'closed' && failure.result.kind === 'silent' && tries < MAX_TRIES && !this.isExpired();
          if (!isWorthwhile) return resolve(job.otherwise(await unlessForeign(options, failure)));
        }
      }
    } finally {
      this.#leave();
    }
  }

  /** If this process was paused, the reply may have arrived without being read yet. */
  #onTimeout(): void {
    const { options, job } = this.#parts;
    const wasPaused = options.timers.nowMs() - this.#endMs > PAUSE_FRACTION * job.timeoutMs;
    if (job.mayBeLate === true && wasPaused) this.#cancel = options.timers.after(job.timeoutMs, () => this.#abandon());
    else this.#abandon();
  }

  #abandon(): void {
    const { state, job, resolve } = this.#parts;
    if (job.kind === 'action' || state.inFlight.action === 0) state.current?.link.drop();
    resolve(job.otherwise(silence(`did not respond within ${Math.round(job.timeoutMs)} ms`)));
    this.#leave();
  }

  #leave(): void {
    if (this.#cancel === null) return;
    this.#cancel();
    this.#cancel = null;
    this.#parts.state.inFlight[this.#parts.job.kind] -= 1;
  }
}

/**
 * After a pause, this process may read old replies before its timers fire. Commands based on them could be stale, so
 * none are sent after the deadline.
 */
class BoundedLink implements RedisLink {
  readonly connected: RedisLink['connected'];
  readonly gone: RedisLink['gone'];
  readonly #link: RedisLink;
  readonly #deadline: { isExpired(): boolean };

  constructor(link: RedisLink, deadline: { isExpired(): boolean }) {
    this.connected = link.connected;
    this.gone = link.gone;
    this.#link = link;
    this.#deadline = deadline;
  }

  call(command: string, ...args: readonly string[]): Promise<RedisReply> {
    return this.#deadline.isExpired() ? Promise.reject(new LinkLost('dropped')) : this.#link.call(command, ...args);
  }

  ping(): Promise<RedisReply> {
    return this.#link.ping();
  }

  address(): string | null {
    return this.#link.address();
  }

  drop(): void {
    this.#link.drop();
  }
}

/** An error of TLS or of the protocol may come from a foreign server, and end the handshake before it is checked. */
async function unlessForeign({ confirm }: SessionOptions, failure: Failure): Promise<Failure> {
  return failure.result.kind === 'faulty' && (await confirm?.(UNIDENTIFIED, null)) === false ? UNCONFIRMED : failure;
}

const UNCONFIRMED = silence('is not confirmed by the monitor on its host');

function connect(state: State, options: SessionOptions): Connection {
  let isUp = false;
  const link = openRedisLink({
    address: options.address,
    tls: options.tls,
    renamed: options.renamed,
    onEnd: (end, isOrderly) => {
      if (isUp && isOrderly) options.onClosed?.();
      if (state.current === connection) state.current = null;
      if (isUp && end === 'closed' && state.inFlight.query === 0) for (const listener of state.listeners) listener();
    },
  });
  const handshake = async (): Promise<RedisPeer | Failure> => {
    const found = (await link.connected) ?? (await greet({ link, auth: options.auth, clientName: options.clientName }));
    const sighting = sightingOf(found);
    const isForeign = sighting !== null && (await options.confirm?.(sighting, link.address())) === false;
    const identity = isForeign ? UNCONFIRMED : found;
    isUp = identity.kind === 'identity';
    if (identity.kind === 'identity') {
      for (const listener of state.identityListeners) listener(identity);
      return {
        kind: 'peer',
        link,
        identity,
        readPriority: createPriorityReader(link, options.timers),
        readVitals: createVitalsReader(link, options.timers, identity.joinsInfo),
        limitsReader: new LimitsReader(link),
        latestProbe: { hasReported: false, replicaPriority: null, mayBeUntouched: state.fullSync !== null },
        lineages: state.lineages,
        route: options.route ?? null,
        fullSync: state.fullSync,
      };
    }
    link.drop();
    return identity;
  };
  const connection: Connection = { link, peer: handshake() };
  return connection;
}

/** Null if the server is silent. */
export function sightingOf(found: RedisIdentity | Failure): Sighting | null {
  if (found.kind === 'identity') return found.runId;
  if (found.result.kind === 'refused') return REFUSED;
  return found.result.kind === 'silent' && found.isAnswer !== true ? null : UNIDENTIFIED;
}

/** A missing client certificate is reported only after the connection is established. */
function failureOfLoss({ end, cause }: LinkLost): Failure {
  switch (end) {
    case 'closed':
      if (cause instanceof Error && isTlsError(cause)) return failureOfConnect(cause);
      return silence('closed the connection without responding');
    case 'dropped':
      return silence('did not respond before the connection was dropped');
    case 'garbage':
      return faultyFailure('other-engine', 'does not speak the Redis protocol');
  }
}

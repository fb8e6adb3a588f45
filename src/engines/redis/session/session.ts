// Runs probes and actions over one persistent connection to a Redis server, with timeouts and reconnects.

import type { Endpoint } from '../../../platform/endpoint/resolver.js';
import { within, type Timers } from '../../../platform/timers.js';
import { greet, type RedisAuth, type RedisIdentity } from '../connection/greeting.js';
import { isTlsError } from '../../../net/tls/tls-error.js';
import { failureOfConnect, faultyFailure, silence, type Failure } from '../connection/failure.js';
import { FullSyncGuard } from './full-sync.js';
import { createLineage, type Lineage } from './lineage.js';
import type { RenamedCommands } from '../connection/renamed.js';
import { LinkLost, openRedisLink, type RedisLink } from '../connection/link.js';
import { LimitsReader } from '../limits/write-limits.js';
import { createPriorityReader } from './priority.js';
import { createVitalsReader, type Vitals } from './vitals.js';
import type { PreparedTls } from '../connection/socket.js';
import type { ServerId } from '../../../../sentinel/index.js';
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
  /** Whether the latest probe on this connection produced a report. */
  readonly latestProbe: { hasReported: boolean };
  /** Must be given every report. */
  readonly lineages: Lineage;
  /** The member that the server means by `address:port`. */
  readonly memberAt: (id: ServerId) => ServerId;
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
  readonly memberAt?: (id: ServerId) => ServerId;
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
  const state: State = {
    current: null,
    isClosed: false,
    actionsBegun: 0,
    inFlight: { query: 0, action: 0 },
    listeners: new Set(),
    identityListeners: new Set(),
    lineages: createLineage(),
    fullSync: options.hasLeases === true ? new FullSyncGuard() : null,
  };
  return {
    run: (job) => runJob(state, options, job),
    watchActions: () => {
      const [wasIdle, before] = [state.inFlight.action === 0, state.actionsBegun];
      return () => wasIdle && state.actionsBegun === before + 1;
    },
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

async function runJob<T>(state: State, options: SessionOptions, job: Job<T>): Promise<T> {
  const { inFlight } = state;
  if (inFlight.query + inFlight.action >= MAX_JOBS)
    return job.otherwise(silence('has not responded to earlier commands'));
  inFlight[job.kind] += 1;
  if (job.kind === 'action') state.actionsBegun += 1;
  const { timers } = options;
  const { timeoutMs, mayBeLate = false } = job;
  const endMs = timers.nowMs() + timeoutMs;
  const isExpired = (): boolean => !mayBeLate && timers.nowMs() >= endMs;
  const abandon = (): T => {
    if (job.kind === 'action' || inFlight.action === 0) state.current?.link.drop();
    return job.otherwise(silence(`did not respond within ${timeoutMs} ms`));
  };
  try {
    const work = tryJob({ state, options, job, isExpired });
    // If this process was paused, the reply may have arrived without being read yet.
    const onTimeout = (): T | Promise<T> =>
      mayBeLate && timers.nowMs() - endMs > PAUSE_FRACTION * timeoutMs
        ? within({ timers, timeoutMs, work, onTimeout: abandon })
        : abandon();
    return await within({ timers, timeoutMs, work, onTimeout });
  } finally {
    inFlight[job.kind] -= 1;
  }
}

interface Trial<T> {
  readonly state: State;
  readonly options: SessionOptions;
  readonly job: Job<T>;
  readonly isExpired: () => boolean;
}

async function tryJob<T>({ state, options, job, isExpired }: Trial<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    if (state.isClosed) return job.otherwise(failureOfLoss(new LinkLost('dropped')));
    try {
      state.current ??= connect(state, options);
      const peer = await state.current.peer;
      return peer.kind === 'failure' ? job.otherwise(peer) : await job.task(bounded(peer, isExpired));
    } catch (error) {
      if (!(error instanceof LinkLost)) throw error;
      const failure = failureOfLoss(error);
      const isWorthwhile =
        error.end === 'closed' && failure.result.kind === 'silent' && tries < MAX_TRIES && !isExpired();
      if (!isWorthwhile) return job.otherwise(await unlessForeign(options, failure));
    }
  }
}

/**
 * After a pause, this process may read old replies before its timers fire. Commands based on them could be stale, so
 * none are sent after the deadline.
 */
function bounded(peer: RedisPeer, isExpired: () => boolean): RedisPeer {
  const { link } = peer;
  const call: RedisLink['call'] = (command, ...args) =>
    isExpired() ? Promise.reject(new LinkLost('dropped')) : link.call(command, ...args);
  return { ...peer, link: { ...link, call } };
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
    const found = (await link.connected) ?? (await greet({ link, ...options }));
    const sighting = sightingOf(found);
    const isForeign = sighting !== null && (await options.confirm?.(sighting, link.address())) === false;
    const identity = isForeign ? UNCONFIRMED : found;
    isUp = identity.kind === 'identity';
    if (identity.kind === 'identity') {
      for (const listener of state.identityListeners) listener(identity);
      const readPriority = createPriorityReader(link, options.timers);
      const readVitals = createVitalsReader(link, options.timers);
      const limitsReader = new LimitsReader(link);
      const latestProbe = { hasReported: false };
      const readers = { readPriority, readVitals, limitsReader };
      return {
        kind: 'peer',
        link,
        identity,
        ...readers,
        latestProbe,
        lineages: state.lineages,
        memberAt: options.memberAt ?? ((id) => id),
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

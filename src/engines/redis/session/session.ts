import { within, type Timers } from '../../../platform/timers.js';
import type { Address } from '../../../platform/endpoint/host-port.js';
import { greet, type RedisAuth, type RedisIdentity } from '../connection/greeting.js';
import { isTlsError } from '../../../net/tls/tls-error.js';
import { failureOfConnect, faultyFailure, silence, type Failure } from '../connection/failure.js';
import { FullSyncGuard } from './full-sync.js';
import { createLineage, type Lineage } from './lineage.js';
import { LinkLost, openRedisLink, type RedisLink } from '../connection/link.js';
import { LimitsReader } from '../limits/write-limits.js';
import { createPriorityReader } from './priority.js';
import { createVitalsReader, type Vitals } from './vitals.js';
import type { PreparedTls } from '../connection/socket.js';

/** A server with an open connection. */
export interface RedisPeer {
  readonly kind: 'peer';
  readonly link: RedisLink;
  readonly identity: RedisIdentity;
  /** The priority in its settings, not always fresh. */
  readPriority(): Promise<number>;
  /** The state of its memory and its data, not always fresh. */
  readVitals(): Promise<Vitals>;
  /** Its write limits, asked together with its role. */
  readonly limitsReader: LimitsReader;
  /** Whether the latest probe on this connection brought a report. */
  readonly latestProbe: { hasReported: boolean };
  /** Must be given every report. */
  readonly lineages: Lineage;
  /** Null in a group without leases: nobody would allow copies again. */
  readonly fullSync: FullSyncGuard | null;
}

/** Something to do with a server within a limit. */
export interface Job<T> {
  /** A probe must not close the connection while an action uses it. */
  readonly kind: 'question' | 'action';
  readonly timeoutMs: number;
  /** For a fence, which is better late than never. Others end with the limit, also if this process was paused. */
  readonly mayBeLate?: boolean;
  readonly task: (peer: RedisPeer) => Promise<T>;
  /** The result when the server cannot be reached. */
  readonly otherwise: (failure: Failure) => T;
}

/**
 * The only connection to a server. It is opened for the first job, kept, and opened again after it has ended. If the
 * server closes it during a job, the job is repeated: this shows that an ended process is gone, and not merely silent.
 */
export interface Session {
  run<T>(job: Job<T>): Promise<T>;
  /** The server closed the connection while no probe was under way. */
  onLost(listener: () => void): void;
  /** A connection is open, and the server has identified itself. */
  onMet(listener: (identity: RedisIdentity) => void): void;
  close(): Promise<void>;
}

export interface SessionOptions {
  readonly address: Address;
  readonly auth: RedisAuth;
  readonly tls: PreparedTls | null;
  readonly clientName: string;
  readonly timers: Timers;
  /** Whether the monitors fence and open this server. Default: false. */
  readonly hasLeases?: boolean;
}

/** With more unanswered jobs than this the server counts as silent. */
const MAX_JOBS = 64;
/**
 * A process that ends may close its connections before it stops listening. Then the second try is reset, and only the
 * third one is refused.
 */
const MAX_TRIES = 3;
/** With a timer that is late by more than this part of its limit, this process was paused. */
const PAUSE_PART = 0.25;

interface State {
  current: Connection | null;
  isClosed: boolean;
  readonly underWay: Record<Job<unknown>['kind'], number>;
  readonly listeners: Set<() => void>;
  readonly metListeners: Set<(identity: RedisIdentity) => void>;
  readonly lineages: Lineage;
  readonly fullSync: FullSyncGuard | null;
}

interface Connection {
  readonly link: RedisLink;
  readonly met: Promise<RedisPeer | Failure>;
}

/** Opens no connection before the first probe or action. */
export function createSession(options: SessionOptions): Session {
  const state: State = {
    current: null,
    isClosed: false,
    underWay: { question: 0, action: 0 },
    listeners: new Set(),
    metListeners: new Set(),
    lineages: createLineage(),
    fullSync: options.hasLeases === true ? new FullSyncGuard() : null,
  };
  return {
    run: (job) => runJob(state, options, job),
    onLost: (listener) => void state.listeners.add(listener),
    onMet: (listener) => void state.metListeners.add(listener),
    async close() {
      state.isClosed = true;
      const link = state.current?.link;
      link?.drop();
      await link?.gone;
    },
  };
}

async function runJob<T>(state: State, options: SessionOptions, job: Job<T>): Promise<T> {
  const { underWay } = state;
  if (underWay.question + underWay.action >= MAX_JOBS)
    return job.otherwise(silence('has not answered earlier commands'));
  underWay[job.kind] += 1;
  const { timers } = options;
  const { timeoutMs, mayBeLate = false } = job;
  const endMs = timers.nowMs() + timeoutMs;
  const isOver = (): boolean => !mayBeLate && timers.nowMs() >= endMs;
  const giveUp = (): T => {
    if (job.kind === 'action' || underWay.action === 0) state.current?.link.drop();
    return job.otherwise(silence(`gave no answer within ${timeoutMs} ms`));
  };
  try {
    const work = tryJob({ state, options, job, isOver });
    // A timer that is late shows that this process was paused: its answer may have arrived, and was not read yet.
    const onTimeout = (): T | Promise<T> =>
      mayBeLate && timers.nowMs() - endMs > PAUSE_PART * timeoutMs
        ? within({ timers, timeoutMs, work, onTimeout: giveUp })
        : giveUp();
    return await within({ timers, timeoutMs, work, onTimeout });
  } finally {
    underWay[job.kind] -= 1;
  }
}

interface Trial<T> {
  readonly state: State;
  readonly options: SessionOptions;
  readonly job: Job<T>;
  readonly isOver: () => boolean;
}

async function tryJob<T>({ state, options, job, isOver }: Trial<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    if (state.isClosed) return job.otherwise(failureOfLoss(new LinkLost('dropped')));
    try {
      state.current ??= connect(state, options);
      const peer = await state.current.met;
      return peer.kind === 'failure' ? job.otherwise(peer) : await job.task(bounded(peer, isOver));
    } catch (error) {
      if (!(error instanceof LinkLost)) throw error;
      const failure = failureOfLoss(error);
      const isWorthwhile = error.end === 'closed' && failure.result.kind === 'silent' && tries < MAX_TRIES && !isOver();
      if (!isWorthwhile) return job.otherwise(failure);
    }
  }
}

/**
 * After a pause this process may read old answers before its timers show that the limit is over. Commands based on them
 * may be out of date, so none are sent.
 */
function bounded(peer: RedisPeer, isOver: () => boolean): RedisPeer {
  const { link } = peer;
  const call: RedisLink['call'] = (command, ...words) =>
    isOver() ? Promise.reject(new LinkLost('dropped')) : link.call(command, ...words);
  return { ...peer, link: { ...link, call } };
}

function connect(state: State, options: SessionOptions): Connection {
  let isUp = false;
  const link = openRedisLink({
    address: options.address,
    tls: options.tls,
    onEnd: (end) => {
      if (state.current === connection) state.current = null;
      if (isUp && end === 'closed' && state.underWay.question === 0) for (const listener of state.listeners) listener();
    },
  });
  const meet = async (): Promise<RedisPeer | Failure> => {
    const identity = (await link.connected) ?? (await greet({ link, ...options }));
    isUp = identity.kind === 'identity';
    if (identity.kind === 'identity') {
      for (const listener of state.metListeners) listener(identity);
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
        fullSync: state.fullSync,
      };
    }
    link.drop();
    return identity;
  };
  const connection: Connection = { link, met: meet() };
  return connection;
}

/** A server that asks for a client certificate says so only after the connection is up. */
function failureOfLoss({ end, cause }: LinkLost): Failure {
  switch (end) {
    case 'closed':
      if (cause instanceof Error && isTlsError(cause)) return failureOfConnect(cause);
      return silence('closed the connection without an answer');
    case 'dropped':
      return silence('gave no answer before the connection was given up');
    case 'garbage':
      return faultyFailure('other-engine', 'does not speak the Redis protocol');
  }
}

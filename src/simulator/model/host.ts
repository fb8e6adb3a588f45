import {
  newPipeline,
  type DurableRecord,
  type MonitorId,
  type Pipeline,
  type ServerId,
  type State,
  type GroupState,
} from '../../../sentinel/index.js';

/**
 * A monitor of the world, with its process, clock and disk. All times are virtual ms of the world, not of its own
 * clock.
 */
export interface Host {
  readonly monitor: MonitorId;
  /** The last part of its address. */
  readonly n: number;
  readonly clock: Clock;
  /** Null while it does not run. */
  state: State | null;
  /** What the next start of the process reads. */
  disk: DurableRecord | null;
  /** An old copy of what was on the disk; null where none was made. */
  backup: DurableRecord | null;
  /** The group state that was on the disk when an old copy took its place; null where that never happened. */
  forgotten: GroupState | null;
  /** Records on their way to the disk, oldest first. After a crash none, some or all of them are there. */
  unsynced: DurableRecord[];
  isDiskFull: boolean;
  /** What turns its own clock into the time of day. It stays when the monitor restarts. */
  unixOffsetMs: number;
  /** Since when an operator is about to restart the host; null if not. It stays when the monitor restarts. */
  drainedSinceMs: number | null;
  /** How long the disk needs for a record, and the most that is added at random because other programs write, too. */
  diskMs: number;
  diskJitterMs: number;
  /** How long the process is busy with other work at a time. Everything else waits until it has finished. */
  busyMs: number;
  /** When the process finishes the work that it had begun before `busyMs` changed. It does nothing else until then. */
  busyUntilMs: number;
  /** What has arrived while the process is stopped (SIGSTOP); null while it runs. */
  inbox: (() => void)[] | null;
  /** When the next tick is planned. Ticks that were planned for another time are ignored. */
  tickAtMs: number;
  /** The number of the process. Work that an earlier process began is ignored. */
  life: number;
  /** When the process started. */
  startedAtMs: number;
  /** Since when it has run without a pause. */
  awakeSinceMs: number;
  /** When it last ended or was stopped. */
  asleepSinceMs: number;
  /** The process of each server in the latest report. */
  readonly met: Map<ServerId, string>;
  /** How often the monitor wanted its server fenced or opened. Only the latest request counts. */
  requests: number;
  /** Until when the kernel of the host holds the virtual addresses; a time in the past when it does not. */
  addressUntilMs: number;
  /** How often the monitor wanted to release the addresses. */
  addressRequests: number;
  /** The effects that have not left the process yet. */
  pipeline: Pipeline;
  /** The monitors to which it wants a link. */
  readonly wants: Set<MonitorId>;
  /** The monitor crashes after this number of effects that others can notice; null: it does not. */
  effectsToLive: number | null;
}

/** A clock with its own rate and its own start: `own = now * rate + offsetMs`. */
export interface Clock {
  readonly rate: number;
  readonly offsetMs: number;
}

/** A monitor that has never run. */
export function newHost({ monitor, n, clock }: Pick<Host, 'monitor' | 'n' | 'clock'>): Host {
  return {
    monitor,
    n,
    clock,
    state: null,
    disk: null,
    backup: null,
    forgotten: null,
    unsynced: [],
    isDiskFull: false,
    unixOffsetMs: 0,
    drainedSinceMs: null,
    diskMs: 1,
    diskJitterMs: 0,
    busyMs: 0,
    busyUntilMs: 0,
    inbox: null,
    tickAtMs: 0,
    life: 0,
    startedAtMs: 0,
    awakeSinceMs: 0,
    asleepSinceMs: 0,
    met: new Map(),
    requests: 0,
    addressUntilMs: Number.NEGATIVE_INFINITY,
    addressRequests: 0,
    pipeline: newPipeline(),
    wants: new Set(),
    effectsToLive: null,
  };
}

/** Whether the process runs and is not stopped. */
export function isAwake(host: Host): boolean {
  return host.state !== null && host.inbox === null;
}

/** The time on the host's own clock. */
export function ownTime(host: Host, now: number): number {
  return now * host.clock.rate + host.clock.offsetMs;
}

/** How long it takes until the process handles something that arrives in `ms`. It first finishes its other work. */
export function untilTended(host: Host, now: number, ms: number): number {
  return Math.max(host.busyUntilMs, endOfWork(host, now + ms)) - now;
}

/** From now on the process is busy for `busyMs` at a time, after the work that it has begun. */
export function keepBusy(host: Host, busyMs: number, now: number): void {
  Object.assign(host, { busyMs, busyUntilMs: endOfWork(host, now) });
}

function endOfWork({ busyMs }: Host, atMs: number): number {
  return busyMs === 0 ? atMs : Math.ceil(atMs / busyMs) * busyMs;
}

/** The time in the world when the host's own clock shows `ownMs`. */
export function worldTime(host: Host, ownMs: number): number {
  return (ownMs - host.clock.offsetMs) / host.clock.rate;
}

// The state of a simulated host as one group sees it: its monitor's process, its clock and its disk.

import {
  newPipeline,
  type CoreConfig,
  type DurableRecord,
  type Input,
  type MonitorId,
  type Pipeline,
  type ServerId,
  type State,
  type GroupState,
} from '../../../sentinel/index.js';

/** All times are on the world's clock, not the host's own. */
export interface Host {
  readonly monitor: MonitorId;
  /** The last octet of its address. */
  readonly n: number;
  readonly clock: Clock;
  /** Null while the monitor is down. */
  state: State | null;
  /** The settings that an operator has replaced, and when. */
  readonly formerConfigs: { readonly config: CoreConfig; readonly untilMs: number }[];
  /** What the monitor reads when it next starts. */
  disk: DurableRecord | null;
  /** An earlier copy of `disk`, if one was made. */
  backup: DurableRecord | null;
  /** The group state that was overwritten when the backup was restored, if it was. */
  forgotten: GroupState | null;
  /** Records being written, oldest first. Any prefix of them may survive a crash. */
  unsynced: DurableRecord[];
  isDiskFull: boolean;
  /** The offset from the host's clock to the time of day. Survives a restart. */
  unixOffsetMs: number;
  /** When an operator drained the host; null if it is not drained. Survives a restart. */
  drainedSinceMs: number | null;
  /** The time to write a record, and the maximum random delay added to it. */
  diskMs: number;
  diskJitterMs: number;
  /** The length of each burst of other work, during which the process handles nothing else. */
  busyMs: number;
  /** The end of the burst that was running when `busyMs` last changed. */
  busyUntilMs: number;
  /** The changes of its links that the process has yet to notice, oldest first. */
  linkChanges: Input[];
  /** Work that has queued up while the process is paused (SIGSTOP); null while it runs. */
  inbox: (() => void)[] | null;
  /** The group's steps that wait for their turn, while the links are served; null if there is no backlog. */
  backlog: (() => void)[] | null;
  /** While a backlog is worked through: the inputs that will share the next step. */
  batch: Input[] | null;
  /** When the latest backlog began, and when it ends or ended. */
  wait: { readonly sinceMs: number; readonly untilMs: number };
  /** When the next ticks of the group and of the links are due. Ticks scheduled for any other time are ignored. */
  tickAtMs: { group: number; links: number };
  /** Increases when the process starts or exits, so that work begun by an earlier process can be ignored. */
  incarnation: number;
  startedAtMs: number;
  /** When the process last started or resumed. */
  awakeSinceMs: number;
  /** When it last exited or was paused. */
  stoppedAtMs: number;
  /** The instance of each server in its latest report. */
  readonly instances: Map<ServerId, string>;
  /** Counts requests to fence or unfence the local server. Only the latest one applies. */
  requests: number;
  /** Until when the kernel holds the virtual addresses; in the past if it does not. */
  addressUntilMs: number;
  /** Counts requests to release the addresses. */
  addressRequests: number;
  /** The effects that have not left the process yet. */
  pipeline: Pipeline;
  /** The monitors that it wants a link to. */
  readonly wantedLinks: Set<MonitorId>;
  /** The monitor crashes after this many externally visible effects; null for never. */
  effectsUntilCrash: number | null;
}

/** `localTime = now * rate + offsetMs`. */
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
    formerConfigs: [],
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
    linkChanges: [],
    inbox: null,
    backlog: null,
    batch: null,
    wait: { sinceMs: 0, untilMs: 0 },
    tickAtMs: { group: 0, links: 0 },
    incarnation: 0,
    startedAtMs: 0,
    awakeSinceMs: 0,
    stoppedAtMs: 0,
    instances: new Map(),
    requests: 0,
    addressUntilMs: Number.NEGATIVE_INFINITY,
    addressRequests: 0,
    pipeline: newPipeline(),
    wantedLinks: new Set(),
    effectsUntilCrash: null,
  };
}

/** Whether the process is running and not paused. */
export function isAwake(host: Host): boolean {
  return host.state !== null && host.inbox === null;
}

/** As in src/monitor/core/run-queue.ts. */
const WAIT_MEMORY_MS = 1000;

/** How long the group's steps have recently had to wait, on the host's clock. */
export function waitedMs({ wait: { sinceMs, untilMs }, clock }: Host, now: number): number {
  return now > untilMs + WAIT_MEMORY_MS ? 0 : Math.round((Math.min(now, untilMs) - sinceMs) * clock.rate);
}

export function localTime(host: Host, now: number): number {
  return now * host.clock.rate + host.clock.offsetMs;
}

/** The delay until the process handles something that arrives in `ms`, given that it must finish its current burst. */
export function delayUntilHandled(host: Host, now: number, ms: number): number {
  return Math.max(host.busyUntilMs, endOfWork(host, now + ms)) - now;
}

/** Keeps the process busy in bursts of `busyMs`, starting after the current one. */
export function keepBusy(host: Host, busyMs: number, now: number): void {
  Object.assign(host, { busyMs, busyUntilMs: endOfWork(host, now) });
}

function endOfWork({ busyMs }: Host, atMs: number): number {
  return busyMs === 0 ? atMs : Math.ceil(atMs / busyMs) * busyMs;
}

/** The inverse of `localTime`. */
export function worldTime(host: Host, ownMs: number): number {
  return (ownMs - host.clock.offsetMs) / host.clock.rate;
}

// What the cores of one monitor share: the heartbeats on its links, and the queue in which their steps wait.

import {
  createLiveness,
  isOverloaded,
  livenessDeadline,
  stepLiveness,
  type LinkMessage,
  type Liveness,
  type LivenessInput,
  type MonitorId,
} from '../../../sentinel/index.js';
import type { Log } from '../../platform/log.js';
import { afterPoll, type Cancel, type Timers } from '../../platform/timers.js';
import { RunQueue, type Waits } from './run-queue.js';

export interface CoreHostOptions {
  readonly timers: Timers;
  /** The difference between Unix time and the monotonic clock. */
  readonly unixOffsetMs: () => number;
  readonly send: (to: MonitorId, message: LinkMessage) => void;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

export interface HostedCore {
  /** Its lease may have been renewed. */
  renew(): void;
  /** It must take a step soon. */
  wake(): void;
}

/** Keeps no timer while it has no cores. */
export class CoreHost {
  readonly liveness: Liveness;
  readonly queue: RunQueue;
  readonly #options: CoreHostOptions;
  readonly #cores = new Set<HostedCore>();
  #tick: { readonly atMs: number; readonly cancel: Cancel } | null = null;
  #hasTicked = false;
  #isOverloaded = false;

  constructor(options: CoreHostOptions) {
    this.#options = options;
    const { timers, unixOffsetMs } = options;
    this.liveness = createLiveness({ now: timers.nowMs(), unixOffsetMs: unixOffsetMs() });
    this.queue = new RunQueue({ timers, defer: afterPoll, onWaits: (waits) => this.#noteWaits(waits) });
  }

  add(core: HostedCore): void {
    this.#cores.add(core);
    this.plan();
  }

  remove(core: HostedCore): void {
    this.#cores.delete(core);
    this.plan();
  }

  /** Never waits in the queue. Null if only time has passed. */
  feed(input: LivenessInput | null): void {
    const { liveness } = this;
    const { stall } = liveness;
    const effects = stepLiveness(liveness, input, this.#options.timers.nowMs());
    // Groups that sleep through it report nothing. Before the first tick, a long gap is only a slow start.
    if (liveness.stall !== stall && this.#hasTicked)
      this.#options.log.warn({ ms: Math.round(liveness.stall?.ms ?? 0) }, 'monitor stalled');
    this.#hasTicked = this.#cores.size > 0;
    for (const effect of effects) {
      if (effect.kind === 'send') this.#options.send(effect.to, effect.message);
      else for (const core of this.#cores) core[effect.kind === 'renewed' ? 'renew' : 'wake']();
    }
    this.plan();
  }

  /** Call when a core's intervals have changed. */
  plan(): void {
    const atMs = this.#cores.size === 0 ? null : livenessDeadline(this.liveness);
    if (atMs === this.#tick?.atMs) return;
    this.#tick?.cancel();
    const { timers } = this.#options;
    const run = (): void => {
      this.#tick = null;
      this.#noteWaits(this.queue.waits());
      this.feed(null);
    };
    this.#tick = atMs === null ? null : { atMs, cancel: timers.after(Math.max(0, atMs - timers.nowMs()), run) };
  }

  /** The shortest of the latest measurements, which a stall does not change; null before the first. */
  roundTripMs(peer: MonitorId): number | null {
    const trips = this.liveness.links.get(peer)?.trips ?? [];
    return trips.length === 0 ? null : Math.min(...trips);
  }

  #noteWaits(waits: Waits): void {
    const { log } = this.#options;
    this.liveness.load = { ...this.liveness.load, ...waits };
    if (isOverloaded(waits) === this.#isOverloaded) return;
    this.#isOverloaded = !this.#isOverloaded;
    if (this.#isOverloaded) log.warn({ ...waits }, 'monitor overloaded: postponing routine probes');
    else log.info({}, 'monitor no longer overloaded');
  }
}

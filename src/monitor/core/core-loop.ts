// Runs one instance of the voting core: feeds it inputs and time, and executes the effects that concern disk and peers.

import {
  beginsBurst,
  create,
  deadline,
  endWrite,
  fenceDeadline,
  inspect,
  leave,
  newPipeline,
  priorityOf,
  pushEffects,
  renew,
  step,
  takeEffects,
  tick,
  type CoreConfig,
  type DurableRecord,
  type GroupEvent,
  type GroupSnapshot,
  type Input,
  type Message,
  type MonitorId,
  type Outcome,
  type OutgoingEffect,
  type Performer,
  type Priority,
  type State,
} from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import type { CoreHost } from './core-host.js';

export interface CoreLoopOptions {
  readonly config: Omit<CoreConfig, 'unixOffsetMs'>;
  /** The persisted state; null on first start. */
  readonly record: DurableRecord | null;
  readonly seed: number;
  /** The current difference between Unix time and the monotonic clock. */
  readonly unixOffsetMs: () => number;
  readonly timers: Timers;
  readonly host: CoreHost;
  readonly persist: (record: DurableRecord) => Promise<void>;
  readonly send: (to: MonitorId, message: Message) => void;
  readonly link: (peer: MonitorId, isFormer: boolean) => void;
  readonly unlink: (peer: MonitorId) => void;
  readonly contact: (peer: MonitorId) => void;
  readonly emitEvent: (event: GroupEvent) => void;
  readonly answer: (id: string, outcome: Outcome) => void;
}

/** An effect on a server or a virtual address. */
export type ServerEffect = Exclude<
  OutgoingEffect,
  { kind: 'send' | 'event' | 'answer' | 'link' | 'unlink' | 'contact' }
>;

export interface CoreHooks {
  /** Called after each batch of steps and each renewal of the lease, before their effects start. */
  readonly afterSteps: (state: State) => void;
  readonly perform: (effect: ServerEffect) => void;
  /** Returns true for the answer to a request that the group made itself. */
  readonly takeAnswer?: (id: string, outcome: Outcome) => boolean;
}

/** Times are displayed in seconds, so smaller clock steps do not matter. */
const CLOCK_STEP_MS = 1000;

export class CoreLoop {
  readonly state: State;
  readonly #options: CoreLoopOptions;
  readonly #hooks: CoreHooks;
  readonly #pipeline = newPipeline();
  readonly #performer: Performer = {
    write: (record) => this.#write(record),
    perform: (effect) => this.#perform(effect),
  };
  #writing: Promise<void> = Promise.resolve();
  readonly #inputs: Input[] = [];
  #isStopped = false;
  #cancelTick: Cancel = () => undefined;
  #tickAtMs = Number.POSITIVE_INFINITY;
  #unixOffsetMs: number;
  /** The end of the lease that the hooks last saw. */
  #heldUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: CoreLoopOptions, hooks: CoreHooks) {
    this.#options = options;
    this.#hooks = hooks;
    const { seed, record, timers, host } = options;
    this.#unixOffsetMs = options.unixOffsetMs();
    this.state = create(
      { ...options.config, unixOffsetMs: this.#unixOffsetMs },
      { seed, now: timers.nowMs(), record, liveness: host.liveness },
    );
  }

  start(): void {
    this.#options.host.add(this);
    this.run();
  }

  /** The effects start before this returns, unless the monitor is busy or more input is likely to follow. */
  feed(input: Input): void {
    if (this.#isStopped) return;
    this.#inputs.push(input);
    this.#submit(input);
  }

  wake(): void {
    this.#submit(null);
  }

  renew(): void {
    renew(this.state);
    if (this.state.lease.heldUntilMs !== this.#heldUntilMs) this.#startEffects();
  }

  /** Uses the current time: after the process was suspended, a query may arrive before the core's next step. */
  snapshot(): GroupSnapshot {
    return inspect(this.state, this.#options.timers.nowMs());
  }

  /** No step and no effect follows. Resolves when the writes in progress have ended. */
  async stop(): Promise<void> {
    const { host } = this.#options;
    if (!this.#isStopped) leave(this.state);
    for (const effect of takeEffects(this.state)) if (effect.kind === 'send') this.#perform(effect);
    this.#isStopped = true;
    host.remove(this);
    host.queue.remove(this);
    this.#cancelTick();
    while (this.#pipeline.writing !== null) await this.#writing;
  }

  /** For the queue. Processes the inputs that are waiting, and then starts their effects. */
  run(): void {
    const { timers, host } = this.#options;
    const { periods } = this.state;
    this.#noteClock();
    if (this.#inputs.length === 0) tick(this.state, timers.nowMs());
    else step(this.state, this.#inputs.splice(0), timers.nowMs());
    if (this.state.periods !== periods) host.plan();
    this.#startEffects();
    this.#planTick(deadline(this.state));
  }

  #submit(input: Input | null): void {
    const { host, timers } = this.#options;
    const priority = (): Priority => {
      const found = priorityOf(this.state, input, timers.nowMs());
      // The tick is used up, but the end of the lease must still move this core to the front.
      if (input === null && found !== 'fence') this.#planTick(fenceDeadline(this.state));
      return found;
    };
    if (input !== null && beginsBurst(this.state, input)) host.queue.enqueue(this, priority());
    else host.queue.submit(this, priority);
  }

  #startEffects(): void {
    this.#heldUntilMs = this.state.lease.heldUntilMs;
    this.#hooks.afterSteps(this.state);
    const effects = takeEffects(this.state);
    if (effects.length > 0) pushEffects(this.#pipeline, effects, this.#performer);
  }

  #noteClock(): void {
    const unixOffsetMs = this.#options.unixOffsetMs();
    if (Math.abs(unixOffsetMs - this.#unixOffsetMs) < CLOCK_STEP_MS) return;
    this.#unixOffsetMs = unixOffsetMs;
    this.#inputs.unshift({ kind: 'clockSet', unixOffsetMs });
  }

  /** A routine response leaves the deadline as it is, and then needs no new timer. */
  #planTick(atMs: number): void {
    if (atMs === this.#tickAtMs) return;
    this.#cancelTick();
    this.#tickAtMs = atMs;
    if (this.#isStopped || atMs === Number.POSITIVE_INFINITY) return;
    const { timers } = this.#options;
    this.#cancelTick = timers.after(Math.max(0, Math.ceil(atMs - timers.nowMs())), this.#onTick);
  }

  readonly #onTick = (): void => {
    this.#tickAtMs = Number.POSITIVE_INFINITY;
    this.wake();
  };

  #write(record: DurableRecord): void {
    const end = (reason: string | null): void => {
      endWrite(this.#pipeline, reason === null, this.#performer);
      this.feed(reason === null ? { kind: 'persisted', record } : { kind: 'persistFailed', reason });
    };
    this.#writing = this.#options.persist(record).then(
      () => end(null),
      (error: unknown) => end(errorMessage(error)),
    );
  }

  #perform(effect: OutgoingEffect): void {
    if (this.#isStopped) return;
    switch (effect.kind) {
      case 'send':
        return this.#options.send(effect.to, effect.message);
      case 'event':
        return this.#options.emitEvent(effect.event);
      case 'answer':
        if (this.#hooks.takeAnswer?.(effect.id, effect.outcome) === true) return;
        return this.#options.answer(effect.id, effect.outcome);
      case 'link':
        return this.#options.link(effect.peer, effect.isFormer);
      case 'unlink':
        return this.#options.unlink(effect.peer);
      case 'contact':
        return this.#options.contact(effect.peer);
      default:
        return this.#hooks.perform(effect);
    }
  }
}

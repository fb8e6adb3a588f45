// Runs a led group: feeds inputs and time to the core, and executes its effects.

import {
  actionTimeoutMs,
  create,
  deadline,
  endWrite,
  forecast,
  inspect,
  isFenceConfirmed,
  followsFormerGroup,
  finalWatchdogCommand,
  MAX_CONCERNS,
  newPipeline,
  previewOf,
  pushEffects,
  requiredReplicas,
  step,
  takeEffects,
  tick,
  watchdogCommand,
  type Action,
  type ActionResult,
  type GroupEvent,
  type CoreConfig,
  type DurableRecord,
  type Effect,
  type Forecast,
  type GroupSnapshot,
  type Input,
  type Message,
  type ProbeResult,
  type MonitorId,
  type Outcome,
  type OutgoingEffect,
  type Performer,
  type Preview,
  type PreviewedChange,
  type ServerId,
} from '../../sentinel/index.js';
import type { VirtualAddressMover, VirtualAddressReport } from '../host/virtual-address/mover.js';
import type { Caution, Engine, EngineServer, MasterChange, Steering } from '../engines/contract/engine.js';
import type { Fencer } from '../host/fence/fencer.js';
import type { PowerFence } from '../host/fence/power-fence.js';
import type { Watchdog } from '../host/fence/watchdog.js';
import type { LostAndFound } from '../host/lost-and-found/lost-and-found.js';
import { errorMessage } from '../platform/errors.js';
import type { Cancel, Timers } from '../platform/timers.js';
import { actOnServer } from './server-action.js';
import { engineNotifier } from './engine-notifier.js';

export interface GroupOptions {
  readonly config: Omit<CoreConfig, 'unixOffsetMs'>;
  /** The persisted state; null on first start. */
  readonly record: DurableRecord | null;
  readonly seed: number;
  /** The current difference between Unix time and the monotonic clock. */
  readonly unixOffsetMs: () => number;
  readonly engine: Engine;
  /** Null if leases are disabled. */
  readonly fencer: Fencer | null;
  readonly watchdogs?: readonly Watchdog[];
  readonly powerFence?: PowerFence | undefined;
  /** Null if a former master may rejoin immediately. */
  readonly lostAndFound: LostAndFound | null;
  /** Null if the group has no virtual addresses. */
  readonly mover: VirtualAddressMover | null;
  readonly timers: Timers;
  readonly persist: (record: DurableRecord) => Promise<void>;
  readonly send: (to: MonitorId, message: Message) => void;
  readonly link: (peer: MonitorId, isFormer: boolean) => void;
  readonly unlink: (peer: MonitorId) => void;
  readonly contact: (peer: MonitorId) => void;
  readonly emitEvent: (event: GroupEvent) => void;
  readonly answer: (id: string, outcome: Outcome) => void;
}

/** A led or watched group on this monitor. */
export interface Group {
  readonly steering?: Steering | undefined;
  /** The effects start before this returns, unless the core is in the middle of a step. */
  feed(input: Input): void;
  snapshot(): GroupSnapshot;
  /** What a failure would lead to now; null for a watched group. */
  forecast(): Forecast | null;
  /** A dry run of a request. */
  preview(change: PreviewedChange): Preview;
  /** Absent for a watched group. */
  cautions?(change: MasterChange): Promise<readonly Caution[]>;
  /** The duration of each server's last successful probe. */
  probeMs(): ReadonlyMap<ServerId, number | null>;
  /** The state of the virtual addresses on this host. */
  addresses(): Promise<readonly VirtualAddressReport[]>;
  close(): Promise<void>;
}

/** Starts probing immediately; everything else is driven by input. */
export function startGroup(options: GroupOptions): Group {
  return new RunningGroup(options);
}

/** Times are displayed in seconds, so smaller clock steps do not matter. */
const CLOCK_STEP_MS = 1000;

class RunningGroup implements Group {
  readonly #options: GroupOptions;
  readonly #state;
  readonly #pipeline = newPipeline();
  readonly #performer: Performer = {
    write: (record) => this.#write(record),
    perform: (effect) => this.#perform(effect),
  };
  #writing: Promise<void> = Promise.resolve();
  readonly #servers = new Map<ServerId, EngineServer>();
  readonly #probeMs = new Map<ServerId, number | null>();
  /** Server actions in progress. */
  readonly #actions = new Set<Promise<ActionResult>>();
  readonly #inputs: Input[] = [];
  #isStepping = false;
  #isClosed = false;
  #cancelTick: Cancel = () => undefined;
  #unixOffsetMs: number;
  readonly #noteGroup;

  constructor(options: GroupOptions) {
    this.#options = options;
    const { seed, record, timers } = options;
    this.#unixOffsetMs = options.unixOffsetMs();
    this.#noteGroup = engineNotifier(options.engine);
    const config = { ...options.config, unixOffsetMs: this.#unixOffsetMs };
    this.#state = create(config, { seed, now: timers.nowMs(), record });
    this.#turn();
  }

  feed(input: Input): void {
    if (this.#isClosed) return;
    this.#inputs.push(input);
    if (!this.#isStepping) this.#turn();
  }

  /** Uses the current time: after the process was suspended, a query may arrive before the core's next step. */
  snapshot(): GroupSnapshot {
    return inspect({ ...this.#state, now: this.#options.timers.nowMs() });
  }

  forecast(): Forecast {
    return forecast(this.#state);
  }

  preview(change: PreviewedChange): Preview {
    return previewOf(this.#state, change);
  }

  async cautions(change: MasterChange): Promise<readonly Caution[]> {
    return (await this.#options.engine.cautions?.(change)) ?? [];
  }

  probeMs(): ReadonlyMap<ServerId, number | null> {
    return this.#probeMs;
  }

  addresses(): Promise<readonly VirtualAddressReport[]> {
    return this.#options.mover?.report() ?? Promise.resolve([]);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTick();
    const { watchdogs = [] } = this.#options;
    for (const watchdog of watchdogs) watchdog.end(finalWatchdogCommand(this.#state));
    this.#options.lostAndFound?.close();
    await this.#options.mover?.close();
    while (this.#pipeline.writing !== null) await this.#writing;
    await this.#options.fencer?.close();
    for (const watchdog of watchdogs) await watchdog.settled();
    await Promise.all([...this.#servers.values()].map((server) => server.close()));
    await this.#options.engine.close?.();
  }

  /** Runs one step for each input, one at a time, and then the effects of all steps. */
  #turn(): void {
    this.#isStepping = true;
    const { timers } = this.#options;
    this.#noteClock();
    if (this.#inputs.length === 0) tick(this.#state, timers.nowMs());
    for (let input = this.#inputs.shift(); input !== undefined; input = this.#inputs.shift()) {
      step(this.#state, input, timers.nowMs());
    }
    this.#isStepping = false;
    this.#noteGroup(this.#state);
    for (const watchdog of this.#options.watchdogs ?? []) watchdog.follow(watchdogCommand(this.#state));
    pushEffects(this.#pipeline, takeEffects(this.#state), this.#performer);
    this.#planTick();
  }

  #noteClock(): void {
    const unixOffsetMs = this.#options.unixOffsetMs();
    if (Math.abs(unixOffsetMs - this.#unixOffsetMs) < CLOCK_STEP_MS) return;
    this.#unixOffsetMs = unixOffsetMs;
    this.#inputs.unshift({ kind: 'clockSet', unixOffsetMs });
  }

  #planTick(): void {
    this.#cancelTick();
    if (this.#isClosed) return;
    const { timers } = this.#options;
    this.#cancelTick = timers.after(Math.max(0, deadline(this.#state) - timers.nowMs()), () => this.#turn());
  }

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
    if (this.#isClosed) return;
    switch (effect.kind) {
      case 'send':
        return this.#options.send(effect.to, effect.message);
      case 'event':
        return this.#options.emitEvent(effect.event);
      case 'answer':
        return this.#options.answer(effect.id, effect.outcome);
      case 'link':
        return this.#options.link(effect.peer, effect.isFormer);
      case 'unlink':
        return this.#options.unlink(effect.peer);
      case 'contact':
        return this.#options.contact(effect.peer);
      case 'detach':
        return this.#detach(effect.server);
      case 'probe':
        return void this.#probe(effect);
      case 'prepareVirtualAddress':
        return this.#options.mover?.prepare();
      case 'claimVirtualAddress':
      case 'releaseVirtualAddress':
        return void this.#moveAddress(effect);
      case 'performFor':
        return void this.#performFor(effect);
      default:
        return void this.#act(effect.kind, effect.server, this.#execute(effect));
    }
  }

  async #probe({ server, depth, timeoutMs }: Extract<Effect, { kind: 'probe' }>): Promise<void> {
    const { lostAndFound, timers } = this.#options;
    const startedAtMs = timers.nowMs();
    const reached = this.#reach(server);
    const result = await (depth === 'ping' ? reached.ping(timeoutMs) : reached.probe(timeoutMs));
    if (result.kind === 'answered') this.#probeMs.set(server, timers.nowMs() - startedAtMs);
    if (result.kind === 'answered' && result.position !== null) lostAndFound?.note(server, result.position);
    if (result.kind === 'answered' && followsFormerGroup(this.#state, server, result)) void reached.leave?.(timeoutMs);
    const seen = this.#options.fencer?.completeProbe(server, result);
    this.#options.powerFence?.maybeCheck(server);
    this.feed({ kind: 'probed', server, result: this.#withConcerns(server, seen ?? result) });
  }

  /** Adds any problems with the watchdogs and the power fence. */
  #withConcerns(server: ServerId, result: ProbeResult): ProbeResult {
    if (result.kind !== 'answered') return result;
    const { watchdogs = [], powerFence } = this.#options;
    const found = [...watchdogs, powerFence].flatMap((fence) => fence?.concerns(server) ?? []);
    if (found.length === 0) return result;
    return { ...result, concerns: [...(result.concerns ?? []), ...found].slice(0, MAX_CONCERNS) };
  }

  async #moveAddress(
    effect: Extract<Effect, { kind: 'claimVirtualAddress' | 'releaseVirtualAddress' }>,
  ): Promise<void> {
    const { mover } = this.#options;
    const moving =
      effect.kind === 'claimVirtualAddress'
        ? mover?.claim(effect.untilMs, effect.timeoutMs)
        : mover?.release(effect.timeoutMs);
    const result = (await moving) ?? { isDone: true };
    this.feed({ kind: 'virtualAddressMoved', action: effect.kind, result });
  }

  async #act(action: Action, server: ServerId, acting: Promise<ActionResult>): Promise<void> {
    const result = await acting;
    this.feed({ kind: 'performed', action, server, result });
  }

  async #performFor({ requester, action }: Extract<Effect, { kind: 'performFor' }>): Promise<void> {
    const result = await this.#execute(action);
    this.feed({ kind: 'performedFor', requester, server: action.server, result });
  }

  #execute(effect: Extract<Effect, { kind: Action }>): Promise<ActionResult> {
    const { config, fencer, powerFence, lostAndFound, timers } = this.#options;
    fencer?.require(requiredReplicas(this.#state));
    const epoch = this.#state.record.promised;
    const acting = actOnServer(effect, {
      server: this.#reach(effect.server),
      others: () => [...this.#servers.values()].filter(({ server }) => server !== effect.server),
      master: this.#state.record.groupState?.master ?? null,
      highWaterMark: this.#state.record.highWaterMark,
      epoch,
      isFenceConfirmed: () => isFenceConfirmed(this.#state, epoch),
      timers,
      timeoutMs: actionTimeoutMs(this.#state, effect.server),
      fencer,
      powerFence,
      lostAndFound,
      fenceTimeoutMs: config.actionTimeoutMs,
      onSaveProgress: (percent) => this.feed({ kind: 'saveProgress', server: effect.server, percent }),
    });
    this.#actions.add(acting);
    return acting.finally(() => this.#actions.delete(acting));
  }

  /** Waits for running actions: a fence would mistake the closed connection for a hung server, and kill it. */
  #detach(server: ServerId): void {
    const attached = this.#servers.get(server);
    this.#servers.delete(server);
    this.#probeMs.delete(server);
    this.#options.powerFence?.forget(server);
    if (attached !== undefined) void Promise.allSettled(this.#actions).then(() => attached.close());
  }

  #reach(server: ServerId): EngineServer {
    const known = this.#servers.get(server);
    if (known !== undefined) return known;
    const attached = this.#options.engine.attach(server);
    attached.onConnectionLost(() => this.feed({ kind: 'connectionLost', server }));
    this.#options.fencer?.attach(attached);
    this.#servers.set(server, attached);
    this.#probeMs.set(server, null);
    return attached;
  }
}

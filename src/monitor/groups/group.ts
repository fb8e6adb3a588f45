// Runs a led group: executes the core's effects on its servers, fences and virtual addresses.

import {
  actionTimeoutMs,
  clientMasterOf,
  forecast,
  isFenceConfirmed,
  isReadyForRestart,
  isReadyToStop,
  followsFormerGroup,
  hostOf,
  MAX_CONCERNS,
  previewOf,
  requiredReplicas,
  waivedReplicas,
  watchdogCommand,
  type Action,
  type ActionResult,
  type Effect,
  type Forecast,
  type GroupSnapshot,
  type Input,
  type ProbeResult,
  type Preview,
  type PreviewedChange,
  type ServerId,
  type State,
} from '../../../sentinel/index.js';
import type { Job, JobControl, JobResult } from '../../engines/contract/jobs.js';
import type { VirtualAddressMover, VirtualAddressReport } from '../../host/virtual-address/mover.js';
import type {
  Caution,
  Engine,
  EngineServer,
  MasterChange,
  PasswordChange,
  Steering,
} from '../../engines/contract/engine.js';
import type { Fencer } from '../../host/fence/fencer.js';
import type { PowerFence } from '../../host/fence/power-fence.js';
import { armedAmong, type Watchdog } from '../../host/fence/watchdog.js';
import type { LostAndFound } from '../../host/lost-and-found/lost-and-found.js';
import type { EngineSettings } from '../../engines/contract/engine-kind.js';
import { GroupCheckpoint } from '../core/checkpoint.js';
import { CoreLoop, type CoreLoopOptions, type ServerEffect } from '../core/core-loop.js';
import type { JobGroup } from '../jobs/jobs.js';
import { actOnServer } from './server-action.js';
import { engineNotifier } from './engine-notifier.js';

export interface GroupOptions extends CoreLoopOptions {
  readonly engine: Engine<EngineSettings>;
  readonly fencer: Fencer;
  readonly watchdogs?: readonly Watchdog[];
  readonly powerFence?: PowerFence | undefined;
  /** Null if a former master may rejoin immediately. */
  readonly lostAndFound: LostAndFound | null;
  /** Null if the group has no virtual addresses. */
  readonly mover: VirtualAddressMover | null;
  /** Whether a job is replacing the data of the local server. */
  readonly isReplacingData?: () => boolean;
}

/** A led or watched group on this monitor. */
export interface Group extends JobGroup {
  readonly steering?: Steering | undefined;
  clientMaster(): GroupSnapshot['clientMaster'];
  /** What a failure would lead to now; null for a watched group. */
  forecast(): Forecast | null;
  /** A dry run of a request. */
  preview(change: PreviewedChange): Preview;
  /** Whether the engine ever has `cautions`. */
  readonly hasCautions?: boolean;
  /** Absent for a watched group. */
  cautions?(change: MasterChange): Promise<readonly Caution[]>;
  /** Absent for a watched group, and undefined if the engine cannot rotate a password. */
  changePassword?(server: ServerId, change: PasswordChange): Promise<ActionResult> | undefined;
  /** Closes the connections of a server's clients. Absent for a watched group. */
  dismiss?(server: ServerId, timeoutMs: number): Promise<ActionResult>;
  /** The duration of each server's last successful probe. */
  probeMs(): ReadonlyMap<ServerId, number | null>;
  /** The state of the virtual addresses on this host. */
  addresses(): Promise<readonly VirtualAddressReport[]>;
  /** Asks for a lease that outlasts a restart, and tells whether there is one. Absent for a watched group. */
  prepareRestart?(): boolean;
  /** Tells the core that the monitor is stopping, and returns whether it may. Absent for a watched group. */
  prepareStop?(): boolean;
  close(stop?: Stop): Promise<void>;
}

export interface Stop {
  /** The process is about to exit, and its successor will renew the lease. The virtual addresses stay until it ends. */
  readonly isRestart: boolean;
}

/** Starts probing immediately; everything else is driven by input. */
export class LedGroup implements Group {
  readonly #options: GroupOptions;
  readonly #core: CoreLoop;
  readonly #state: State;
  readonly #servers = new Map<ServerId, EngineServer>();
  readonly #probeMs = new Map<ServerId, number | null>();
  /** Server actions in progress. */
  readonly #actions = new Set<Promise<ActionResult>>();
  #mover: VirtualAddressMover | null;
  /** Settles when `#mover` has been replaced; null unless that is in progress. */
  #replacing: Promise<void> | null = null;

  constructor(options: GroupOptions) {
    this.#options = options;
    this.#mover = options.mover;
    const notifyEngine = engineNotifier(options.engine);
    const checkpoint = new GroupCheckpoint(() => this.#core);
    options.engine.useCheckpoint?.(checkpoint);
    this.#core = new CoreLoop(options, {
      takeAnswer: (id, outcome) => checkpoint.settle(id, outcome),
      afterSteps: (state) => {
        notifyEngine(state);
        for (const watchdog of options.watchdogs ?? []) watchdog.follow(watchdogCommand(state));
      },
      perform: (effect) => this.#perform(effect),
    });
    this.#state = this.#core.state;
    this.#core.start();
  }

  feed(input: Input): void {
    this.#core.feed(input);
  }

  /**
   * Applies new settings without interrupting the lease. With `openMover` the virtual addresses are released, and those
   * of the new mover are claimed. Call it only after the previous call has settled.
   */
  async reconfigure(
    config: CoreLoopOptions['config'] & EngineSettings,
    openMover?: () => Promise<VirtualAddressMover | null>,
  ): Promise<void> {
    if (openMover !== undefined) await (this.#replacing = this.#replaceMover(openMover));
    this.#replacing = null;
    this.#options.engine.reconfigure?.(config);
    this.feed({ kind: 'reconfigured', config, ...(openMover && { hasNewAddresses: true }) });
  }

  snapshot(): GroupSnapshot {
    return this.#core.snapshot();
  }

  clientMaster(): ServerId | null {
    return clientMasterOf(this.#state);
  }

  forecast(): Forecast {
    return forecast(this.#state);
  }

  preview(change: PreviewedChange): Preview {
    return previewOf(this.#state, change);
  }

  get hasCautions(): boolean {
    return this.#options.engine.cautions !== undefined;
  }

  async cautions(change: MasterChange): Promise<readonly Caution[]> {
    return (await this.#options.engine.cautions?.(change)) ?? [];
  }

  changePassword(server: ServerId, change: PasswordChange): Promise<ActionResult> | undefined {
    return this.#reach(server).changePassword?.(change);
  }

  dismiss(server: ServerId, timeoutMs: number): Promise<ActionResult> {
    return this.#reach(server).dismiss(timeoutMs);
  }

  runJob(server: ServerId, job: Job, control: JobControl): Promise<JobResult> | undefined {
    if (job.kind === 'reinit') this.feed({ kind: 'reinitializing', server });
    return this.#reach(server).runJob?.(job, control);
  }

  probeMs(): ReadonlyMap<ServerId, number | null> {
    return this.#probeMs;
  }

  addresses(): Promise<readonly VirtualAddressReport[]> {
    return this.#mover?.report() ?? Promise.resolve([]);
  }

  prepareRestart(): boolean {
    // A guard that has just been restarted itself may still have the deadline of an earlier renewal.
    const isRenewing = watchdogCommand(this.#state)?.kind === 'renew';
    const isLagging = this.#options.watchdogs?.some((each) => each.kind === 'guard' && each.whyNotArmed() !== null);
    if (isReadyForRestart(this.#state) && !(isRenewing && isLagging)) return true;
    this.feed({ kind: 'restarting' });
    return false;
  }

  prepareStop(): boolean {
    if (isReadyToStop(this.#state)) return true;
    this.feed({ kind: 'stopping' });
    return false;
  }

  async close(stop?: Stop): Promise<void> {
    const written = this.#core.stop();
    const { watchdogs = [] } = this.#options;
    for (const watchdog of watchdogs) watchdog.end(watchdogCommand(this.#state));
    this.#options.lostAndFound?.close();
    if (stop?.isRestart !== true || this.#mover?.hasWatchdog !== true) await this.#mover?.close();
    await written;
    await this.#options.fencer.close();
    for (const watchdog of watchdogs) await watchdog.settled();
    await Promise.all([...this.#servers.values()].map((server) => server.close()));
    await this.#options.engine.close?.();
  }

  async #replaceMover(open: () => Promise<VirtualAddressMover | null>): Promise<void> {
    const previous = this.#mover;
    this.#mover = null;
    await previous?.close();
    this.#mover = await open();
  }

  #perform(effect: ServerEffect): void {
    switch (effect.kind) {
      case 'detach':
        return this.#detach(effect.server);
      case 'probe':
        return void this.#probe(effect);
      case 'inspect':
        return void this.#inspect(effect.server);
      case 'prepareVirtualAddress':
        return this.#mover?.prepare();
      case 'claimVirtualAddress':
      case 'releaseVirtualAddress':
        return void this.#moveAddress(effect);
      case 'performFor':
        return void this.#performFor(effect);
      default:
        return void this.#act(effect.kind, effect.server, this.#execute(effect));
    }
  }

  async #probe({ server, depth, timeoutMs, fullSync }: Extract<Effect, { kind: 'probe' }>): Promise<void> {
    const { lostAndFound, timers } = this.#options;
    const startedAtMs = timers.nowMs();
    const reached = this.#reach(server);
    if (depth === 'report') reached.limitFullSyncs?.(fullSync ?? null);
    const result = await (depth === 'ping' ? reached.ping(timeoutMs) : reached.probe(timeoutMs));
    if (result.kind === 'answered') this.#probeMs.set(server, timers.nowMs() - startedAtMs);
    if (result.kind === 'answered' && result.position !== null) lostAndFound?.note(server, result.position);
    if (result.kind === 'answered' && followsFormerGroup(this.#state, server, result)) void reached.leave?.(timeoutMs);
    const seen = this.#options.fencer.completeProbe(server, result);
    this.#options.powerFence?.maybeCheck(server);
    this.feed({ kind: 'probed', server, result: this.#withSafeguards(server, this.#withConcerns(server, seen)) });
  }

  async #inspect(server: ServerId): Promise<void> {
    const process = await this.#options.fencer.inspect(server);
    this.feed({ kind: 'inspected', server, process });
  }

  /** Adds any problems with the watchdogs and the power fence. */
  #withConcerns(server: ServerId, result: ProbeResult): ProbeResult {
    if (result.kind !== 'answered') return result;
    const { watchdogs = [], powerFence } = this.#options;
    const ofWatchdogs = watchdogs.flatMap((watchdog) => watchdog.concerns(server));
    const found = [...ofWatchdogs, ...(powerFence?.concerns(server) ?? [])];
    if (found.length === 0) return result;
    const concerns = [...(result.concerns ?? []), ...found].slice(0, MAX_CONCERNS);
    if (ofWatchdogs.length === 0) return { ...result, concerns };
    const needed = watchdogs.filter(({ kind }) => kind !== 'device');
    const isLost = needed.length > 0 && needed.every((watchdog) => watchdog.isBroken());
    return { ...result, concerns, watchdog: result.watchdog ?? (isLost ? 'lost' : 'failing') };
  }

  /** The evidence for the guarantees, which reaches the other monitors with this one's view of its local server. */
  #withSafeguards(server: ServerId, result: ProbeResult): ProbeResult {
    if (result.kind !== 'answered' || hostOf(server) !== hostOf(this.#state.config.self)) return result;
    const { watchdogs = [], powerFence, fencer } = this.#options;
    const engine = this.#servers.get(server);
    // A closed port does not cover a Unix socket or a second port. Only the server's own files fence those.
    const isBypassed = engine?.hasOtherListener?.() !== false && engine?.startsFenced?.() === false;
    const startsClosed = fencer.startsClosed(server) && !isBypassed;
    const startsFenced = !startsClosed && engine?.startsFenced?.() === true;
    const safeguards = {
      watchdog: result.role === 'master' && result.watchdog !== 'lost' ? armedAmong(watchdogs) : undefined,
      startsClosed,
      ...(startsFenced && { startsFenced }),
      waitsFor: result.waitsFor,
      ...((powerFence?.concerns(server).length ?? 0) > 0 && { hasPowerFenceFailed: true as const }),
    };
    return { ...result, safeguards };
  }

  async #moveAddress(
    effect: Extract<Effect, { kind: 'claimVirtualAddress' | 'releaseVirtualAddress' }>,
  ): Promise<void> {
    if (this.#replacing !== null) await this.#replacing;
    const mover = this.#mover;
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
    const { fencer, powerFence, lostAndFound, timers } = this.#options;
    fencer.require(requiredReplicas(this.#state), waivedReplicas(this.#state));
    const epoch = this.#state.record.promised;
    const isLocal = hostOf(effect.server) === hostOf(this.#state.config.self);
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
      isReplacingData: isLocal && this.#options.isReplacingData?.() === true,
      fenceTimeoutMs: this.#state.config.actionTimeoutMs,
      onSaveProgress: (percent) => this.feed({ kind: 'saveProgress', server: effect.server, percent }),
    });
    this.#actions.add(acting);
    return acting.finally(() => this.#actions.delete(acting));
  }

  /** Waits for running actions: a fence would mistake the closed connection for a hung server. */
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
    this.#options.fencer.attach(attached);
    this.#servers.set(server, attached);
    this.#probeMs.set(server, null);
    return attached;
  }
}

// A host for the bare kernel: a clock, a disk, a server and its watchdog. It keeps to what the kernel assumes, and to
// nothing else.

import { EMPTY_RECORD, type Message, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import {
  createKernel,
  createLink,
  createLinks,
  endWrite,
  kernel,
  newPipeline,
  pushEffects,
  watchdogCommandOf,
  type KernelView,
  type OutgoingEffect,
  type Performer,
} from '../../../sentinel/kernel/index.js';

type Action = Extract<OutgoingEffect, { kind: 'fence' | 'unfence' }>;

export interface Surroundings {
  /** True time in ms. */
  readonly now: number;
  readonly monitors: readonly MonitorId[];
  send(from: MonitorId, to: MonitorId, message: Message): void;
}

export class KernelHost {
  /** Null while the monitor is dead. */
  view: KernelView | null = null;
  readonly id: MonitorId;
  readonly server: ServerId;
  readonly #world: Surroundings;
  readonly #rate: number;
  #disk = EMPTY_RECORD;
  #pipeline = newPipeline();
  /** The server executes its actions in order. A cancelled one only reports its failure. */
  #actions: { readonly action: Action; isCancelled: boolean }[] = [];
  #isOpen = false;
  /** By this host's clock; Infinity while the watchdog is disarmed. */
  #closesAtMs = Number.POSITIVE_INFINITY;
  #leaseEpoch = 0;
  #seq = 0;

  /** `rate`: how fast this host's clock runs. */
  constructor(world: Surroundings, { id, server, rate }: { id: MonitorId; server: ServerId; rate: number }) {
    [this.#world, this.id, this.server, this.#rate] = [world, id, server, rate];
  }

  get now(): number {
    return this.#world.now * this.#rate;
  }

  get isWritable(): boolean {
    return this.#isOpen && this.now < this.#closesAtMs;
  }

  /** The epoch of the lease under which the server accepts writes; Infinity if there is none. */
  get leaseEpoch(): number {
    return this.isWritable && Number.isFinite(this.#closesAtMs) ? this.#leaseEpoch : Number.POSITIVE_INFINITY;
  }

  /** Heartbeat numbers are never used twice, as the Unix time ensures in the product. */
  nextSeq(): number {
    return (this.#seq += 1);
  }

  start(config: KernelView['config']): void {
    const unixMs = 1000 * Math.floor(this.#world.now) + this.nextSeq();
    const peers = this.#world.monitors.filter((monitor) => monitor !== this.id);
    const liveness = { ...createLinks(unixMs), links: new Map(peers.map((peer) => [peer, createLink(unixMs)])) };
    this.view = { ...createKernel(config, { now: this.now, record: this.#disk }), config, liveness };
  }

  /** Kills the monitor. The server and the watchdog go on. */
  crash(isWriteStored: boolean): void {
    if (isWriteStored) this.#disk = this.#pipeline.writing ?? this.#disk;
    this.view = null;
    this.#pipeline = newPipeline();
    this.#actions = [];
  }

  /** Runs one step of the monitor, and performs its effects. */
  step(act: (view: KernelView) => void, isRenewed: boolean): void {
    const { view } = this;
    if (view === null) return;
    kernel.passTime(view, this.now);
    act(view);
    const command = watchdogCommandOf(view, isRenewed);
    if (command?.kind === 'renew')
      [this.#closesAtMs, this.#leaseEpoch] = [command.untilMs, view.record.groupState?.epoch ?? 0];
    if (command?.kind === 'disarm') this.#closesAtMs = Number.POSITIVE_INFINITY;
    if (view.effects.length > 0) pushEffects(this.#pipeline, view.effects.splice(0), this.#performer);
  }

  /** A write that reports a failure may have reached the disk all the same. */
  endWriting(view: KernelView, { isStored, isReported }: { isStored: boolean; isReported: boolean }): void {
    const record = this.#pipeline.writing;
    if (record === null) return;
    if (isStored) this.#disk = record;
    endWrite(this.#pipeline, isStored && isReported, this.#performer);
    if (isStored && isReported) kernel.onPersisted(view, record);
    else kernel.onPersistFailed(view, 'the disk has failed');
  }

  /** Likewise for an action. An unfence fails if it needs the watchdog and does not find it armed. */
  endAction(view: KernelView, { isExecuted, isReported }: { isExecuted: boolean; isReported: boolean }): void {
    const { action, isCancelled } = this.#actions.shift() ?? {};
    if (action === undefined) return;
    const isCovered = action.kind === 'fence' || action.isDisarmed === true || Number.isFinite(this.#closesAtMs);
    const isDone = isExecuted && isCovered && isCancelled === false;
    if (isDone) this.#isOpen = action.kind === 'unfence';
    (action.kind === 'fence' ? kernel.onFenceResult : kernel.onUnfenceResult)(view, isDone && isReported);
  }

  /** The server restarts. An unfence that is on its way may reach the new process. */
  restartServer(): void {
    this.#isOpen = false;
  }

  /** The server follows another, or is powered off. */
  stopServer(): void {
    this.#isOpen = false;
    this.#cancelUnfences();
  }

  #cancelUnfences(): void {
    for (const each of this.#actions) each.isCancelled ||= each.action.kind === 'unfence';
  }

  readonly #performer: Performer = {
    write: () => undefined,
    perform: (effect) => {
      if (effect.kind === 'send') this.#world.send(this.id, effect.to, effect.message);
      if (effect.kind === 'fence') this.#cancelUnfences();
      if (effect.kind === 'fence' || effect.kind === 'unfence')
        this.#actions.push({ action: effect, isCancelled: false });
    },
  };
}

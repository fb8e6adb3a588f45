// The interface of a world as its parts and checkers see it, and the hooks through which checkers observe it.

import type { CoreConfig, DurableRecord, Effect, Message, MonitorId, ServerId } from '../../../sentinel/index.js';
import type { BreakableRule } from './rules.js';
import type { Timeline } from './scheduler.js';
import type { SeededRandom } from './seeded-random.js';
import type { Excuse } from './excuses.js';
import type { Mark } from './lineage.js';
import type { Host } from './host.js';
import type { ModelServer, ModelAction } from './model-server.js';
import type { Network } from './network.js';
import type { Answer } from '../../../src/texts/refusals.js';

/**
 * What stops a master at the end of its lease, whatever its monitor does. `filter`: the packet filter, which also closes
 * the port of every server that starts. `guard`: the guard process, beside servers that start fenced. `bypassed`:
 * nothing, as after a flush of the firewall rules.
 */
export type Watchdog = 'filter' | 'guard' | 'bypassed';

export interface Cluster {
  readonly seed: number;
  readonly scheduler: Timeline;
  readonly network: Network;
  readonly random: SeededRandom;
  readonly hosts: ReadonlyMap<MonitorId, Host>;
  readonly servers: ReadonlyMap<ServerId, ModelServer>;
  readonly answers: Map<string, Answer>;
  readonly sabotage: ReadonlySet<BreakableRule>;
  readonly watchdog: Watchdog;
  readonly observers: Observers;
  configOf(self: MonitorId): CoreConfig;
  /** False if the monitor crashes before this effect. */
  survives(host: Host, effect: Effect): boolean;
  /** Records that a checker is tolerating a violation of its rule at this moment. */
  excuse(excuse: Excuse): void;
  /** Adds a line to the trace. `text` is called only if tracing is on. */
  note(host: Host | null, text: () => string): void;
}

/** Hooks for checkers and traces. Any of them may throw a Violation. */
export interface Observer {
  readonly onStart?: (host: Host) => void;
  /** A monitor lost its state file, and with it all of its promises. */
  readonly onStateLost?: (host: Host) => void;
  /** A record became durable on a monitor's disk. */
  readonly onStored?: (host: Host, record: DurableRecord) => void;
  /** The state of a monitor's core, or of its links, may have changed. */
  readonly onStep?: (host: Host) => void;
  /** An effect leaves a monitor. */
  readonly onEffect?: (host: Host, effect: Effect) => void;
  /** A message reached a running monitor. */
  readonly onDelivered?: (to: Host, from: MonitorId, message: Message) => void;
  /** A server performed an action for the monitor of host `by`. */
  readonly onAction?: (server: ModelServer, action: ModelAction, by: Host) => void;
  /** A server acknowledged a client's write. */
  readonly onWrite?: (server: ModelServer, bytes: number) => void;
  /** A master with an agent acknowledged its writes up to the mark, with or without waiting for replicas. */
  readonly onCommit?: (server: ModelServer, mark: Mark) => void;
  /** A fault is about to be injected, or to end. */
  readonly onFault?: () => void;
  /** Called after every event. */
  readonly afterEvent?: () => void;
}

export type Observers = Required<Observer>;

/** Calls the observers in the given order. */
export function combineObservers(all: readonly Observer[]): Observers {
  const starts = all.flatMap(({ onStart }) => onStart ?? []);
  const stateLosses = all.flatMap(({ onStateLost }) => onStateLost ?? []);
  const stored = all.flatMap(({ onStored }) => onStored ?? []);
  const steps = all.flatMap(({ onStep }) => onStep ?? []);
  const effects = all.flatMap(({ onEffect }) => onEffect ?? []);
  const deliveries = all.flatMap(({ onDelivered }) => onDelivered ?? []);
  const actions = all.flatMap(({ onAction }) => onAction ?? []);
  const writes = all.flatMap(({ onWrite }) => onWrite ?? []);
  const commits = all.flatMap(({ onCommit }) => onCommit ?? []);
  const faults = all.flatMap(({ onFault }) => onFault ?? []);
  const afterEvents = all.flatMap(({ afterEvent }) => afterEvent ?? []);
  return {
    onStart: (host) => starts.forEach((hook) => hook(host)),
    onStateLost: (host) => stateLosses.forEach((hook) => hook(host)),
    onStored: (host, record) => stored.forEach((hook) => hook(host, record)),
    onStep: (host) => steps.forEach((hook) => hook(host)),
    onEffect: (host, effect) => effects.forEach((hook) => hook(host, effect)),
    onDelivered: (to, from, message) => deliveries.forEach((hook) => hook(to, from, message)),
    onAction: (server, action, by) => actions.forEach((hook) => hook(server, action, by)),
    onWrite: (server, bytes) => writes.forEach((hook) => hook(server, bytes)),
    onCommit: (server, mark) => commits.forEach((hook) => hook(server, mark)),
    onFault: () => faults.forEach((hook) => hook()),
    afterEvent: () => {
      for (const hook of afterEvents) hook();
    },
  };
}

import type { CoreConfig, DurableRecord, Effect, Message, MonitorId, Rule, ServerId } from '../../../sentinel/index.js';
import type { Agenda } from './agenda.js';
import type { SeededRandom } from './seeded-random.js';
import type { Excuse } from './excuses.js';
import type { Mark } from './lineage.js';
import type { Host } from './host.js';
import type { ModelServer } from './model-server.js';
import type { ModelAction } from './perform.js';
import type { Network } from './network.js';
import type { Answer } from '../../texts/refusals.js';

/**
 * A safety rule that can be disabled to prove that a checker notices: a rule of the core, or the one of its pipeline.
 */
export type BreakableRule = Rule | 'persist-before-send';

export interface Site {
  readonly seed: number;
  readonly agenda: Agenda;
  readonly network: Network;
  readonly random: SeededRandom;
  readonly hosts: ReadonlyMap<MonitorId, Host>;
  readonly servers: ReadonlyMap<ServerId, ModelServer>;
  readonly answers: Map<string, Answer>;
  readonly sabotage: ReadonlySet<BreakableRule>;
  readonly hasWatchdog: boolean;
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
  readonly onForgotten?: (host: Host) => void;
  /** A record became durable on a monitor's disk. */
  readonly onStored?: (host: Host, record: DurableRecord) => void;
  /** An effect leaves a monitor. */
  readonly onEffect?: (host: Host, effect: Effect) => void;
  /** A message reached a running monitor. */
  readonly onDelivered?: (to: Host, from: MonitorId, message: Message) => void;
  /** A server performed an action for the monitor of host `by`. */
  readonly onAction?: (server: ModelServer, action: ModelAction, by: Host) => void;
  /** A server acknowledged a client's write. */
  readonly onWrite?: (server: ModelServer, bytes: number) => void;
  /** A synchronous master acknowledged its writes up to the mark. */
  readonly onCommit?: (server: ModelServer, mark: Mark) => void;
  /** Called after every event. */
  readonly onMoment?: () => void;
}

export type Observers = Required<Observer>;

/** Calls the observers in the given order. */
export function tellAll(all: readonly Observer[]): Observers {
  const starts = all.flatMap(({ onStart }) => onStart ?? []);
  const forgotten = all.flatMap(({ onForgotten }) => onForgotten ?? []);
  const stored = all.flatMap(({ onStored }) => onStored ?? []);
  const effects = all.flatMap(({ onEffect }) => onEffect ?? []);
  const deliveries = all.flatMap(({ onDelivered }) => onDelivered ?? []);
  const actions = all.flatMap(({ onAction }) => onAction ?? []);
  const writes = all.flatMap(({ onWrite }) => onWrite ?? []);
  const commits = all.flatMap(({ onCommit }) => onCommit ?? []);
  const moments = all.flatMap(({ onMoment }) => onMoment ?? []);
  return {
    onStart: (host) => starts.forEach((tell) => tell(host)),
    onForgotten: (host) => forgotten.forEach((tell) => tell(host)),
    onStored: (host, record) => stored.forEach((tell) => tell(host, record)),
    onEffect: (host, effect) => effects.forEach((tell) => tell(host, effect)),
    onDelivered: (to, from, message) => deliveries.forEach((tell) => tell(to, from, message)),
    onAction: (server, action, by) => actions.forEach((tell) => tell(server, action, by)),
    onWrite: (server, bytes) => writes.forEach((tell) => tell(server, bytes)),
    onCommit: (server, mark) => commits.forEach((tell) => tell(server, mark)),
    onMoment: () => {
      for (const tell of moments) tell();
    },
  };
}

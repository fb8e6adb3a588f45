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
 * A rule that can be switched off, to prove that a checker notices. Most are rules of the core; one belongs to its
 * pipeline.
 */
export type BreakableRule = Rule | 'persist-before-send';

/** Everything in a world, for the code that changes it and the checkers that watch it. */
export interface Site {
  /** Decides everything that is random. */
  readonly seed: number;
  readonly agenda: Agenda;
  readonly network: Network;
  readonly random: SeededRandom;
  readonly hosts: ReadonlyMap<MonitorId, Host>;
  readonly servers: ReadonlyMap<ServerId, ModelServer>;
  readonly answers: Map<string, Answer>;
  readonly sabotage: ReadonlySet<BreakableRule>;
  /** Whether the kernels have the watchdog. */
  readonly hasWatchdog: boolean;
  readonly observers: Observers;
  configOf(self: MonitorId): CoreConfig;
  /** False when the monitor crashes before this effect. */
  survives(host: Host, effect: Effect): boolean;
  /** A checker sees its rule broken at this moment, and accepts that. */
  excuse(excuse: Excuse): void;
  /** Adds a line to the trace. The text is made only if the trace is read. */
  note(host: Host | null, text: () => string): void;
}

/** Watches what happens in the world. It cannot see the state inside a monitor. May throw a Violation. */
export interface Observer {
  /** A monitor was started. */
  readonly onStart?: (host: Host) => void;
  /** A monitor lost its disk, with all its promises. */
  readonly onForgotten?: (host: Host) => void;
  /** A record is safely on a monitor's disk. */
  readonly onStored?: (host: Host, record: DurableRecord) => void;
  /** An effect leaves a monitor. */
  readonly onEffect?: (host: Host, effect: Effect) => void;
  /** A message reached a running monitor. */
  readonly onDelivered?: (to: Host, from: MonitorId, message: Message) => void;
  /** A server did what the monitor of a host told it. */
  readonly onAction?: (server: ModelServer, action: ModelAction, by: Host) => void;
  /** A server acknowledged a client's write. */
  readonly onWrite?: (server: ModelServer, bytes: number) => void;
  /** A synchronous master acknowledged its writes up to the mark, because enough replicas have them. */
  readonly onCommit?: (server: ModelServer, mark: Mark) => void;
  /** Called after every event. */
  readonly onMoment?: () => void;
}

/** The methods of an observer, all present. */
export type Observers = Required<Observer>;

/** Combines several observers into one. */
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

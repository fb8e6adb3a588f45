// A world of plain data, which can be copied and compared so that every interleaving can be explored.

import type {
  DurableRecord,
  Effect,
  Liveness,
  MonitorId,
  Pipeline,
  Requester,
  ServerId,
  State,
} from '../../../sentinel/index.js';
import type { BreakableRule } from '../model/rules.js';
import type { Facts } from './facts.js';
import type { SmallAction, SmallServer } from './small-server.js';

export interface SmallWorld {
  now: number;
  readonly monitors: Map<MonitorId, SmallMonitor>;
  readonly servers: Map<ServerId, SmallServer>;
  /** The messages in flight in each direction, oldest first. */
  readonly links: Map<string, Envelope[]>;
  cutOff: ReadonlySet<string>;
  facts: Facts;
  left: FaultBudget;
  readonly sabotage: ReadonlySet<BreakableRule>;
}

/** How many more faults of each kind may occur. */
export interface FaultBudget {
  readonly crashes: number;
  readonly losses: number;
  /** How often the first master's host may be cut off. */
  readonly cuts: number;
  /** How often time may pass while a message is in flight. */
  readonly delays: number;
  /** Until when monitors may die and start, and hosts be cut off. */
  readonly faultsUntilMs: number;
  readonly untilMs: number;
}

export interface Envelope {
  readonly from: MonitorId;
  readonly to: MonitorId;
  readonly message: Extract<Effect, { kind: 'send' }>['message'];
}

export interface SmallMonitor {
  readonly id: MonitorId;
  /** Null while the monitor is down. */
  state: State | null;
  disk: DurableRecord | null;
  /** The effects that have not left it yet. */
  pipeline: Pipeline;
  /** The servers being probed. They respond when time passes. */
  probes: ServerId[];
  /** A pending promotion, and the leader that has delegated it. */
  action: (SmallAction & { readonly requester: Requester | null }) | null;
}

export function copyWorld(world: SmallWorld): SmallWorld {
  const monitors = new Map<MonitorId, SmallMonitor>();
  for (const [id, monitor] of world.monitors) {
    const state = monitor.state === null ? null : copyState(monitor.state);
    monitors.set(id, { ...monitor, state, pipeline: copyPipeline(monitor.pipeline), probes: monitor.probes.slice() });
  }
  const links = new Map([...world.links].map(([link, envelopes]) => [link, envelopes.slice()]));
  return { ...world, monitors, links, servers: new Map(world.servers) };
}

function copyPipeline(pipeline: Pipeline): Pipeline {
  return { ...pipeline, afterWriting: pipeline.afterWriting.slice(), afterNext: pipeline.afterNext.slice() };
}

/** Two worlds with the same fingerprint behave identically from here on. */
export function fingerprint(world: SmallWorld): string {
  const { now, monitors, servers, links, facts, left } = world;
  return JSON.stringify({ now, monitors, servers, links, facts, left }, flat);
}

/** Fields that are constant, derived, or only measure latency, which this world does not have. */
const IGNORED_FIELDS: ReadonlySet<string> = new Set([
  'config',
  'periods',
  'localMonitors',
  'timers',
  'connections',
  'pace',
  'seq',
  'echoes',
]);

/** Omits the ignored fields, and sorts maps and sets. */
function flat(key: string, value: unknown): unknown {
  if (IGNORED_FIELDS.has(key)) return undefined;
  if (key === 'liveness') return renewalsOf(value as Liveness);
  if (!(value instanceof Map) && !(value instanceof Set)) return value;
  return [...value].map((each: unknown) => (isList(each) ? each : [each])).toSorted(byText);
}

/** The times by which the links extend promises and leases. */
function renewalsOf({ sentAtMs, links }: Liveness): unknown {
  return [sentAtMs, new Map([...links].map(([peer, { heardAtMs, ackedAtMs }]) => [peer, [heardAtMs, ackedAtMs]]))];
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

function byText(a: readonly unknown[], b: readonly unknown[]): number {
  const [one, other] = [String(a[0]), String(b[0])];
  return one < other ? -1 : Number(one > other);
}

/** Fields whose values the core replaces but never modifies, so that copies can share them. */
const SHARED: ReadonlySet<string> = new Set([
  'config',
  'periods',
  'record',
  'durable',
  'writing',
  'source',
  'report',
  'heartbeat',
  'groupState',
  'given',
  'earlier',
]);

export function copyState(state: State): State {
  return copyFields(state, new Map());
}

/** The copy of each standing. A link ends one in place, so all that refer to it must share one copy. */
type Standings = Map<object, object>;

function copyFields<T extends object>(value: T, standings: Standings): T {
  const made = { ...value };
  for (const key in made) {
    const field = made[key];
    if (typeof field === 'object' && field !== null && !SHARED.has(key))
      made[key] = copy(field, standings) as typeof field;
  }
  return made;
}

function copy(value: object, standings: Standings): object {
  if (Array.isArray(value)) return [...(value as readonly unknown[])];
  if (value instanceof Set) return new Set(value);
  if (value instanceof Map) {
    const made = new Map<unknown, unknown>(value);
    for (const [key, each] of made) if (typeof each === 'object' && each !== null) made.set(key, copy(each, standings));
    return made;
  }
  if (!('end' in value)) return copyFields(value, standings);
  const standing = standings.get(value) ?? { ...value };
  standings.set(value, standing);
  return standing;
}

import type { DurableRecord, Effect, MonitorId, Pipeline, ServerId, State } from '../../../sentinel/index.js';
import type { BreakableRule } from '../../../src/simulator/model/site.js';
import { copyState } from './copy.js';
import type { Facts } from './facts.js';
import type { SmallAction, SmallServer } from './small-server.js';

/** A world of plain data, so that every possible course of events can be tried. */
export interface SmallWorld {
  now: number;
  readonly monitors: Map<MonitorId, SmallMonitor>;
  readonly servers: Map<ServerId, SmallServer>;
  /** The messages on their way between two monitors, oldest first. */
  readonly links: Map<string, Envelope[]>;
  /** Hosts that are cut off. */
  readonly cutOff: ReadonlySet<string>;
  /** Servers whose local monitor died, so that nobody can fence them in time. */
  unfenceable: ReadonlySet<string>;
  facts: Facts;
  left: FaultBudget;
  readonly sabotage: ReadonlySet<BreakableRule>;
}

/** How many more faults of each kind are possible from here on. */
export interface FaultBudget {
  readonly crashes: number;
  readonly losses: number;
  /** How often time may pass although a message is on its way. */
  readonly delays: number;
  readonly untilMs: number;
}

/** A message on its way. */
export interface Envelope {
  readonly from: MonitorId;
  readonly to: MonitorId;
  readonly message: Extract<Effect, { kind: 'send' }>['message'];
}

/** A monitor with its process, its disk and its unfinished work. */
export interface SmallMonitor {
  readonly id: MonitorId;
  /** Null while it does not run. */
  state: State | null;
  disk: DurableRecord | null;
  /** The effects that have not left it yet. */
  pipeline: Pipeline;
  /** The servers that it probes; the answers come when time passes. */
  probes: ServerId[];
  /** A promotion, or the opening of another host's server, that has not ended yet. */
  action: SmallAction | null;
}

/** An independent copy of a world. */
export function copyWorld(world: SmallWorld): SmallWorld {
  const monitors = new Map<MonitorId, SmallMonitor>();
  for (const [id, monitor] of world.monitors) {
    const state = monitor.state === null ? null : copyState(monitor.state);
    monitors.set(id, { ...monitor, state, pipeline: copyPipeline(monitor.pipeline), probes: monitor.probes.slice() });
  }
  const links = new Map([...world.links].map(([way, envelopes]) => [way, envelopes.slice()]));
  return { ...world, monitors, links, servers: new Map(world.servers) };
}

function copyPipeline(pipeline: Pipeline): Pipeline {
  return { ...pipeline, afterWriting: pipeline.afterWriting.slice(), afterNext: pipeline.afterNext.slice() };
}

/** Two worlds with the same fingerprint continue in the same way. */
export function fingerprint(world: SmallWorld): string {
  const { now, monitors, servers, links, facts, left } = world;
  return JSON.stringify({ now, monitors, servers, links, facts, left }, flat);
}

/**
 * Fields that never differ, that follow from other fields, or that only measure speed: nothing takes time in this
 * world.
 */
const LEFT_OUT: ReadonlySet<string> = new Set([
  'config',
  'periods',
  'localMonitors',
  'connections',
  'pace',
  'seq',
  'echoes',
]);

/** Leaves out these fields, and sorts maps and sets. */
function flat(key: string, value: unknown): unknown {
  if (LEFT_OUT.has(key)) return undefined;
  if (!(value instanceof Map) && !(value instanceof Set)) return value;
  return [...value].map((each: unknown) => (isList(each) ? each : [each])).toSorted(byText);
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

function byText(a: readonly unknown[], b: readonly unknown[]): number {
  const [one, other] = [String(a[0]), String(b[0])];
  return one < other ? -1 : Number(one > other);
}

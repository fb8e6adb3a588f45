// Builds the state from which an exhaustive search starts.

import {
  epoch,
  hostOf,
  monitorId,
  newPipeline,
  serverId,
  smallGroup,
  type CoreConfig,
  type DurableRecord,
  type MonitorId,
  type ServerId,
  type GroupState,
} from '../../../sentinel/index.js';
import type { BreakableRule } from '../model/cluster.js';
import { feed, passTime, start } from './run-monitors.js';
import type { SmallServer } from './small-server.js';
import type { FaultBudget, SmallMonitor, SmallWorld } from './small-world.js';

/** How the master of a small world is lost. A switchover is led by its monitor, which must delegate the promotion. */
export type Loss = 'kill' | 'cut' | 'switchover';

export interface InitialWorld {
  readonly world: SmallWorld;
  readonly configs: ReadonlyMap<MonitorId, CoreConfig>;
}

const HOSTS = [5, 6, 7] as const;

const LEASE = { lengthMs: 500, marginMs: 100 } as const;

/** How long the group is healthy before it loses its master. */
const HEALTHY_MS = 1000;

/** How long the world is explored after that. */
const AFTER_MS = 2500;

/** Three monitors and three servers that are healthy for a while, and then lose their master. */
export function beginSmallWorld(
  loss: Loss,
  rules: ReadonlySet<BreakableRule>,
  faultBudget: Partial<FaultBudget>,
): InitialWorld {
  const configs = new Map(HOSTS.map((n) => [monitorOf(n), configOf(monitorOf(n), rules)] as const));
  const world: SmallWorld = {
    now: 0,
    monitors: new Map(HOSTS.map((n) => [monitorOf(n), newMonitor(monitorOf(n))] as const)),
    servers: new Map(HOSTS.map((n) => [serverOf(n), newServer(n, rules)] as const)),
    links: new Map(),
    cutOff: new Set(),
    facts: new Map(),
    left: { crashes: 0, losses: 0, delays: 0, untilMs: HEALTHY_MS },
    sabotage: rules,
  };
  for (const [id, config] of configs) {
    const monitor = world.monitors.get(id);
    if (monitor !== undefined) start(world, monitor, config);
  }
  while (world.now < HEALTHY_MS) passTime(world);
  const left = { crashes: 1, losses: 0, delays: 1, untilMs: HEALTHY_MS + AFTER_MS, ...faultBudget };
  return { world: { ...lose(world, loss), left }, configs };
}

function lose(world: SmallWorld, loss: Loss): SmallWorld {
  const monitor = world.monitors.get(monitorOf(5));
  if (loss === 'switchover' && monitor !== undefined) {
    feed(world, monitor, { kind: 'requested', id: 'move', change: { kind: 'order', order: [6, 5, 7].map(serverOf) } });
    return world;
  }
  const master = world.servers.get(serverOf(5));
  if (loss === 'cut' || master === undefined) return { ...world, cutOff: new Set([hostOf(serverOf(5))]) };
  world.servers.set(master.id, { ...master, isUp: false });
  return world;
}

function configOf(self: MonitorId, rules: ReadonlySet<BreakableRule>): CoreConfig {
  const sabotage = new Set([...rules].filter((rule) => rule !== 'persist-before-send'));
  const names = { servers: HOSTS.map(serverOf), voters: HOSTS.map(monitorOf) };
  return smallGroup({ self, ...names, downAfterMs: 500, lease: LEASE, sabotage });
}

function newMonitor(id: MonitorId): SmallMonitor {
  return { id, state: null, disk: RECORD, pipeline: newPipeline(), probes: [], action: null };
}

function newServer(n: (typeof HOSTS)[number], rules: ReadonlySet<BreakableRule>): SmallServer {
  const position = { lineage: 'h0', offset: 1000, ancestors: [] };
  // The previous run of its monitor has left the master's watchdog armed.
  const closesAtMs = n === 5 && !rules.has('watchdog') ? LEASE.lengthMs - LEASE.marginMs : Number.POSITIVE_INFINITY;
  const common = { id: serverOf(n), isUp: true, isFenced: false, closesAtMs, position };
  return n === 5 ? { ...common, role: 'master', master: null } : { ...common, role: 'replica', master: serverOf(5) };
}

function monitorOf(n: number): MonitorId {
  return monitorId(`10.0.0.${n}:26379`);
}

function serverOf(n: number): ServerId {
  return serverId(`10.0.0.${n}:6379`);
}

const GROUP_STATE: GroupState = {
  epoch: epoch(1),
  version: 1,
  phase: 'stable',
  master: serverOf(5),
  target: null,
  order: HOSTS.map(serverOf),
  voters: HOSTS.map(monitorOf),
  former: [],
  next: null,
  pause: null,
  sinceUnixMs: 0,
};

const RECORD: DurableRecord = {
  promised: epoch(1),
  votedFor: monitorOf(5),
  groupState: GROUP_STATE,
  highWaterMark: { lineage: 'h0', offset: 1000, ancestors: [] },
  longestLeaseMs: LEASE.lengthMs,
};

// Builds the state from which an exhaustive search starts.

import {
  epoch,
  monitorId,
  newPipeline,
  serverId,
  smallGroup,
  type Change,
  type CoreConfig,
  type DurableRecord,
  type MonitorId,
  type ServerId,
  type GroupState,
} from '../../../sentinel/index.js';
import type { BreakableRule } from '../model/rules.js';
import { cutOffFirstHost, feed, passTime, start } from './run-monitors.js';
import type { SmallServer } from './small-server.js';
import type { FaultBudget, SmallMonitor, SmallWorld } from './small-world.js';

/**
 * What happens to a healthy small world: its master is killed or cut off, or an operator asks for a change. A switchover
 * is led by the master's monitor, which must delegate the promotion. A fixed master has only one other host.
 */
export type Opening = 'kill' | 'cut' | 'switchover' | 'fixed-switchover' | 'removal' | 'disarm';

export interface InitialWorld {
  readonly world: SmallWorld;
  readonly configs: ReadonlyMap<MonitorId, CoreConfig>;
}

const HOSTS = [5, 6, 7] as const;

const LEASE = { lengthMs: 500, marginMs: 100 } as const;

/** How long the group is healthy before the opening. */
const HEALTHY_MS = 1000;

/** A world with cuts has its faults only during this time, in which an operator's change ends. */
const CHANGE_MS = 20;

/** How long the world is explored after that. */
const AFTER_MS = 2500;

export function beginSmallWorld(
  opening: Opening,
  rules: ReadonlySet<BreakableRule>,
  faultBudget: Partial<FaultBudget>,
): InitialWorld {
  const hasFixedMaster = opening === 'fixed-switchover';
  const hosts = hasFixedMaster ? HOSTS.slice(0, 2) : HOSTS;
  const [servers, voters] = [hosts.map(serverOf), hosts.map(monitorOf)];
  const groupState = { ...GROUP_STATE, order: servers, voters, ...(hasFixedMaster && { soleVoter: monitorOf(5) }) };
  const settings = { servers, voters, quorum: null, downAfterMs: 500, lease: LEASE, hasFixedMaster, sabotage: rules };
  const world: SmallWorld = {
    now: 0,
    monitors: new Map(voters.map((id) => [id, newMonitor(id, { ...RECORD, groupState })])),
    servers: new Map(hosts.map((n) => [serverOf(n), newServer(n, rules)] as const)),
    links: new Map(),
    cutOff: new Set(),
    facts: new Map(),
    left: { crashes: 0, losses: 0, cuts: 0, delays: 0, faultsUntilMs: 0, untilMs: HEALTHY_MS },
    sabotage: rules,
  };
  for (const monitor of world.monitors.values()) start(world, monitor, smallGroup({ self: monitor.id, ...settings }));
  while (world.now < HEALTHY_MS) passTime(world);
  const isWatchdogOff = opening === 'disarm';
  const configs = new Map(voters.map((self) => [self, smallGroup({ self, ...settings, isWatchdogOff })]));
  open({ world, configs }, opening);
  const untilMs = HEALTHY_MS + AFTER_MS;
  const faultsUntilMs = (faultBudget.cuts ?? 0) > 0 ? HEALTHY_MS + CHANGE_MS : untilMs;
  world.left = { crashes: 1, losses: 0, cuts: 0, delays: 1, faultsUntilMs, untilMs, ...faultBudget };
  return { world, configs };
}

function open({ world, configs }: InitialWorld, opening: Opening): void {
  const [monitor, master] = [world.monitors.get(monitorOf(5)), world.servers.get(serverOf(5))];
  const config = configs.get(monitorOf(5));
  if (monitor === undefined || master === undefined || config === undefined) throw new RangeError('no first host');
  const request = (change: Change): void => feed(world, monitor, { kind: 'requested', id: opening, change });
  switch (opening) {
    case 'kill':
      return void world.servers.set(master.id, { ...master, isUp: false });
    case 'cut':
      return cutOffFirstHost(world);
    case 'disarm':
      return feed(world, monitor, { kind: 'reconfigured', config });
    case 'removal':
      return request({ kind: 'remove', monitor: monitorOf(7), server: serverOf(7) });
    default:
      return request({ kind: 'order', order: [6, 5, 7].map(serverOf).filter((server) => world.servers.has(server)) });
  }
}

function newMonitor(id: MonitorId, disk: DurableRecord): SmallMonitor {
  return { id, state: null, disk, pipeline: newPipeline(), probes: [], action: null };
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

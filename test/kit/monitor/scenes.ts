// Groups that the real core supervises in a simulated cluster, as the monitor on db5 sees them.

import { forecast, hostOf, inspect, previewOf, type GroupSnapshot, type State } from '../../../sentinel/index.js';
import { eventDocument, type EventDocument } from '../../../src/api/event.js';
import type { GroupSettings } from '../../../src/api/supervisor.js';
import { createEventList } from '../../../src/events/history/event-list.js';
import type { World } from '../../../tools/simulator/world/world.js';
import { createRecordingWorld } from '../worlds/recording-world.js';
import { createFakeSupervisor, type FakeSupervisor } from './fake-supervisor.js';
import { NOW_UNIX_MS } from './sample-snapshot.js';

export interface Scene {
  readonly state: State;
  readonly snapshot: GroupSnapshot;
  readonly events: readonly EventDocument[];
  readonly settings: Partial<GroupSettings>;
}

export interface Script {
  /** The host to which an operator has switched over before the fault. */
  readonly master?: number;
  /** Default: 3. With 2, host 7 is an arbiter. */
  readonly servers?: number;
  /** Injects faults on hosts 5, 6 and 7. */
  readonly fault?: (world: World) => void;
  readonly settings?: Partial<GroupSettings>;
}

/** How long a group is healthy before the fault, and how long after it the scene is taken. */
const HEALTHY_MS = 20_000;
const SINCE_MS = 15_000;

export function play(group: string, { master, servers = 3, fault, settings = {} }: Script = {}): Scene {
  const unixOffsetMs = NOW_UNIX_MS - HEALTHY_MS - SINCE_MS;
  const { world, events: told } = createRecordingWorld(group, {
    servers,
    settings: { group, unixOffsetMs, lease: { lengthMs: 5000, marginMs: 500 } },
  });
  world.run(HEALTHY_MS / 2);
  if (master !== undefined) {
    const first = world.server(master).id;
    const order = [first, ...[...world.servers.keys()].filter((server) => server !== first)];
    world.request(5, 'switchover', { kind: 'order', order });
  }
  world.run(HEALTHY_MS / 2);
  fault?.(world);
  world.run(SINCE_MS);
  const list = createEventList();
  for (const [monitor, events] of told) {
    // Only a connected monitor shares its history.
    if (!inspect(world.state(5)).monitors.some((each) => each.monitor === monitor && each.isLive)) continue;
    for (const [number, event] of events.entries()) {
      list.add({ number: number + 1, event: eventDocument(group, event, monitor) });
    }
  }
  return { state: world.state(5), snapshot: inspect(world.state(5)), events: list.events(), settings };
}

/** Makes a supervisor show the scenes. */
export function stage(scenes: readonly Scene[], supervisor: FakeSupervisor = createFakeSupervisor()): FakeSupervisor {
  const sceneOf = (group: string): Scene => scenes.find(({ snapshot }) => snapshot.group === group)!;
  const standard = supervisor.settings('telemetry')!;
  supervisor.snapshots = scenes.map(({ snapshot }) => snapshot);
  supervisor.nameOf = (monitor) => hostOf(monitor).replace('10.0.0.', 'db');
  supervisor.settings = (group) => ({ ...standard, ...sceneOf(group).settings });
  supervisor.events = (group) => sceneOf(group).events;
  supervisor.forecast = (group) => forecast(sceneOf(group).state);
  supervisor.preview = (group, change) => previewOf(sceneOf(group).state, change);
  return supervisor;
}
